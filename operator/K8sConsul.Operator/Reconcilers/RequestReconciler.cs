using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Removes the annotations whose request is refused or over, so that they cannot act at a later time.</summary>
internal sealed class RequestReconciler(KubeApi api) : ISubReconciler
{
    public string Name => "Requests";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        string? wrongValue = context.Wanted.RecoversQuorum ? null : $"its value must be the cluster's UID, {context.Cluster.Metadata.Uid}";
        await RefuseAsync(Recovery.ConsentAnnotation, "RecoveryRefused", context.Plan.RecoveryRefusal ?? wrongValue);

        string? blocked = context.IsBlocked(Workloads.Servers) ? "the StatefulSet is not up to date yet" : null;
        await RefuseAsync(ReplacementPlan.RequestAnnotation, "ReplaceServerRefused", context.Plan.ReplacementRefusal ?? blocked);

        ClusterState state = context.State;
        bool hasGivenUp = state.StoredServerRollout?.Progress.IsGivenUp == true || state.StoredAgentRollout?.Progress.IsGivenUp == true;
        if (context.Wanted.RetriesRollout && !hasGivenUp)
        {
            await api.RemoveAnnotationAsync(context.Cluster, ServerRollout.RetryAnnotation, cancellation);
        }

        async Task RefuseAsync(string annotation, string reason, string? refusal)
        {
            if (refusal is not null && context.Cluster.Metadata.Annotation(annotation) is not null)
            {
                await api.RemoveAnnotationAsync(context.Cluster, annotation, cancellation);
                context.Warnings.Add(new Problem(reason, $"{annotation} was removed: {refusal}"));
            }
        }
    }
}
