using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Choice;

/// <summary>
/// The <see cref="ClusterChoice"/> for another datacenter. It does not return to a cluster that it has moved away from. Servers should not
/// need a restart to change their mind, so it starts afresh when all servers of its cluster have left the pool.
/// </summary>
public sealed class DatacenterChoice(string name)
{
    /// <summary>
    /// How long a cluster may be silent beside a new one that has a leader. The fact behind it is that gossip declares the servers failed,
    /// which takes minutes in the WAN pool. A move is not undone, so the restart of a server must not cause one.
    /// </summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    private ClusterChoice _choice = Afresh();
    private List<ServerParts> _known = [];

    /// <summary>When only the servers of another cluster began to respond.</summary>
    private TimeSpan? _silentSince;

    /// <param name="known">The servers of the datacenter that have not left.</param>
    public RemoteDatacenter Choose(List<ServerParts> known)
    {
        _known = known;
        List<ServerParts> alive = known.FindAll(static server => server.Status == MemberStatus.Alive);
        if (!known.Exists(_choice.IsOwn) && !alive.Exists(_choice.IsSuccessor))
        {
            _choice = Afresh();
            _silentSince = null;
            if (alive.Count == 0)
            {
                return new RemoteDatacenter(name, Cluster: null, ClusterRanking.Preferred(known), Ignored: [], Questions: []);
            }

            if (IsTie(alive))
            {
                return new RemoteDatacenter(name, Cluster: null, Servers: [], alive, Questions: []);
            }
        }

        IReadOnlyList<ServerParts> chosen = _choice.Choose(known);

        // When a cluster gets its ID, one server announces it before the others. That is no second cluster.
        ClusterId? cluster = _choice.InUse;
        List<ServerParts> ignored = alive.FindAll(server => cluster is not null && server.ParseId() is { } id && id != cluster);
        IReadOnlyList<ServerParts> questions = [];
        if (_choice.Questions.Count > 0)
        {
            questions = [.. _choice.Questions.Union(ignored)];
        }
        else
        {
            _silentSince = null;
        }

        return new RemoteDatacenter(name, cluster, chosen.Count > 0 ? chosen : known.FindAll(_choice.IsOwn), ignored, questions);
    }

    /// <param name="answers">To one round of <see cref="RemoteDatacenter.Questions"/>. <see cref="Choose"/> then gives the result.</param>
    /// <param name="now">Monotonic.</param>
    public void Answer(IReadOnlyList<LeaderAnswer> answers, TimeSpan now)
    {
        // If the other cluster is silent too, the fault may be on this side.
        List<LeaderAnswer> own = [.. answers.Where(answer => _choice.IsOwn(answer.Server))];
        bool isSilent = own.Count > 0
            && own.TrueForAll(static answer => answer.HasLeader is null)
            && answers.Any(static answer => answer.HasLeader == true);
        _silentSince = isSilent ? _silentSince ?? now : null;
        if (now - _silentSince >= SilenceMax)
        {
            _silentSince = null;
            _choice.Choose(_known.ConvertAll(server => _choice.IsOwn(server) ? server with { Status = MemberStatus.Failed } : server));
        }

        ClusterId? before = _choice.Memory.Cluster;
        _choice.Answer(answers);
        if (before is not null && before != _choice.Memory.Cluster)
        {
            _choice.Bar(before);
        }
    }

    /// <summary>Nothing is stored, so there is no cluster whose servers a join could still find.</summary>
    private static ClusterChoice Afresh()
    {
        var choice = new ClusterChoice(ClusterMemory.Empty);
        choice.NoteJoinsTried();
        return choice;
    }

    private static bool IsTie(List<ServerParts> alive) =>
        ClusterRanking.Preferred(alive)[0].ParseId() is { } first && !ClusterRanking.Prevails(first, alive);
}
