using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Identity;

public enum IdStep
{
    /// <summary>Ask and decide again later.</summary>
    Wait,

    /// <summary>Take the ID that a member has kept, with <see cref="PeerGate.Adopt"/>.</summary>
    Adopt,

    /// <summary>Draw an ID, and propose it with <see cref="RaftNode.ProposeClusterId"/>.</summary>
    Propose,
}

/// <param name="Kept">Only for <see cref="IdStep.Adopt"/>.</param>
public sealed record IdDecision(IdStep Step, ClusterId? Kept = null);

/// <summary>
/// Decides how a leader without a cluster ID gets one. The ID goes through the log, so that all servers agree on it. Snapshots do not hold
/// it, so the leader waits until every member can store it. Otherwise an upgraded member could later assign a second one.
/// </summary>
public static class IdAssignmentRule
{
    /// <summary>After a rollback and a second upgrade, only some members may still have the ID.</summary>
    /// <param name="known">The servers of the datacenter in gossip, in any state, with those of other clusters.</param>
    public static IReadOnlyList<ServerParts> ServersToAsk(RaftConfiguration configuration, IReadOnlyList<ServerParts> known) =>
        [.. known.Where(server => configuration.Find(new ServerId(server.Id)) is not null && server.ParseId() is not null)];

    /// <param name="reports">Of the <see cref="ServersToAsk"/>, by name. A server that did not respond has none.</param>
    public static IdDecision Decide(
        ServerId self, RaftConfiguration configuration, IReadOnlyList<ServerParts> known, IReadOnlyDictionary<string, PeerReport> reports)
    {
        foreach (ServerParts member in ServersToAsk(configuration, known))
        {
            if (reports.GetValueOrDefault(member.Name) is not { } report)
            {
                // Autopilot reports the member, and removes it if it stays away.
                return new IdDecision(IdStep.Wait);
            }

            // Otherwise that server has left this history, for example by a recovery.
            if (report.Ids.Contains(self.ToString(), StringComparer.Ordinal))
            {
                return new IdDecision(IdStep.Adopt, member.ParseId());
            }
        }

        bool CanStoreId(RaftServer peer) => known.Any(server => new ServerId(server.Id) == peer.Id && server.Cluster.Length > 0);
        return new IdDecision(configuration.Servers.All(CanStoreId) ? IdStep.Propose : IdStep.Wait);
    }
}
