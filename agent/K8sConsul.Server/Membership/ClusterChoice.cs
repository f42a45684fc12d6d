using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Server.Membership;

/// <summary>
/// Decides which cluster an agent uses when gossip knows the servers of several in one datacenter. The agent, a client or a server of
/// another datacenter, stays with its cluster while one of its servers is alive, and follows it through a recovery. Without any of its
/// servers it moves to another cluster, such as a rebuilt one, unless it has seen both work at the same time, or has followed a recovery
/// away from that one.
/// </summary>
/// <param name="remembered">The cluster that the agent used before it was restarted.</param>
public sealed class ClusterChoice(ClusterId? remembered)
{
    private const int RejectedMax = 64;

    /// <summary>The node IDs of the cluster's servers. A server has no cluster ID before an upgrade and after a rollback.</summary>
    private readonly HashSet<string> _servers = new(StringComparer.Ordinal);

    /// <summary>Clusters that cannot replace this agent's: they ran while it had a leader, or its recovery gave them up.</summary>
    private readonly HashSet<ClusterId> _rejected = [];

    /// <summary>The node IDs of the servers without a cluster ID that ran outside the cluster while it had a leader.</summary>
    private readonly HashSet<string> _strays = new(StringComparer.Ordinal);

    /// <summary>The servers that become <see cref="_strays"/> if the cluster has a leader now.</summary>
    private List<string> _outsiders = [];

    /// <summary>Null until the agent has seen its servers with an ID.</summary>
    public ClusterId? Cluster { get; private set; } = remembered;

    /// <summary>The other clusters that had live servers at the last choice.</summary>
    public IReadOnlyList<ClusterId> Others { get; private set; } = [];

    /// <summary>Whether <see cref="NoteLeader"/> would change anything.</summary>
    public bool AwaitsLeader => (_rejected.Count < RejectedMax && !_rejected.IsSupersetOf(Others)) || !_strays.IsSupersetOf(_outsiders);

    /// <param name="known">The servers of the datacenter in gossip, in any state.</param>
    /// <returns>The live servers that the agent may use.</returns>
    public IReadOnlyList<ServerParts> Choose(IReadOnlyList<ServerParts> known)
    {
        _servers.IntersectWith(known.Select(static server => server.Id));
        List<ServerParts> alive = [.. known.Where(static server => server.Status == MemberStatus.Alive)];
        Follow(alive);
        ReviewStrays(known, alive);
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
    public void NoteLeader()
    {
        Reject(Others);
        _strays.UnionWith(_outsiders);
    }

    /// <summary>Keeps the agent from moving to these clusters.</summary>
    public void Reject(IEnumerable<ClusterId> clusters) => _rejected.UnionWith(clusters.Take(RejectedMax - _rejected.Count));

    /// <summary>Whether a server, in any state, belongs to the agent's cluster.</summary>
    public bool IsOwn(ServerParts server) => IdOf(server) is { } id ? id == Cluster : _servers.Contains(server.Id);

    /// <summary>Whether a server has an ID that the agent's cluster can have got in an upgrade or a recovery.</summary>
    public bool IsSuccessor(ServerParts server) =>
        IdOf(server) is { } id && (Cluster is null ? _servers.Contains(server.Id) : id.Succeeds(Cluster));

    private static ClusterId? IdOf(ServerParts server) => ClusterId.Parse(server.Cluster);

    /// <summary>
    /// During a rollback, a server without an ID may be a member that this agent has not seen with one. So such servers count as strays
    /// only while they do not outnumber the known servers that have not left.
    /// </summary>
    private void ReviewStrays(IReadOnlyList<ServerParts> known, List<ServerParts> alive)
    {
        bool hasServers = known.Any(server => IsOwn(server) && server.Status != MemberStatus.Left);
        _strays.IntersectWith(known.Where(server => hasServers && !IsOwn(server)).Select(static server => server.Id));

        List<string> outsiders = [.. alive.Where(server => IdOf(server) is null && !IsOwn(server)).Select(static server => server.Id)];
        if (outsiders.Count > known.Count(server => IsOwn(server) && server.Status != MemberStatus.Left))
        {
            // A rollback that replaces the machines one by one has given them the quorum.
            _strays.ExceptWith(outsiders);
        }

        bool hasId = Cluster is not null && alive.Exists(server => IdOf(server) == Cluster);
        _outsiders = hasId && outsiders.Count <= alive.Count(IsOwn) ? outsiders : [];
    }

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

    private IReadOnlyList<ServerParts> Move(List<ServerParts> alive)
    {
        List<ServerParts> candidates =
            alive.FindAll(server => !_strays.Contains(server.Id) && (IdOf(server) is not { } id || !_rejected.Contains(id)));
        IReadOnlyList<ServerParts> chosen = ClusterRanking.Preferred(candidates);
        if (chosen.Count > 0 && IdOf(chosen[0]) is { } next)
        {
            Cluster = next;
            _servers.Clear();
        }

        return chosen;
    }
}
