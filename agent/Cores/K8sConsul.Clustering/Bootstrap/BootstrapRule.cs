using K8sConsul.Clustering.Identity;
using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Bootstrap;

/// <summary>Decides whether an empty server with <c>bootstrap_expect</c> forms a new cluster with the other servers.</summary>
/// <remarks>
/// Each server writes the first configuration itself, which is safe because all write the same list. No server does so if any of them
/// belongs to a cluster. A server that arrives after others have written the list, but before any leader was elected, copies their list.
/// Until a majority has the list, an election needs the votes of all servers (see VoteRule in K8sConsul.Raft).
/// <para>
/// A server must decide on its present view of the pool, and must report the configuration as <see cref="PeerReport.Forming"/> from that
/// moment on. A server that follows the <see cref="FoundingRule"/> then either is in that view, or learns of the cluster.
/// </para>
/// </remarks>
public static class BootstrapRule
{
    /// <param name="known">The servers of the datacenter in gossip, in any state, in the order of their names.</param>
    /// <param name="reports">By name. Empty at first; a server that did not respond has none.</param>
    public static BootstrapDecision Decide(
        ServerId self, int expect, IReadOnlyList<ServerParts> known, IReadOnlyDictionary<string, PeerReport> reports)
    {
        List<ServerParts> alive = [.. known.Where(static server => server.Status == MemberStatus.Alive)];
        if (FindObstacle(expect, alive) is { } obstacle)
        {
            return obstacle;
        }

        RaftConfiguration? forming = null;
        foreach (ServerParts server in ServersToAsk(self, known))
        {
            if (reports.GetValueOrDefault(server.Name) is not { } report)
            {
                // That server may belong to a cluster.
                return new BootstrapDecision(BootstrapStep.Ask, server);
            }

            // A development agent is in bootstrap mode without having the tag.
            if (report.IsLooking || report.IsFounding)
            {
                return new BootstrapDecision(BootstrapStep.OtherFounder, server);
            }

            if (report.Addresses.Count > 0 && report.Forming?.IsVoter(self) != true)
            {
                return new BootstrapDecision(BootstrapStep.Join, server);
            }

            forming ??= report.Forming;
        }

        // All servers must write the same list, but each may have seen different read replicas. So the list has only voters, and the leader
        // adds the replicas later.
        IEnumerable<RaftServer> voters = alive
            .Where(static server => !server.NonVoter)
            .Select(static server => new RaftServer(new ServerId(server.Id), server.RpcAddress.ToString()));
        return new BootstrapDecision(BootstrapStep.Form, Configuration: forming ?? new RaftConfiguration(voters));
    }

    public static IReadOnlyList<ServerParts> ServersToAsk(ServerId self, IReadOnlyList<ServerParts> known) =>
        [.. known.Where(server => server.Status == MemberStatus.Alive && new ServerId(server.Id) != self)];

    private static BootstrapDecision? FindObstacle(int expect, List<ServerParts> alive)
    {
        if (alive.Find(server => server.Expect != 0 && server.Expect != expect) is { } conflicting)
        {
            return new BootstrapDecision(BootstrapStep.ConflictingExpect, conflicting);
        }

        if (alive.Find(static server => server.Bootstrap) is { } founder)
        {
            return new BootstrapDecision(BootstrapStep.OtherFounder, founder);
        }

        if (alive.Count(static server => !server.NonVoter) < expect)
        {
            return new BootstrapDecision(BootstrapStep.Wait);
        }

        bool areDistinct = alive.TrueForAll(static server => server.Id.Length > 0)
            && alive.DistinctBy(static server => server.Id, StringComparer.Ordinal).Count() == alive.Count
            && alive.DistinctBy(static server => server.RpcAddress).Count() == alive.Count;
        return areDistinct ? null : new BootstrapDecision(BootstrapStep.Indistinct);
    }
}
