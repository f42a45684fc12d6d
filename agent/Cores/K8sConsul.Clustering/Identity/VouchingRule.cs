using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Identity;

/// <summary>
/// Decides whether a server that is not the leader accepts the Raft messages of an <see cref="Admission.UnknownSender"/>. A server that was
/// added while this one was away is in the configuration of the members that this one knows.
/// </summary>
public static class VouchingRule
{
    /// <summary>
    /// The servers of the cluster that an empty server should join; none unless that cluster has an ID. If there are any, a sender without
    /// an ID counts as unknown: a stray leader of a release before 2.2 adds every server in the pool.
    /// </summary>
    /// <param name="known">The servers of the datacenter in gossip, in any state, with those of other clusters.</param>
    public static IReadOnlyList<ServerParts> ServersToJoin(ServerId self, IReadOnlyList<ServerParts> known) =>
        [.. ClusterRanking.Preferred(OtherLiveServers(self, known)).Where(static server => server.ParseId() is not null)];

    /// <param name="isJoining">This server has no ID, and its log does not name it as a member yet.</param>
    /// <param name="isOrWasMember">See <see cref="PeerGate.IsOrWasMember"/>.</param>
    /// <returns>Null if the sender is accepted without asking, because an empty server knows of no other cluster.</returns>
    public static IReadOnlyList<ServerParts>? ServersToAsk(
        ServerId self, bool isJoining, Func<ServerId, bool> isOrWasMember, IReadOnlyList<ServerParts> known)
    {
        List<ServerParts> members = OtherLiveServers(self, known).FindAll(server => isOrWasMember(new ServerId(server.Id)));
        if (members.Count > 0 || !isJoining)
        {
            return members;
        }

        // This server knows no leader yet, or has lost the only one that it knew.
        return ServersToJoin(self, known) is { Count: > 0 } servers ? servers : null;
    }

    /// <summary>One server is not enough against the others, because a stray leader may have filled the log of a new member.</summary>
    /// <param name="address">The sender's RPC address according to gossip, or null.</param>
    /// <param name="own">This server's configuration.</param>
    /// <param name="reports">Of those <see cref="ServersToAsk"/> that have responded.</param>
    public static bool IsVouchedFor(ServerId sender, string? address, RaftConfiguration own, IEnumerable<PeerReport> reports)
    {
        List<PeerReport> withLog = [.. reports.Where(static report => report.Addresses.Count > 0)];
        int vouching = withLog.Count(report => Vouches(report, sender, address, own));
        return vouching > withLog.Count - vouching;
    }

    private static bool Vouches(PeerReport report, ServerId sender, string? address, RaftConfiguration own)
    {
        if (report.Ids.Count > 0)
        {
            return report.Ids.Contains(sender.ToString(), StringComparer.Ordinal);
        }

        // A release before 2.2 names only addresses, and a stranger may have taken over the address of a member that we know.
        return address is not null
            && report.Addresses.Contains(address, StringComparer.Ordinal)
            && !own.Servers.Any(server => string.Equals(server.Address, address, StringComparison.Ordinal));
    }

    private static List<ServerParts> OtherLiveServers(ServerId self, IReadOnlyList<ServerParts> known) =>
        [.. known.Where(server => server.Status == MemberStatus.Alive && new ServerId(server.Id) != self)];
}
