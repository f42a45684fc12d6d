using System.Net;
using K8sConsul.Go;

namespace K8sConsul.Proxy.Configuration;

/// <summary>The addresses of destinations, which a transparent proxy sends to terminating gateways. Immutable.</summary>
/// <remarks>
/// A service's own token can give it a <c>Destination</c> with any address. So the calls go only to the gateways that link the service,
/// which dial that address, and never to a sidecar of the service or along its discovery chain.
/// </remarks>
internal sealed class EgressTable
{
    /// <summary>By <see cref="KeyOf"/>.</summary>
    /// <remarks>Every claim is kept, so that a destination which no gateway links cannot take an address from one that is linked.</remarks>
    private readonly Dictionary<(string Host, int Port), List<RouteTable>> _upstreams;
    private readonly ILookup<int, RouteTable> _namedByPort;

    public EgressTable(Dictionary<(string Host, int Port), List<RouteTable>> upstreams)
    {
        _upstreams = upstreams;
        _namedByPort = _upstreams
            .Where(static pair => !IPAddress.IsValid(pair.Key.Host))
            .SelectMany(static pair => pair.Value, static (pair, upstream) => (pair.Key.Port, Upstream: upstream))
            .ToLookup(static claim => claim.Port, static claim => claim.Upstream);
    }

    public IEnumerable<RouteTable> Upstreams => _upstreams.Values.SelectMany(static claims => claims);

    /// <summary>Their instances decide where a connection goes, so they cannot wait for their first use.</summary>
    public IEnumerable<InstanceQuery> Queries => Upstreams.Select(static upstream => SplitOf(upstream).Clusters[0].Query);

    public IEnumerable<string> Descriptions => _upstreams.Select(static pair =>
        $"{pair.Key.Host.ToLowerInvariant()} port {pair.Key.Port} => {string.Join(" or ", pair.Value.Select(static it => it.Name))}");

    /// <summary>The IP address as text, or the host name in upper case; and the port.</summary>
    public static (string Host, int Port) KeyOf(string address, int port) =>
        ((GoIp.TryParseHost(address, out IPAddress? ip) ? ip.ToString() : address.TrimEnd('.')).ToUpperInvariant(), port);

    public static Split SplitOf(RouteTable upstream) => upstream.Routes[0].Splits[0];

    public IReadOnlyList<RouteTable> Find(IPEndPoint dialed) => _upstreams.Count == 0 ? [] : Claims(dialed.Address.ToString(), dialed.Port);

    /// <param name="host">As the application sent it, without a port. An IP address in its place is not believed.</param>
    public IReadOnlyList<RouteTable> Find(string host, int port) => GoIp.TryParseHost(host, out _) ? [] : Claims(host, port);

    /// <summary>The destinations on a port that have a host name.</summary>
    public IEnumerable<RouteTable> NamedAt(int port) => _namedByPort[port];

    private List<RouteTable> Claims(string address, int port) => _upstreams.GetValueOrDefault(KeyOf(address, port)) ?? [];
}
