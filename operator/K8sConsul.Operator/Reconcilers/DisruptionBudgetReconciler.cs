using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Keeps the servers' PodDisruptionBudget, except before Kubernetes 1.21, which has no policy/v1.</summary>
/// <remarks>It runs before the step of the plan, so that a hold begins before a server loses its vote.</remarks>
internal sealed class DisruptionBudgetReconciler(KubeApi api, ObjectApplier objects) : ISubReconciler
{
    public string Name => "DisruptionBudget";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterLayout layout = context.Layout;
        ServersSpec spec = context.Cluster.Spec.Servers;
        bool isPaused = context.Cluster.Spec.Paused;
        if (isPaused && !await IsHeldAsync(layout, cancellation))
        {
            return;
        }

        // A larger budget is the user's consent to lose the quorum, and one of 0 needs no hold.
        DrainHold? hold = spec.MaxUnavailable is null or 1 ? DrainHold.Of(context.Plan.Servers, context.Step) : null;

        // No change of a pod tells when a server gets its vote.
        context.IsPolling |= hold is not null;
        try
        {
            bool isWanted = isPaused || ServerObjects.NeedsDisruptionBudget(spec);
            await objects.SetAsync(layout, ServerObjects.DisruptionBudget(layout, hold), isWanted, cancellation);
        }
        catch (KubeApiException refused) when (refused.IsNotFound)
        {
            context.Warnings.Add(new Problem("NoDisruptionBudget", "this Kubernetes has no policy/v1: drain one node at a time"));
        }
    }

    /// <summary>A hold from before a pause still has to end, or it would block drains for as long as the pause lasts.</summary>
    private async Task<bool> IsHeldAsync(ClusterLayout layout, CancellationToken cancellationToken)
    {
        V1PodDisruptionBudget? budget =
            await api.GetAsync(KubeResources.PodDisruptionBudgets, layout.Namespace, layout.ServersName, cancellationToken);
        return budget?.GetAnnotation(ServerObjects.HoldAnnotation) is not null;
    }
}
