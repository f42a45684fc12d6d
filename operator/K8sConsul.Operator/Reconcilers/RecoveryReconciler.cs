using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Begins a quorum recovery on the user's consent, and ends it when every server has run it.</summary>
internal sealed class RecoveryReconciler(KubeApi api) : ISubReconciler
{
    public string Name => "Recovery";

    public Workloads BlockedByFailure(ReconcileContext context) => Workloads.Servers;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterState state = context.State;
        if (context.Step is RecoverQuorum recover && !context.IsBlocked(Workloads.Servers))
        {
            // The consent goes first: after a crash in between, the user is asked again rather than the recovery run twice.
            await api.RemoveAnnotationAsync(context.Cluster, Recovery.ConsentAnnotation, cancellation);

            // The new template makes every server outdated. None is ready, so the plan restarts them all.
            context.Recovery = new Recovery(Guid.NewGuid().ToString("N")[..12], recover.Survivor);
            return;
        }

        if (context.Cluster.Metadata.Annotation(Recovery.ConsentAnnotation) is not null && RefusalOf(context) is { } refusal)
        {
            await api.RemoveAnnotationAsync(context.Cluster, Recovery.ConsentAnnotation, cancellation);
            context.Warnings.Add(new Problem("RecoveryRefused", $"{Recovery.ConsentAnnotation} was removed: {refusal}"));
        }

        int recovered = state.ServerPods.Count(pod => ClusterReader.IsReady(pod) && Recovery.Of(pod.Metadata) == context.Recovery);
        if (state.Consul is not null && recovered == state.Observed.Replicas)
        {
            context.Recovery = null;
        }
    }

    /// <summary>Consent is for the outage at hand, never for a later one.</summary>
    private static string? RefusalOf(ReconcileContext context)
    {
        bool hasLeader = context.State.Consul is not null || context.State.Observed.IsDenied;
        if (hasLeader || context.IsNew || context.Step.Operation == Operations.Connect)
        {
            return "the quorum is not lost";
        }

        return context.Wanted.RecoversQuorum ? null : $"its value must be the cluster's UID, {context.Cluster.Metadata.Uid}";
    }
}
