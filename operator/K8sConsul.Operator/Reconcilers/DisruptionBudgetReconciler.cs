using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Keeps the servers' PodDisruptionBudget, except before Kubernetes 1.21, which has no policy/v1.</summary>
internal sealed class DisruptionBudgetReconciler(ObjectApplier objects) : ISubReconciler
{
    public string Name => "DisruptionBudget";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterLayout layout = context.Layout;
        bool isWanted = ServerObjects.NeedsDisruptionBudget(context.Cluster.Spec.Servers);
        try
        {
            await objects.SetAsync(layout, ServerObjects.DisruptionBudget(layout), isWanted, cancellation);
        }
        catch (KubeApiException refused) when (refused.IsNotFound)
        {
            context.Warnings.Add(new Problem("NoDisruptionBudget", "this Kubernetes has no policy/v1: drain one node at a time"));
        }
    }
}
