using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Membership;

namespace K8sConsul.Agent.Cluster;

/// <summary>
/// Decides which cluster a client agent uses when gossip knows the servers of several. The agent stays with its cluster while one of its
/// servers is alive, and follows it through a recovery. Without any of its servers it moves to another cluster, such as a rebuilt one,
/// unless it has seen both work at the same time, or has followed a recovery away from that one.
/// </summary>
/// <param name="remembered">The cluster that the agent used before it was restarted.</param>
internal sealed class ClusterChoice(ClusterId? remembered)
{
    private const int RejectedMax = 64;

    /// <summary>The node IDs of the cluster's servers. A server has no cluster ID before an upgrade and after a rollback.</summary>
    private readonly HashSet<string> _servers = new(StringComparer.Ordinal);

    /// <summary>Clusters that cannot replace this agent's: they ran while it had a leader, or its recovery gave them up.</summary>
    private readonly HashSet<ClusterId> _rejected = [];

    /// <summary>Null until the agent has seen its servers with an ID.</summary>
    public ClusterId? Cluster { get; private set; } = remembered;

    /// <summary>The other clusters that had live servers at the last choice.</summary>
    public IReadOnlyList<ClusterId> Others { get; private set; } = [];

    /// <summary>Whether <see cref="NoteLeader"/> would change anything.</summary>
    public bool AwaitsLeader => _rejected.Count < RejectedMax && !_rejected.IsSupersetOf(Others);

    /// <param name="known">The servers of the datacenter in gossip, in any state.</param>
    /// <returns>The live servers that the agent may use.</returns>
    public IReadOnlyList<ServerParts> Choose(IReadOnlyList<ServerParts> known)
    {
        _servers.IntersectWith(known.Select(static server => server.Id));
        List<ServerParts> alive = [.. known.Where(static server => server.Status == MemberStatus.Alive)];
        Follow(alive);
        IReadOnlyList<ServerParts> chosen = alive.FindAll(IsOwn);
        if (Cluster is null && chosen.Count > 0)
        {
            chosen = alive.FindAll(static server => IdOf(server) is null);
        }
        else if (chosen.Count == 0)
        {
            chosen = Move(alive);
        }

        // Servers without an ID that stand in for an absent cluster do not become part of it.
        _servers.UnionWith(chosen.Where(server => IdOf(server) == Cluster).Select(static server => server.Id));
        Others = [.. alive.Select(IdOf).OfType<ClusterId>().Where(id => id != Cluster).Distinct()];
        return chosen;
    }

    /// <summary>Reports that a chosen server has given a response which needs a leader.</summary>
    public void NoteLeader() => Reject(Others);

    private static ClusterId? IdOf(ServerParts server) => ClusterId.Parse(server.Cluster);

    private bool IsOwn(ServerParts server) => IdOf(server) is { } id ? id == Cluster : _servers.Contains(server.Id);

    /// <summary>Takes the ID that the cluster gets in an upgrade or a recovery.</summary>
    private void Follow(List<ServerParts> alive)
    {
        foreach (ServerParts server in alive)
        {
            if (IdOf(server) is not { } id)
            {
                continue;
            }

            if (Cluster is null && _servers.Contains(server.Id) && (id.Recoveries > 0 || IsMostCommon(id, alive)))
            {
                // A cluster gets its ID when all of its servers can store one, so a server of an earlier release is a stray.
                _servers.ExceptWith(alive.Where(static other => other.Cluster.Length == 0).Select(static other => other.Id));
            }
            else if (Cluster is not null && id.Succeeds(Cluster))
            {
                Reject([Cluster]);
            }
            else
            {
                continue;
            }

            Cluster = id;
            if (id.Recoveries > 0)
            {
                _servers.Clear();
            }
        }
    }

    /// <summary>Without IDs a stray server counts as one of ours, and it may get an ID before they do.</summary>
    private bool IsMostCommon(ClusterId id, List<ServerParts> alive)
    {
        List<ClusterId?> ids = [.. alive.Where(server => _servers.Contains(server.Id)).Select(IdOf)];
        return ids.Count(other => other == id) == ids.GroupBy(static other => other).Max(static same => same.Count());
    }

    private void Reject(IEnumerable<ClusterId> clusters) => _rejected.UnionWith(clusters.Take(RejectedMax - _rejected.Count));

    private IReadOnlyList<ServerParts> Move(List<ServerParts> alive)
    {
        List<ServerParts> candidates = alive.FindAll(server => IdOf(server) is not { } id || !_rejected.Contains(id));
        IReadOnlyList<ServerParts> chosen = ClusterRanking.Preferred(candidates);
        if (chosen.Count > 0 && IdOf(chosen[0]) is { } next)
        {
            Cluster = next;
            _servers.Clear();
        }

        return chosen;
    }
}
