using k8s.Models;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>What Consul reports about its servers. It knows of a failure long before Kubernetes marks a pod. Pure.</summary>
internal static class ServerHealth
{
    /// <returns>Null: there is no leader, or it considers all servers healthy.</returns>
    public static Problem? Unhealthy(ClusterState state)
    {
        if (state.Observed.Consensus is not { } consensus || consensus.Peers.All(peer => peer.IsHealthy))
        {
            return null;
        }

        // The peer of a replaced server has lost its name.
        string names = string.Join(
            ", ", UnhealthyPeers(state).Select(static name => name.Length > 0 ? name : "a former server").Order(StringComparer.Ordinal));
        return new Problem(
            "ServersUnhealthy",
            $"the leader cannot reach {names}, or finds the log there far behind; {Tolerance(consensus)}");
    }

    /// <returns>Null: no running server's claim is being deleted.</returns>
    public static Problem? DeletedClaims(ReconcileContext context)
    {
        ServerSet servers = context.Plan.Servers;
        string claims = string.Join(", ", servers.All.Where(server => server.LosesDataOnStop).Select(server => server.Volume!.Claim));
        if (claims.Length == 0)
        {
            return null;
        }

        const string GiveUp = "save its data with consul snapshot save -stale, and only then delete its pod";
        string advice = context switch
        {
            { LostSecret: not null } => $"If you cannot restore the missing Secret, {GiveUp}",
            { Plan.Servers.HasLeader: false } => $"If no leader returns, {GiveUp}",
            { Wanted.Replicas: < 3, State.Observed.Replicas: < 3 } =>
                "Keep its pod, and set servers.replicas to 3. The operator then gives it a new volume",
            _ => "Keep its pod. The operator gives it a new volume as soon as the other servers are healthy",
        };
        return new Problem(
            "ClaimDeleted", $"a server loses its data when it stops, because its claim is being deleted: {claims}. {advice}");
    }

    public static string Tolerance(Consensus consensus) => consensus.FailureTolerance switch
    {
        0 => "no more servers may fail",
        1 => "1 more server may fail",
        int servers => $"{servers} more servers may fail",
    };

    /// <summary>
    /// An operation has no step left when its last server has started, but that server still has to become ready and healthy.
    /// </summary>
    /// <returns>The operation of the last status, if only servers that have just started or stopped are missing. Otherwise null.</returns>
    public static string? UnfinishedOperation(ClusterState state)
    {
        if (state.Cluster.Status?.Operation?.Name is not { } operation || operation == Operations.UpdateAgents)
        {
            return null;
        }

        string[] unhealthy = [.. UnhealthyPeers(state)];
        IEnumerable<V1Pod> missing = state.ServerPods.Where(pod => !ClusterReader.IsReady(pod) || unhealthy.Contains(pod.Metadata.Name));
        return state.ServerPods.Any(IsChanging) && missing.All(IsChanging) ? operation : null;

        bool IsChanging(V1Pod pod) => state.Now - LastChangeOf(pod) < ServerPlan.LostAfter;
    }

    private static IEnumerable<string> UnhealthyPeers(ClusterState state) =>
        (state.Observed.Consensus?.Peers ?? []).Where(peer => !peer.IsHealthy).Select(peer => peer.Name);

    /// <summary>A pod may wait long for its volume or its image, so the first start of its container counts.</summary>
    private static DateTime? LastChangeOf(V1Pod pod) =>
        pod.Metadata.DeletionTimestamp
        ?? pod.Status?.ContainerStatuses?.Where(container => container.RestartCount == 0).Max(it => it.State?.Running?.StartedAt)
        ?? pod.Metadata.CreationTimestamp;
}
