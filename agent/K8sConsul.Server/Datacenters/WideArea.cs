using K8sConsul.Api;
using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Rpc;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Datacenters;

/// <summary>The datacenters, by what the WAN pool says. Without that pool there is only the own one.</summary>
/// <param name="members">The WAN pool as it is now; empty without one.</param>
/// <param name="nodeName">This server, from which distances are measured.</param>
/// <param name="datacenter">The own one.</param>
public sealed class WideArea(Func<IReadOnlyList<WideAreaMember>> members, string nodeName, string datacenter) : IDatacenters
{
    private const string Unreachable = "Remote DC has no server currently reachable";

    /// <summary>The pool is read under the lock too, so that an older list never undoes a choice.</summary>
    private readonly Lock _lock = new();
    private readonly Dictionary<string, DatacenterChoice> _choices = new(StringComparer.Ordinal);

    public IReadOnlyList<string> Names
    {
        get
        {
            List<(ServerParts Server, Coordinate? Coordinate)> servers = Servers();
            Coordinate? here = servers.Find(s => IsOwn(s.Server) && string.Equals(s.Server.ShortName, nodeName, StringComparison.Ordinal)).Coordinate;
            return
            [
                datacenter,
                .. servers
                    .Where(s => !IsOwn(s.Server))
                    .GroupBy(s => s.Server.Datacenter, StringComparer.Ordinal)
                    .OrderBy(group => MedianDistance(here, [.. group.Select(s => s.Coordinate)]))
                    .ThenBy(group => group.Key, StringComparer.Ordinal)
                    .Select(group => group.Key),
            ];
        }
    }

    public IReadOnlyList<DatacenterMap> Maps =>
    [
        .. Servers()
            .GroupBy(s => s.Server.Datacenter, StringComparer.Ordinal)
            .OrderBy(group => group.Key, StringComparer.Ordinal)
            .Select(group => new DatacenterMap(group.Key, [.. group.Where(s => s.Coordinate is not null).Select(s => Record(s.Server, s.Coordinate!))])),
    ];

    /// <summary>Those of all servers in the pool.</summary>
    public IEnumerable<string> RpcAddresses => Servers().Select(static one => one.Server.RpcAddress.ToString());

    /// <summary>The ID of this server's cluster, or null.</summary>
    public Func<ClusterId?> OwnCluster { get; init; } = static () => null;

    /// <summary>
    /// The RPC addresses of the servers of a datacenter that are alive, or else of those that failed: a datacenter that was cut off can be
    /// called again before the pool has noticed. All belong to one cluster. Null when none of its servers is known.
    /// </summary>
    /// <exception cref="ApiRefusedException">500: the datacenter runs HashiCorp's Consul, or has two clusters of equal rank.</exception>
    public IReadOnlyList<string>? ServersOf(string name)
    {
        lock (_lock)
        {
            List<ServerParts> known = CallableServers(name, out bool hasForeign);
            if (hasForeign && !known.Exists(static server => server.Status == MemberStatus.Alive))
            {
                throw ApiRefusedException.Failed($"{Unreachable}: datacenter '{name}' runs HashiCorp's Consul. {HashiCorpRpc.Advice}");
            }

            if (known.Count == 0)
            {
                return null;
            }

            IReadOnlyList<ServerParts> servers = IsOwn(known[0]) ? OfOwnCluster(known) : ChoiceOf(name).Choose(known).Servers;
            return servers.Count > 0
                ? [.. servers.Select(static server => server.RpcAddress.ToString())]
                : throw ApiRefusedException.Failed(
                    $"{Unreachable}: datacenter '{name}' has servers of two clusters. Run \"consul status\"");
        }
    }

    /// <summary>Brings the choice of a cluster up to date for every other datacenter.</summary>
    public IReadOnlyList<RemoteDatacenter> Review()
    {
        lock (_lock)
        {
            var remote = new List<RemoteDatacenter>();
            List<string> names = [.. Names.Skip(1).Order(StringComparer.Ordinal)];
            foreach (string gone in _choices.Keys.Except(names, StringComparer.Ordinal).ToList())
            {
                _choices.Remove(gone);
            }

            foreach (string name in names)
            {
                remote.Add(ChoiceOf(name).Choose(CallableServers(name, out _)));
            }

            return remote;
        }
    }

