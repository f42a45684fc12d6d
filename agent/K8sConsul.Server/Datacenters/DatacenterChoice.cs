using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Membership;

namespace K8sConsul.Server.Datacenters;

/// <summary>
/// The <see cref="ClusterChoice"/> for another datacenter. It does not return to a cluster that it has moved away from. Servers should not
/// need a restart to change their mind, so it starts afresh when all servers of its cluster have left the pool.
/// </summary>
internal sealed class DatacenterChoice(string name)
{
    private ClusterChoice _choice = new(remembered: null);

    /// <param name="known">The servers of the datacenter that have not left.</param>
    public RemoteDatacenter Choose(List<ServerParts> known)
    {
        List<ServerParts> alive = known.FindAll(static server => server.Status == MemberStatus.Alive);
        if (!known.Exists(_choice.IsOwn) && !alive.Exists(_choice.IsSuccessor))
        {
            _choice = new ClusterChoice(remembered: null);
            if (alive.Count == 0)
            {
                return new RemoteDatacenter(name, Cluster: null, ClusterRanking.Preferred(known), Ignored: [], AwaitsLeader: false);
            }

            if (IsTie(alive))
            {
                return new RemoteDatacenter(name, Cluster: null, Servers: [], alive, AwaitsLeader: false);
            }
        }

        ClusterId? before = _choice.Cluster;
        IReadOnlyList<ServerParts> chosen = _choice.Choose(known);
        if (before is not null && before != _choice.Cluster)
        {
            _choice.Reject([before]);
        }

        // When a cluster gets its ID, one server announces it before the others. That is no second cluster.
        ClusterId? cluster = _choice.Cluster;
        List<ServerParts> ignored =
            alive.FindAll(server => cluster is not null && ClusterId.Parse(server.Cluster) is { } id && id != cluster);
        return new RemoteDatacenter(name, cluster, chosen.Count > 0 ? chosen : known.FindAll(_choice.IsOwn), ignored, _choice.AwaitsLeader);
    }

    /// <inheritdoc cref="ClusterChoice.NoteLeader"/>
    public void NoteLeader() => _choice.NoteLeader();

    /// <summary>Chooses as if gossip had already declared the cluster's servers failed.</summary>
    public void NoteSilence(List<ServerParts> known) =>
        Choose(known.ConvertAll(server => _choice.IsOwn(server) ? server with { Status = MemberStatus.Failed } : server));

    private static bool IsTie(List<ServerParts> alive) =>
        ClusterId.Parse(ClusterRanking.Preferred(alive)[0].Cluster) is { } first && !ClusterRanking.Prevails(first, alive);
}
