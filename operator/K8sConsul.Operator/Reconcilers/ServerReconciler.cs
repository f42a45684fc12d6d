using System.Diagnostics;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Carries out the step of the <see cref="ClusterPlan"/>. A step may be repeated or interrupted.</summary>
internal sealed class ServerReconciler(KubeApi api, IConsulGateway consul, PodStopper pods) : ISubReconciler
{
    public string Name => "Servers";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        if (context.Step is RolloutStopped stopped)
        {
            context.Failures.Add(PodDiagnosis.Of(stopped, context.State));
        }
        else if (CarriesOut(context))
        {
            await ExecuteAsync(context, cancellation);
            context.Record(context.Step);
        }
    }

    private static bool CarriesOut(ReconcileContext context) => context.Step switch
    {
        Rest or Wait or Stuck => false,

        // These are written with the StatefulSet. Servers that have been in it start again even if its template cannot change.
        RecoverQuorum => false,
        CreateServers => context.State.Servers is not null && !(context.IsNew && context.IsBlocked(Workloads.Servers)),

        { IsDisruptive: true } when context.IsPlanStale => false,

        // A server stops only if a valid template will bring it back.
        RestartBootstrap or { Operation: Operations.Restart or Operations.ReplaceServer } => !context.IsBlocked(Workloads.Servers),
        _ => true,
    };

    private Task ExecuteAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterState state = context.State;
        ClusterLayout layout = state.Layout;
        return context.Step switch
        {
            CreateServers create => ScaleAsync(state, create.Replicas, cancellation),
            AddServer add => ScaleAsync(state, add.Replicas, cancellation),
            RemoveServer remove => RemoveAsync(state, remove, cancellation),
            ReplaceServer replace => ReplaceAsync(context, replace, cancellation),
            TransferLeadership transfer => consul.TransferLeadershipAsync(AddressOf(state), transfer.ToId, cancellation),
            RestartServer restart => StopAsync(context, restart.Uid, cancellation),
            ForgetMember forget => consul.ForgetAsync(AddressOf(state), forget.Name, cancellation),
            SetMinQuorum set => consul.SetMinQuorumAsync(AddressOf(state), set.Servers, cancellation),
            DeleteVolume delete => DeleteClaimAsync(state, delete.Claim, cancellation),
            DiscardClaim discard => DeleteClaimAsync(state, discard.Claim, cancellation),
            RestartBootstrap => api.DeleteAsync(
                KubeResources.StatefulSets, layout.Namespace, layout.ServersName, cancellation, state.Servers!.Metadata.Uid, "Foreground"),
            _ => throw new UnreachableException(context.Step.ToString()),
        };
    }

    private async Task RemoveAsync(ClusterState state, RemoveServer remove, CancellationToken cancellation)
    {
        if (remove.PeerId is not null)
        {
            await consul.RemovePeerAsync(AddressOf(state), remove.PeerId, cancellation);
        }

        // At once: the leader would add a live server again.
        await ScaleAsync(state, remove.Replicas, cancellation);
    }

    private async Task ReplaceAsync(ReconcileContext context, ReplaceServer replace, CancellationToken cancellationToken)
    {
        ClusterState state = context.State;
        if (replace.PeerId is not null)
        {
            await consul.RemovePeerAsync(AddressOf(state), replace.PeerId, cancellationToken);
        }

        await DeleteClaimAsync(state, replace.Claim, cancellationToken);
        await StopAsync(context, replace.PodUid, cancellationToken);
        if (state.Cluster.Metadata.Annotation(ReplacementPlan.RequestAnnotation) is not null)
        {
            await api.RemoveAnnotationAsync(state.Cluster, ReplacementPlan.RequestAnnotation, cancellationToken);
        }
    }

    private Task StopAsync(ReconcileContext context, string? uid, CancellationToken cancellationToken) =>
        pods.StopAsync(context, context.State.ServerPods.Where(pod => pod.Metadata.Uid == uid), cancellationToken);

    private Task ScaleAsync(ClusterState state, int replicas, CancellationToken cancellation) =>
        api.ScaleAsync(KubeResources.StatefulSets, state.Servers!, replicas, cancellation);

    private Task<bool> DeleteClaimAsync(ClusterState state, string name, CancellationToken cancellation)
    {
        string uid = state.Claims.Single(claim => claim.Metadata.Name == name).Metadata.Uid;
        return api.DeleteAsync(KubeResources.PersistentVolumeClaims, state.Layout.Namespace, name, cancellation, uid);
    }

    private static string AddressOf(ClusterState state) =>
        state.Consul?.Address ?? throw new InvalidOperationException("a step that needs the leader was planned without one");
}
