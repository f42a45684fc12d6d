using System.Diagnostics;
using k8s.Models;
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
        else if (context.Step is RolloutAbandoned)
        {
            context.Failures.Add(new Problem(nameof(RolloutStopped), context.Step.Reason));
        }
        else if (CarriesOut(context) && await TryExecuteAsync(context, cancellation))
        {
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

    /// <returns>False: a drain has stopped another server since the observation.</returns>
    private async Task<bool> TryExecuteAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        if (((context.Step as RestartServer)?.Uid ?? (context.Step as RevertServer)?.Uid) is { } uid)
        {
            return await pods.RestartAsync(context, context.State.ServerPods.Single(pod => pod.Uid() == uid), cancellationToken);
        }

        if (context.Step is ReplaceServer && await pods.IsAnotherStoppingAsync(context.State, cancellationToken))
        {
            return false;
        }

        await ExecuteAsync(context, cancellationToken);
        return true;
    }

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
        V1Pod[] stopping = [.. state.ServerPods.Where(pod => pod.Uid() == replace.PodUid)];
        await pods.RequireSuccessorAsync(context, isServer: true, stopping, cancellationToken);
        if (replace.PeerId is not null)
        {
            await consul.RemovePeerAsync(AddressOf(state), replace.PeerId, cancellationToken);
        }

        await DeleteClaimAsync(state, replace.Claim, cancellationToken);
        await pods.StopAsync(context, stopping, cancellationToken);
        if (state.Cluster.Metadata.Annotation(ReplacementPlan.RequestAnnotation) is not null)
        {
            await api.RemoveAnnotationAsync(state.Cluster, ReplacementPlan.RequestAnnotation, cancellationToken);
        }
    }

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
