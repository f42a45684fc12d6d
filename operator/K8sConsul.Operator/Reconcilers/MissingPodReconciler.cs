using k8s;
using k8s.Models;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Reports the pods that a workload does not get, with the API server's reason.</summary>
internal sealed class MissingPodReconciler(SuccessorCheck successors) : ISubReconciler
{
    public string Name => "MissingPods";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterState state = context.State;
        if (state.Observed.MissingFor >= ServerRollout.MissingLimit)
        {
            await ReportAsync(context, new ServerWorkload(state), "a server has no pod", cancellation);
        }

        if (state.AgentRollout.LacksPods && state.Cluster.Spec.Agents.Enabled)
        {
            await ReportAsync(context, new AgentWorkload(state), "a node has no agent, so its pods are not registered", cancellation);
        }
    }

    private async Task ReportAsync<T>(ReconcileContext context, Workload<T> workload, string symptom, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        string? refusal = Successor.Of(workload) is { } next ? await successors.RefusalOfAnotherAsync(next.Pod, cancellationToken) : null;
        string cause = refusal ?? $"the Events of the {workload.Resource.Kind} {workload.Name} say why";
        context.Failures.Add(new Problem("PodsMissing", $"{symptom}: {cause}"));
    }
}
