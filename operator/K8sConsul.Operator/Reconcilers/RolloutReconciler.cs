using k8s.Models;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Continues the rollout of a workload that was not written, because a later change is on trial or has failed.</summary>
/// <remarks>A mistake in the spec must not keep a failed change from being taken back.</remarks>
internal sealed class RolloutReconciler(WorkloadWriter writer, Workloads kind) : ISubReconciler
{
    public string Name => "Rollout";

    public Workloads BlockedByFailure(ReconcileContext context) => kind;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterState state = context.State;
        if (context.Written.HasFlag(kind))
        {
            return;
        }

        if (kind == Workloads.Servers)
        {
            V1StatefulSet? written =
                await writer.ContinueAsync(context, new ServerWorkload(state), context.Plan.RolloutWithoutStep, cancellation);
            context.NoteServersWritten(written);
        }
        else if (context.LostSecret is null)
        {
            // Without the Secret, a replaced agent could not start.
            context.NoteAgentsWritten(
                await writer.ContinueAsync(context, new AgentWorkload(state), AgentHealth.ProgressOf(state), cancellation));
        }
    }
}
