using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Tests.Size;

/// <summary>The slow and obvious compilation of a transparent proxy: all upstreams at once, as release 2.2 did it.</summary>
internal sealed class WholeDestinations
{
    private readonly Dictionary<IPEndPoint, Destination> _byFrontend = [];
    private readonly Dictionary<IPAddress, Destination> _byAddress = [];
    private readonly HashSet<InstanceQuery> _needed = [];
    private readonly ProxyFeed _feed;
    private readonly RouteCompiler _routes;

    public WholeDestinations(ProxyFeed feed)
    {
        _feed = feed;
        _routes = new RouteCompiler(feed, Warnings);
        Listeners = [.. feed.Upstreams.Where(ConfigCompiler.HasListener).Select(upstream => _routes.Compile(upstream))];
        InstanceQuery[] declared = [.. Clusters.Select(cluster => cluster.Query)];
        (Frontend Frontend, FeedUpstream Upstream)[] claims =
            [.. feed.Upstreams.SelectMany(upstream => upstream.Frontends, (upstream, text) => (Frontend.Parse(text)!, upstream))];
        AddAddresses([.. claims.Select(claim => claim.Frontend.Address.Address)]);
        AddFrontends(claims.Where(claim => !claim.Frontend.IsHeadless));
        _needed.UnionWith(claims.Where(claim => claim.Frontend.IsHeadless).Select(claim => _routes.CompileDirect(claim.Upstream).Query));
        Egress = new EgressCompiler(feed, _routes, Warnings).Compile();
        _needed.UnionWith(Egress.Queries.Concat(declared).Concat(Clusters.Where(it => it.DialedDirectly).Select(it => it.Query)));
        InstanceQuery[] others = [.. Clusters.Select(cluster => cluster.Query).Except(_needed)];
        OnDemand = others.Length > 32 ? [.. others] : [];
    }

    public HashSet<string> Warnings { get; } = [];

    public HashSet<ClusterConfig> Clusters => _routes.Clusters;

    public HashSet<InstanceQuery> OnDemand { get; }

    public RouteTable[] Listeners { get; }

    public EgressTable Egress { get; }

    public Destination? Find(IPEndPoint dialed) => _byFrontend.GetValueOrDefault(dialed) ?? _byAddress.GetValueOrDefault(dialed.Address);

    private void AddAddresses(HashSet<IPAddress> clusterIps)
    {
        foreach (FeedUpstream upstream in _feed.Upstreams)
        {
            RouteTable table = _routes.Compile(upstream);
            foreach (string text in upstream.VirtualIps)
            {
                if (!IPAddress.TryParse(text, out IPAddress? ip) || !(clusterIps.Contains(ip)
                    || _byAddress.TryAdd(ip, new Destination([table])) || _byAddress[ip].Upstreams[0].Name == table.Name))
                {
                    Warnings.Add($"upstream {table.Name}: the virtual address {text} is invalid or belongs to another upstream");
                }
            }
        }
    }

    private void AddFrontends(IEnumerable<(Frontend Frontend, FeedUpstream Upstream)> claims)
    {
        string? cluster = _feed.Service.Meta.GetValueOrDefault(PodMeta.ClusterId);
        foreach (var same in claims.Where(it => cluster is null || it.Frontend.Cluster == cluster).GroupBy(it => it.Frontend.Address))
        {
            var selection = new Selection(same.First().Frontend, _feed.Service.Meta.GetValueOrDefault(PodMeta.Node));
            IEnumerable<FeedUpstream> withoutPorts =
                _feed.Upstreams.Where(it => it.Frontends.Count == 0 && it.VirtualIps.Contains(same.Key.Address.ToString()));
            FeedUpstream[] selected =
                [.. same.Select(it => it.Upstream).Concat(withoutPorts).DistinctBy(it => it.Upstream.DestinationName)];
            RouteTable[] tables = [.. EntryPoints.Of(selected, _feed.Datacenter).Select(it => _routes.Compile(it, selection: selection))];
            _byFrontend.Add(same.Key, new Destination(tables, selection.Frontend.IsSticky));
            if (tables.Length > 1)
            {
                _needed.UnionWith(tables.SelectMany(it => it.Routes[^1].Splits).SelectMany(it => it.Clusters).Select(it => it.Query));
            }
        }
    }
}
