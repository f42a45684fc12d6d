using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Gateways.Terminating;

/// <summary>The addresses of destinations, which a transparent proxy sends to terminating gateways. Immutable.</summary>
/// <remarks>
/// A service's own token can give it a <c>Destination</c> with any address. So the calls go only to the gateways that link the service,
/// which dial that address, and never to a sidecar of the service or along its discovery chain.
/// </remarks>
internal sealed class EgressTable
{
    /// <summary>By the IP address as text, or the host name in upper case; and by the port.</summary>
    private readonly Dictionary<(string Host, int Port), RouteTable> _upstreams = [];
    private readonly ILookup<int, RouteTable> _namedByPort;

    public EgressTable(ProxyFeed feed, RouteCompiler routes, ICollection<string> warnings)
    {
        foreach (FeedUpstream upstream in feed.Upstreams)
        {
            if (upstream is { Destination: { } destination, Chain: not null })
            {
                Add(upstream, destination, feed, routes, warnings);
            }
        }

        _namedByPort = _upstreams
            .Where(static pair => !IPAddress.IsValid(pair.Key.Host))
            .ToLookup(static pair => pair.Key.Port, static pair => pair.Value);
    }

    public IEnumerable<RouteTable> Upstreams => _upstreams.Values;

    /// <summary>Their instances decide where a connection goes, so they cannot wait for their first use.</summary>
    public IEnumerable<InstanceQuery> Queries => Upstreams.Select(static upstream => SplitOf(upstream).Clusters[0].Query);

    public IEnumerable<string> Descriptions =>
        _upstreams.Select(static pair => $"{pair.Key.Host.ToLowerInvariant()} port {pair.Key.Port} => {pair.Value.Name}");

    public static Split SplitOf(RouteTable upstream) => upstream.Routes[0].Splits[0];

    public RouteTable? Find(IPEndPoint dialed) =>
        _upstreams.Count == 0 ? null : _upstreams.GetValueOrDefault((KeyOf(dialed.Address.ToString()), dialed.Port));

    /// <param name="host">As the application sent it, without a port. An IP address in its place is not believed.</param>
    public RouteTable? Find(string host, int port) => IPAddress.IsValid(host) ? null : _upstreams.GetValueOrDefault((KeyOf(host), port));

    /// <summary>The destinations on a port that have a host name.</summary>
    public IEnumerable<RouteTable> NamedAt(int port) => _namedByPort[port];

    private static string KeyOf(string address) =>
        (IPAddress.TryParse(address, out IPAddress? ip) ? ip.ToString() : address.TrimEnd('.')).ToUpperInvariant();

    private void Add(
        FeedUpstream upstream, DestinationConfig destination, ProxyFeed feed, RouteCompiler routes, ICollection<string> warnings)
    {
        string name = upstream.Upstream.DestinationName;
        ClusterConfig direct = routes.CompileDirect(upstream);
        InstanceQuery gateways = direct.Query with { Filter = InstanceFilters.LinkingGateways };
        foreach ((string address, string serverName) in DestinationNames.Of(name, destination, feed.Datacenter, feed.TrustDomain))
        {
            ClusterConfig cluster = direct with { Query = gateways, Sni = serverName };
            var table = new RouteTable(name, cluster.Protocol, [new Route(new HttpMatcher(null), [new Split(100, [cluster])])]);
            (string, int) key = (KeyOf(address), destination.Port);
            if (_upstreams.TryAdd(key, table))
            {
                routes.Clusters.Add(cluster);
            }
            else if (_upstreams[key].Name != name)
            {
                warnings.Add($"destination {name}: port {destination.Port} of {address} belongs to {_upstreams[key].Name}");
            }
        }
    }
}
