using K8sConsul.Api;
using K8sConsul.Gossip;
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

    /// <summary>
    /// The RPC addresses of the servers of a datacenter that are alive, or else of those that failed: a datacenter that was cut off can be
    /// called again before the pool has noticed. Null when none of its servers is known.
    /// </summary>
    /// <exception cref="ApiRefusedException">500: the datacenter runs HashiCorp's Consul.</exception>
    public IReadOnlyList<string>? ServersOf(string name)
    {
        List<ServerParts> known = [.. Servers().Select(s => s.Server).Where(server => string.Equals(server.Datacenter, name, StringComparison.Ordinal))];
        string[] foreign = [.. members().Where(static member => member.IsForeign).Select(static member => member.Member.Name)];
        if (known.RemoveAll(server => foreign.Contains(server.Name, StringComparer.Ordinal)) > 0
            && !known.Exists(static server => server.Status == MemberStatus.Alive))
        {
            throw ApiRefusedException.Failed(
                $"Remote DC has no server currently reachable: datacenter '{name}' runs HashiCorp's Consul. {HashiCorpRpc.Advice}");
        }

        // Only the datacenter's own servers are compared with each other, so a rebuilt one is accepted at once.
        IReadOnlyList<ServerParts> alive = ClusterRanking.Preferred(known.FindAll(server => server.Status == MemberStatus.Alive));
        return known.Count == 0 ? null : [.. (alive.Count > 0 ? alive : known).Select(server => server.RpcAddress.ToString())];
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
