using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Compilation;

/// <summary>One upstream of a transparent proxy.</summary>
/// <remarks>
/// It is compiled once to find its queries and warnings, and again at its first use. Most upstreams are never called, so only the JSON
/// is kept until then. One that <see cref="HasRegex"/> is kept compiled.
/// </remarks>
internal sealed class UpstreamGroup : RouteGroup
{
    private readonly ProxyFeed _context;
    private Compiled? _compiled;

    /// <param name="context">What routes depend on besides their upstream.</param>
    /// <exception cref="MeshFormatException">The JSON is no upstream.</exception>
    public UpstreamGroup(byte[] json, ProxyFeed context)
    {
        Json = json;
        _context = context;
        FeedUpstream upstream = Unpack();
        List<string> warnings = [];
        Compiled compiled = Compile(upstream, warnings);
        HasRegex = Array.Exists(compiled.Table.Routes, static route => NeedsRegex(route.Matcher.Conditions));
        _compiled = HasRegex ? compiled : null;
        HasListener = ConfigCompiler.HasListener(upstream);
        IsEgress = upstream.Destination is not null;
        Addresses = AddressesOf(upstream, warnings);
        Queries = [.. compiled.Clusters.Select(static cluster => cluster.Query).Distinct()];
        NeededQueries = [.. NeededBy(compiled).Distinct()];
        Warnings = [.. warnings.Distinct(StringComparer.Ordinal)];
    }

    public byte[] Json { get; }

    public bool HasListener { get; }

    /// <summary>It is compiled in advance, because a socket thread must not compile what may be hundreds of regular expressions.</summary>
    public bool HasRegex { get; }

    /// <summary>It has a <c>Destination</c> outside of the mesh.</summary>
    public bool IsEgress { get; }

    /// <summary>Its virtual addresses, and those of its frontends.</summary>
    public IPAddress[] Addresses { get; }

    /// <summary>For the calls to a virtual address.</summary>
    public RouteTable Table => Routes.Table;

    public override IReadOnlyCollection<ClusterConfig> Clusters => Routes.Clusters;

    /// <summary>Two threads may both compile it, with equal results.</summary>
    private Compiled Routes => _compiled ?? LazyInitializer.EnsureInitialized(ref _compiled, CompileAgain);

    public static IEnumerable<Frontend> FrontendsOf(FeedUpstream upstream) => upstream.Frontends.Select(Frontend.Parse).OfType<Frontend>();

    /// <summary>An upstream whose chain is invalid keeps its addresses, so that its calls fail and do not leave the mesh.</summary>
    public static RouteTable CompileTable(RouteCompiler routes, FeedUpstream upstream, Selection? selection)
    {
        try
        {
            return routes.Compile(upstream, selection: selection);
        }
        catch (Exception failure) when (failure is FormatException or ArgumentException or OverflowException)
        {
            return routes.Compile(upstream with { Chain = null, Error = failure.Message });
        }
    }

    public FeedUpstream Unpack() => PackedUpstreams.Unpack(Json);

    private static bool NeedsRegex(HttpMatch match) => match.PathRegex.Length > 0
        || match.Header.Any(static rule => rule.Regex.Length > 0)
        || match.QueryParam.Any(static rule => rule.Regex.Length > 0);

    private static IPAddress[] AddressesOf(FeedUpstream upstream, List<string> warnings)
    {
        HashSet<IPAddress> addresses = [.. FrontendsOf(upstream).Select(static frontend => frontend.Address.Address)];

        // All headless services have this one, and nobody dials it.
        addresses.Remove(Frontend.AnyHeadless.Address.Address);
        foreach (string text in upstream.VirtualIps)
        {
            if (IPAddress.TryParse(text, out IPAddress? address))
            {
                addresses.Add(address);
            }
            else
            {
                warnings.Add(AddressGroup.UnusableAddress(upstream, text));
            }
        }

        return [.. addresses];
    }

    private static IEnumerable<InstanceQuery> NeededBy(Compiled compiled)
    {
        foreach (ClusterConfig cluster in compiled.Clusters)
        {
            bool isFoundByInstance = cluster.DialedDirectly || cluster == compiled.Direct;
            foreach (InstanceQuery query in cluster.Queries.Where(query => isFoundByInstance || query != cluster.Query))
            {
                yield return query;
            }
        }
    }

    private Compiled CompileAgain() => Compile(Unpack(), warnings: []);

    private Compiled Compile(FeedUpstream upstream, List<string> warnings)
    {
        var routes = new RouteCompiler(_context, warnings);
        RouteTable table = CompileTable(routes, upstream, selection: null);
        ClusterConfig? direct = FrontendsOf(upstream).Any(static frontend => frontend.IsHeadless) ? routes.CompileDirect(upstream) : null;
        return new Compiled(table, [.. routes.Clusters], direct);
    }

    /// <param name="Direct">The cluster for the pods behind a headless Service; null without one.</param>
    private sealed record Compiled(RouteTable Table, ClusterConfig[] Clusters, ClusterConfig? Direct);
}
