using K8sConsul.Agent.Membership;
using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Cluster;

/// <summary>The results of a <see cref="ClusterChoice"/> at one moment.</summary>
/// <param name="Addresses">The RPC addresses of the servers to use.</param>
/// <param name="WhyNoServers">Null unless the only live servers are those of a cluster that this agent does not use.</param>
internal sealed record ClientChoice(
    IReadOnlyList<string> Addresses,
    IReadOnlyList<ServerParts> Questions,
    ClusterMemory Memory,
    ClusterId? InUse,
    IReadOnlyList<ClusterId> Others,
    string? WhyNoServers)
{
    /// <inheritdoc cref="ClusterChoice.UsesStranger"/>
    public bool UsesStranger { get; init; }

    /// <summary>The live servers of the cluster in use, including those that are stopping.</summary>
    public IReadOnlyList<ServerParts> Servers { get; init; } = [];

    /// <summary>While the agent has no servers: those that it may use once they have told it that they have a leader.</summary>
    public IReadOnlyList<ServerParts> Candidates => Addresses.Count == 0 ? Questions : [];
}

/// <summary>The <see cref="ClusterChoice"/> of a client agent, for any thread. <see cref="ClientClusterWatch"/> does its I/O.</summary>
/// <param name="members">The LAN pool as it is now.</param>
internal sealed class ClientCluster(ClusterMemory stored, string datacenter, Func<MemberList> members, ForeignServers? foreign)
{
    /// <summary>The pool is read under the lock too, so that an older list never undoes a choice.</summary>
    private readonly Lock _lock = new();
    private readonly ChangeSignal _changed = new();
    private readonly ChangeSignal _candidateFound = new();
    private readonly ClusterChoice _choice = new(stored);
    private volatile Snapshot? _snapshot;

    /// <summary>What the agent had stored when it started.</summary>
    public ClusterMemory Stored => stored;

    /// <summary>The choice among the present members. It takes no lock while they stay the same.</summary>
    public ClientChoice Current => _snapshot is { } snapshot && IsCurrent(snapshot) ? snapshot.Choice : Update(change: null);

    /// <summary>Completes when <see cref="Current"/> has been computed again. A change of the members alone does not cause that.</summary>
    public Task NextChoice => _changed.Next;

    /// <summary>Completes when the <see cref="ClientChoice.Candidates"/> gain a server.</summary>
    public Task NextCandidate => _candidateFound.Next;

    /// <returns>Null unless the agent uses a stranger in place of its own cluster.</returns>
    public string? FindError() => Current is { UsesStranger: true } choice
        ? $"it uses the cluster {choice.InUse} until its own, {choice.Memory.Cluster}, has a leader"
        : null;

    /// <inheritdoc cref="ClusterChoice.NoteJoinsTried"/>
    public void NoteJoinsTried() => Update(static choice => choice.NoteJoinsTried());

    /// <inheritdoc cref="ClusterChoice.Answer"/>
    public void Answer(IReadOnlyList<LeaderAnswer> answers) => Update(choice => choice.Answer(answers));

    private bool IsCurrent(Snapshot snapshot) =>
        ReferenceEquals(snapshot.Members, members()) && ReferenceEquals(snapshot.LastForeign, foreign?.LastFound);

    private ClientChoice Update(Action<ClusterChoice>? change)
    {
        lock (_lock)
        {
            if (change is null && _snapshot is { } updated && IsCurrent(updated))
            {
                return updated.Choice;
            }

            MemberList list = members();
            string? lastForeign = foreign?.LastFound;
            List<ServerParts> known = ServersIn(list);
            _choice.Choose(known);
            change?.Invoke(_choice);
            var current = new ClientChoice(
                AddressesIn(list), _choice.Questions, _choice.Memory, _choice.InUse, _choice.Others, ExplainNoServers(known))
            {
                UsesStranger = _choice.UsesStranger,
                Servers = [.. _choice.Servers],
            };
            bool hasNewCandidate = current.Candidates.Except(_snapshot?.Choice.Candidates ?? []).Any();
            _snapshot = new Snapshot(list, lastForeign, current);
            _changed.Set();
            if (hasNewCandidate)
            {
                _candidateFound.Set();
            }

            return current;
        }
    }

    private List<ServerParts> ServersIn(MemberList list)
    {
        var servers = new List<ServerParts>();
        foreach (Member member in list.All)
        {
            if (ServerParts.TryParse(member, out ServerParts server)
                && foreign?.IsForeign(member) != true
                && string.Equals(server.Datacenter, datacenter, StringComparison.Ordinal))
            {
                servers.Add(server);
            }
        }

        return servers;
    }

    private List<string> AddressesIn(MemberList list)
    {
        var alive = new List<string>();
        var stopping = new List<string>();
        foreach (ServerParts server in _choice.Servers)
        {
            (RestartTags.IsStopping(list.Find(server.Name)!) ? stopping : alive).Add(server.RpcAddress.ToString());
        }

        // The address of a stopped pod drops packets, so a request to it would wait for its timeout.
        return alive.Count > 0 ? alive : stopping;
    }

    private string? ExplainNoServers(List<ServerParts> known)
    {
        if (_choice.Servers.Count > 0 || known.Find(static server => server.Status == MemberStatus.Alive) is not { } other)
        {
            return null;
        }

        const string Cause = "the only live servers belong to another cluster";
        return _choice.Questions is [var asked, ..]
            ? $"{Cause}, such as {asked.Name}. This agent will use them when they respond and have a leader"
            : $"{Cause}, such as {other.Name}. If it should use them, restart this agent without the file cluster-id in its data directory";
    }

    private sealed record Snapshot(MemberList Members, string? LastForeign, ClientChoice Choice);
}