    /// <summary>Names the other datacenters that have failed servers and no live one. Servers that have left do not count.</summary>
    /// <returns>Null if there are none.</returns>
    public string? FindFailedDatacenters()
    {
        IEnumerable<ServerParts> remote = Servers()
            .Select(static known => known.Server)
            .Where(server => !IsOwn(server) && server.Status is MemberStatus.Alive or MemberStatus.Failed);
        string[] failed =
        [
            .. from servers in remote.GroupBy(static server => server.Datacenter, StringComparer.Ordinal)
               where servers.All(static server => server.Status == MemberStatus.Failed)
               select $"{servers.Key} ({string.Join(", ", servers.Select(static server => server.Name))})",
        ];
        return failed.Length > 0 ? $"gossip reports all servers of {string.Join(" and of ", failed)} as failed" : null;
    }

    /// <returns>Null if the pool has a server of that datacenter, in any state.</returns>
    public string? FindUnknownPrimary(string primary)
    {
        foreach ((Member member, _, _) in members())
        {
            if (ServerParts.TryParse(member, out ServerParts server) && server.Datacenter == primary)
            {
                return null;
            }
        }

        return $"its primary_datacenter is {primary}, but it is in {datacenter}, and has not joined a server of {primary}";
    }

    /// <inheritdoc cref="DatacenterChoice.Answer"/>
    public void Answer(string name, IReadOnlyList<LeaderAnswer> answers, TimeSpan now)
    {
        lock (_lock)
        {
            DatacenterChoice choice = ChoiceOf(name);
            choice.Choose(CallableServers(name, out _));
            choice.Answer(answers, now);
        }
    }

    /// <summary>Of many servers one may be an outlier, so the median stands for its datacenter. A server of unknown place is infinitely far.</summary>
    private static double MedianDistance(Coordinate? here, List<Coordinate?> there)
    {
        List<double> distances = [.. there.Select(c => here is null || c is null ? double.PositiveInfinity : here.DistanceSeconds(c)).Order()];
        return distances[distances.Count / 2];
    }

    private static CoordinateRecord Record(ServerParts server, Coordinate coordinate) => new()
    {
        Node = server.ShortName,
        Vec = [.. coordinate.Vec],
        Error = coordinate.Error,
        Adjustment = coordinate.Adjustment,
        Height = coordinate.Height,
    };

    private bool IsOwn(ServerParts server) => string.Equals(server.Datacenter, datacenter, StringComparison.Ordinal);

    private DatacenterChoice ChoiceOf(string name)
    {
        if (!_choices.TryGetValue(name, out DatacenterChoice? choice))
        {
            choice = new DatacenterChoice(name);
            _choices[name] = choice;
        }

        return choice;
    }

    private List<ServerParts> OfOwnCluster(List<ServerParts> known)
    {
        ClusterId? own = OwnCluster();
        List<ServerParts> servers = known.FindAll(server => own is null || ClusterId.Parse(server.Cluster) is not { } id || id == own);
        List<ServerParts> alive = servers.FindAll(static server => server.Status == MemberStatus.Alive);
        return alive.Count > 0 ? alive : servers;
    }

    /// <summary>The servers of a datacenter, without those that run HashiCorp's Consul.</summary>
    private List<ServerParts> CallableServers(string name, out bool hasForeign)
    {
        List<ServerParts> known =
            [.. Servers().Select(static s => s.Server).Where(server => string.Equals(server.Datacenter, name, StringComparison.Ordinal))];
        string[] foreign = [.. members().Where(static member => member.IsForeign).Select(static member => member.Member.Name)];
        hasForeign = known.RemoveAll(server => foreign.Contains(server.Name, StringComparer.Ordinal)) > 0;
        return known;
    }

    /// <summary>In the order of their names. One that failed or is leaving still counts, one that left does not.</summary>
    private List<(ServerParts Server, Coordinate? Coordinate)> Servers()
    {
        var servers = new List<(ServerParts, Coordinate?)>();
        foreach ((Member member, Coordinate? coordinate, _) in members())
        {
            if (member.Status != MemberStatus.Left && ServerParts.TryParse(member, out ServerParts parts))
            {
                servers.Add((parts, coordinate));
            }
        }

        return servers;
    }
}
