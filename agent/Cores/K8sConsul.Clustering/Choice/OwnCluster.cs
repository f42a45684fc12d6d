using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Choice;

/// <summary>Knows which servers belong to an agent's cluster, through upgrades, rollbacks and recoveries.</summary>
internal sealed class OwnCluster(ClusterId? stored)
{
    /// <summary>The node IDs of the cluster's servers. A server has no cluster ID before an upgrade and after a rollback.</summary>
    private readonly HashSet<string> _servers = new(StringComparer.Ordinal);

    /// <summary>The node IDs of the servers without a cluster ID that ran outside the cluster while it had a leader.</summary>
    private readonly HashSet<string> _strays = new(StringComparer.Ordinal);

    /// <summary>The servers that become <see cref="_strays"/> if the cluster has a leader now.</summary>
    private List<string> _outsiders = [];

    /// <summary>Null until the agent has seen its servers with an ID.</summary>
    public ClusterId? Id { get; private set; } = stored;

    /// <summary>Whether <see cref="NoteLeader"/> would change anything.</summary>
    public bool AwaitsLeader => !_strays.IsSupersetOf(_outsiders);

    /// <summary>Whether a server, in any state, belongs to the cluster.</summary>
    public bool Contains(ServerParts server) => server.ParseId() is { } id ? id == Id : _servers.Contains(server.Id);

    public bool IsStray(ServerParts server) => _strays.Contains(server.Id);

    /// <summary>Whether a server has an ID that the cluster can have got in an upgrade or a recovery.</summary>
    public bool IsSuccessor(ServerParts server) =>
        server.ParseId() is { } id && (Id is null ? _servers.Contains(server.Id) : id.Succeeds(Id));

    /// <summary>Takes the ID that the cluster gets in an upgrade or a recovery, and reviews the strays.</summary>
    public void Review(IReadOnlyList<ServerParts> known, List<ServerParts> alive)
    {
        _servers.IntersectWith(known.Select(static server => server.Id));
        Follow(alive);

        int size = known.Count(server => Contains(server) && server.Status != MemberStatus.Left);
        _strays.IntersectWith(known.Where(server => size > 0 && !Contains(server)).Select(static server => server.Id));
        List<string> outsiders = OutsidersAmong(alive);
        if (outsiders.Count > size)
        {
            // A rollback that replaces the machines one by one has given them the quorum.
            _strays.ExceptWith(outsiders);
        }
    }

    public void Replace(ClusterId id)
    {
        Id = id;
        _servers.Clear();
    }

    /// <summary>Remembers the cluster's servers. Servers without an ID that stand in for an absent cluster do not join it.</summary>
    public void NoteChoice(IReadOnlyList<ServerParts> chosen, List<ServerParts> alive)
    {
        IReadOnlyList<ServerParts> possible = Id is null ? chosen : alive;
        _servers.UnionWith(possible.Where(server => server.ParseId() == Id).Select(static server => server.Id));

        // During a rollback, a server without an ID may be a member that this agent has not seen with one. So such servers count as
        // strays only while they do not outnumber the others.
        List<string> outsiders = OutsidersAmong(alive);
        bool hasId = Id is not null && alive.Exists(server => server.ParseId() == Id);
        _outsiders = hasId && outsiders.Count <= alive.Count(Contains) ? outsiders : [];
    }

    public void NoteLeader() => _strays.UnionWith(_outsiders);

    private List<string> OutsidersAmong(List<ServerParts> alive) =>
        [.. alive.Where(server => server.ParseId() is null && !Contains(server)).Select(static server => server.Id)];

    private void Follow(List<ServerParts> alive)
    {
        foreach (ServerParts server in alive)
        {
            if (!IsSuccessor(server) || server.ParseId() is not { } id)
            {
                continue;
            }

            if (id.Recoveries > 0)
            {
                Replace(id);
            }
            else if (IsMostCommon(id, alive))
            {
                // A cluster gets its ID when all of its servers can store one, so a server of an earlier release is a stray.
                _servers.ExceptWith(alive.Where(static other => other.Cluster.Length == 0).Select(static other => other.Id));
                Id = id;
            }
        }
    }

    /// <summary>Without IDs a stray server counts as one of ours, and it may get an ID before they do.</summary>
    private bool IsMostCommon(ClusterId id, List<ServerParts> alive)
    {
        List<ClusterId?> ids = [.. alive.Where(server => _servers.Contains(server.Id)).Select(ClusterTags.ParseId)];
        return ids.Count(other => other == id) == ids.GroupBy(static other => other).Max(static same => same.Count());
    }
}
