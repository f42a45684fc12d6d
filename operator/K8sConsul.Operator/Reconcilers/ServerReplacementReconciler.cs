using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>On request, deletes one server's volume and pod. The server comes back empty and copies the data from the leader.</summary>
internal sealed class ServerReplacementReconciler(KubeApi api, IConsulGateway consul) : ISubReconciler
{
    /// <summary>The value is POD:UID, with the UID of the pod's claim, so that one request can never delete a second volume.</summary>
    public const string RequestAnnotation = "k8sconsul.io/replace-server";

    public string Name => "ReplaceServer";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        if (context.Cluster.Metadata.Annotation(RequestAnnotation) is not { } request)
        {
            return;
        }

        ClusterState state = context.State;
        string server = request.Split(':')[0];
        if (RefusalOf(context, server, request) is { } refusal)
        {
            await api.RemoveAnnotationAsync(context.Cluster, RequestAnnotation, cancellation);
            context.Warnings.Add(new Problem("ReplaceServerRefused", $"{RequestAnnotation} was removed: {refusal}"));
            return;
        }

        context.Step = new Wait(Operations.ReplaceServer, $"{server} is replaced by a server with an empty volume");
        (string address, Consensus consensus, _) = state.Consul!;
        switch (consensus.Peers.FirstOrDefault(peer => peer.Name == server))
        {
            case { IsLeader: true }:
                context.Step = ServerPlan.Transfer(
                    context.State.Observed, consensus, Operations.ReplaceServer, $"{server} leads and is to be replaced");
                return;
            case { } follower:
                await consul.RemovePeerAsync(address, follower.Id, cancellation);
                break;
        }

        V1ObjectMeta claim = state.ClaimOf(server)!.Metadata;
        await api.DeleteAsync(KubeResources.PersistentVolumeClaims, claim.NamespaceProperty, claim.Name, cancellation, claim.Uid);
        if (state.Observed.Pods.FirstOrDefault(pod => pod.Name == server) is { } old)
        {
            await api.DeleteAsync(KubeResources.Pods, claim.NamespaceProperty, server, cancellation, old.Uid);
        }

        await api.RemoveAnnotationAsync(context.Cluster, RequestAnnotation, cancellation);
        context.Events.Add((Operations.ReplaceServer, context.Step.Reason));
    }

    /// <summary>The annotation that replaces the server of this claim.</summary>
    public static string RequestFor(V1PersistentVolumeClaim claim) =>
        $"{RequestAnnotation}={claim.Metadata.Name["data-".Length..]}:{claim.Metadata.Uid}";

    private static string? RefusalOf(ReconcileContext context, string server, string request)
    {
        ClusterState state = context.State;
        if (state.ClaimOf(server) is not { } claim)
        {
            return "it names no server with a volume";
        }

        if ($"{RequestAnnotation}={request}" != RequestFor(claim))
        {
            return $"to delete the data of {server}, confirm its present volume with {RequestFor(claim)}";
        }

        if (context.IsBlocked(Workloads.Servers) || VolumePlan.Next(context.Wanted, state.Observed) is ReplaceStatefulSet)
        {
            return "the StatefulSet is not up to date yet";
        }

        if (state.Observed.Consensus?.Peers.All(peer => peer.Name != server) == true)
        {
            // The leader has a quorum without it.
            return null;
        }

        // Autopilot notices a terminating server only later.
        Peer[] voters = [.. state.Observed.Consensus?.Peers.Where(peer => peer.IsVoter) ?? []];
        int others = voters.Count(
            peer => peer.Name != server && peer.IsHealthy && state.Observed.Pods.Any(pod => pod.Name == peer.Name && pod.IsReady));
        return others < ServerPlan.Majority(voters.Length) ? $"the healthy servers other than {server} are no quorum" : null;
    }
}
