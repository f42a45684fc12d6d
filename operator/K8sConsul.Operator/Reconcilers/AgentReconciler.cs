using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Writes the agents' DaemonSet and configuration. Kubernetes rolls them out.</summary>
internal sealed class AgentReconciler(KubeApi api, ObjectApplier objects, PodFitter fitter) : ISubReconciler
{
    public string Name => "Agents";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        if (context.IsBlocked(Workloads.Agents))
        {
            return;
        }

        ClusterLayout layout = context.Layout;
        DesiredObject configuration = AgentObjects.Configuration(layout);
        DesiredObject<V1DaemonSet> agents = AgentObjects.DaemonSet(layout, context.Image, context.State.Agents);
        if (!context.Cluster.Spec.Agents.Enabled)
        {
            await objects.SetAsync(layout, agents, isWanted: false, cancellation);
            await objects.SetAsync(layout, configuration, isWanted: false, cancellation);
            return;
        }

        await fitter.FitAsync(agents.Typed, context.State.Agents, context.Cluster, cancellation);
        await objects.RemoveForeignProbesAsync(agents, context.State.Agents, static set => set.Spec.Template, cancellation);
        await objects.ApplyWorkloadAsync(layout, configuration, agents, exists: context.State.Agents is not null, cancellation);

        // The status must describe the generation that was just written.
        V1DaemonSet? written = await api.Cache.GetAsync(KubeResources.DaemonSets, layout.Namespace, layout.AgentsName, cancellation);
        context.State = context.State with { Agents = written };
        context.IsPolling |= AgentHealth.Of(context.State).IsUpdating;
    }
}
