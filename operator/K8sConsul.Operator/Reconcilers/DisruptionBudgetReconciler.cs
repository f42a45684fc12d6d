using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Keeps the servers' PodDisruptionBudget, except before Kubernetes 1.21, which has no policy/v1.</summary>
internal sealed class DisruptionBudgetReconciler(ObjectApplier objects) : ISubReconciler
{
    public string Name => "DisruptionBudget";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterLayout layout = context.Layout;
        bool isWanted = ServerObjects.NeedsDisruptionBudget(context.Cluster.Spec.Servers);

        // A larger budget is the user's consent to lose the quorum. No change of a pod tells when a server gets its vote.
        bool isHeld = context.Cluster.Spec.Servers.MaxUnavailable is null or 1 && StopRule.HoldsDrains(context.Plan.Servers);
        context.IsPolling |= isHeld;
        try
        {
            await objects.SetAsync(layout, ServerObjects.DisruptionBudget(layout, isHeld), isWanted, cancellation);
        }
        catch (KubeApiException refused) when (refused.IsNotFound)
        {
            context.Warnings.Add(new Problem("NoDisruptionBudget", "this Kubernetes has no policy/v1: drain one node at a time"));
        }
    }
}
