using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Identity;

/// <summary>Decides whether the leader may add a server: its log must be empty, or have the history of the leader's.</summary>
public static class AdmissionRule
{
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(10);

    /// <summary>Whether <see cref="FindObstacle"/> needs the server's report.</summary>
    public static bool NeedsReport(ClusterId? own, ServerParts server, bool isOrWasMember) =>
        !isOrWasMember && (own is null || server.ParseId() is null);

    /// <param name="own">The leader's cluster ID.</param>
    /// <param name="isOrWasMember">See <see cref="PeerGate.IsOrWasMember"/>.</param>
    /// <param name="report">Null if none is needed, or the server did not respond.</param>
    /// <param name="known">The servers of the datacenter in gossip, with those of other clusters.</param>
    /// <param name="error">Why the server did not respond.</param>
    /// <returns>Null if the server may be added, or is a member.</returns>
    public static JoinObstacle? FindObstacle(
        ClusterId? own, ServerParts server, bool isOrWasMember, PeerReport? report, IReadOnlyList<ServerParts> known, string error = "")
    {
        if (own is not null && server.ParseId() is { } theirs && theirs != own)
        {
            return new JoinObstacle($"it belongs to cluster {theirs}, and this server to cluster {own}. {StrangerAdvice.TwoClusters}");
        }

        if (!NeedsReport(own, server, isOrWasMember))
        {
            return null;
        }

        if (report is null)
        {
            return new JoinObstacle($"it cannot be asked whether its log is empty: {error}", _retryInterval);
        }

        if (report.IsFounding || report.Forming is { Servers.Count: 1 })
        {
            return new JoinObstacle($"it is founding a cluster of its own. {StrangerAdvice.TwoClusters}", _retryInterval);
        }

        // A log with only the first configuration has no data. Its server lost a race to form the cluster.
        if (report.Addresses.Count > 0 && report.Forming is null)
        {
            return new JoinObstacle($"it has data, and is not a member of this cluster. {StrangerAdvice.TwoClusters}");
        }

        // An empty server joins the cluster that adds it first, and that must not be a stray server's.
        return own is null || ClusterRanking.Prevails(own, [.. known.Where(static other => other.Status == MemberStatus.Alive)])
            ? null
            : new JoinObstacle($"it may be meant for another cluster in this gossip pool. {StrangerAdvice.TwoClusters}", _retryInterval);
    }
}
