using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Membership;

namespace K8sConsul.Agent.Cluster;

/// <summary>
/// Decides which cluster a client agent uses when gossip knows the servers of several. The agent stays with its cluster while one of its
/// servers is alive, and follows it through a recovery. Without any of its servers it moves to another cluster, such as a rebuilt one,
/// unless it has seen both work at the same time.
/// </summary>
/// <param name="remembered">The cluster that the agent used before it was restarted.</param>
internal sealed class ClusterChoice(ClusterId? remembered)
{
    private const int RejectedMax = 64;

    /// <summary>The node IDs of the cluster's servers. A server has no cluster ID before an upgrade and after a rollback.</summary>
    private readonly HashSet<string> _servers = new(StringComparer.Ordinal);

    /// <summary>Clusters that ran while this agent's cluster had a leader. They cannot be its replacement.</summary>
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
    public void NoteLeader() => _rejected.UnionWith(Others.Take(RejectedMax));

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

            bool isOurs = Cluster is null ? _servers.Contains(server.Id) : id.Succeeds(Cluster);
            if (!isOurs)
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
