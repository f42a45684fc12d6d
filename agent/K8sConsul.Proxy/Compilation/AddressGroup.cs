using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Compilation;

/// <summary>The routes of one IP address. They depend only on the upstreams that have this address.</summary>
internal sealed class AddressGroup : AddressRoutes
{
    private readonly IPAddress _address;
    private readonly ProxyFeed _context;
    private Compiled? _compiled;

    /// <param name="upstreams">At least one, in the order of the feed.</param>
    /// <param name="context">What routes depend on besides their upstreams.</param>
    public AddressGroup(IPAddress address, UpstreamGroup[] upstreams, ProxyFeed context)
    {
        _address = address;
        _context = context;
        Upstreams = upstreams;
        if (upstreams is [var only])
        {
            // Only a shared address has warnings or needed queries of its own, so this one can wait for its first use.
            Queries = only.Queries;
            _compiled = only.HasRegex ? Compile() : null;
            return;
        }

        Queries = [.. upstreams.SelectMany(static upstream => upstream.Queries).Distinct()];
        Warnings = Routes.Warnings;
        NeededQueries =
        [
            .. ByPort.Values.Where(static destination => destination.Upstreams.Length > 1)
                .SelectMany(static destination => destination.Upstreams)
                .SelectMany(static table => table.Routes[^1].Splits)
                .SelectMany(static split => split.Clusters, static (_, target) => target.Query)
                .Distinct(),
        ];
    }

    public UpstreamGroup[] Upstreams { get; }

    public override Destination? AtAnyPort => Routes.AtAnyPort;

    public override IReadOnlyDictionary<int, Destination> ByPort => Routes.ByPort;

    public override IReadOnlyCollection<ClusterConfig> Clusters => Routes.Clusters;

    /// <summary>Two threads may both compile it, with equal results.</summary>
    private Compiled Routes => _compiled ?? LazyInitializer.EnsureInitialized(ref _compiled, Compile);

    public static string UnusableAddress(FeedUpstream upstream, string address) =>
        $"upstream {upstream.Upstream.DestinationName}: the virtual address {address} is invalid or belongs to another upstream";

    private Compiled Compile()
    {
        FeedUpstream[] upstreams = [.. Upstreams.Select(static upstream => upstream.Unpack())];
        Claim[] claims =
        [
            .. from upstream in upstreams
               from frontend in UpstreamGroup.FrontendsOf(upstream)
               where frontend.Address.Address.Equals(_address)
               select new Claim(frontend, upstream),
        ];
        if (claims.Length > 0)
        {
            return CompileFrontends(upstreams, claims);
        }

        RouteTable first = Upstreams[0].Table;
        IEnumerable<string> warnings = upstreams
            .Where(other => other.Upstream.DestinationName != first.Name)
            .Select(other => UnusableAddress(other, _address.ToString()));
        return new Compiled(new Destination([first]), ByPort: [], Clusters: [], [.. warnings]);
    }

    private Compiled CompileFrontends(FeedUpstream[] upstreams, Claim[] claims)
    {
        // A proxy outside of Kubernetes has no cluster, and takes the addresses of all clusters.
        string? cluster = _context.Service.Meta.GetValueOrDefault(PodMeta.ClusterId);
        string? node = _context.Service.Meta.GetValueOrDefault(PodMeta.Node);

        // During an upgrade, the instances of some upstreams have only the address of their Service, without its ports.
        FeedUpstream[] withoutPorts = Array.FindAll(upstreams, static upstream => upstream.Frontends.Count == 0);

        // The group of each upstream has the warnings of its routes.
        var routes = new RouteCompiler(_context, warnings: []);
        Dictionary<int, Destination> byPort = [];
        foreach (IGrouping<int, Claim> same in claims
            .Where(claim => !claim.Frontend.IsHeadless && (cluster is null || claim.Frontend.Cluster == cluster))
            .GroupBy(static claim => claim.Frontend.Address.Port))
        {
            var selection = new Selection(same.First().Frontend, node);
            FeedUpstream[] selected =
            [
                .. same.Select(static claim => claim.Upstream).Concat(withoutPorts)
                    .DistinctBy(static upstream => upstream.Upstream.DestinationName, StringComparer.Ordinal),
            ];
            RouteTable[] tables =
                [.. EntryPoints.Of(selected, _context.Datacenter).Select(it => UpstreamGroup.CompileTable(routes, it, selection))];
            byPort.Add(same.Key, new Destination(tables, selection.Frontend.IsSticky));
        }

        return new Compiled(AtAnyPort: null, byPort, [.. routes.Clusters], Warnings: []);
    }

    private sealed record Claim(Frontend Frontend, FeedUpstream Upstream);

    private sealed record Compiled(
        Destination? AtAnyPort, Dictionary<int, Destination> ByPort, ClusterConfig[] Clusters, string[] Warnings);
}
