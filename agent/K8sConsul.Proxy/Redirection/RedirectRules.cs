using System.Globalization;
using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Redirection;

/// <summary>The NAT rules of a transparent proxy, as input for <c>iptables-restore --noflush</c>.</summary>
public sealed record RedirectRules(string ProxyUid, int InboundPort, int OutboundPort)
{
    public const int DefaultOutboundPort = TransparentListenerConfig.DefaultPort;

    private const string Output = "CONSUL_PROXY_OUTPUT";
    private const string Redirect = "CONSUL_PROXY_REDIRECT";
    private const string Inbound = "CONSUL_PROXY_INBOUND";
    private const string InRedirect = "CONSUL_PROXY_IN_REDIRECT";
    private const string Dns = "CONSUL_DNS_REDIRECT";

    /// <summary>Ports, or ranges such as <c>8000:8100</c>.</summary>
    public IReadOnlyList<string> ExcludedInboundPorts { get; init; } = [];

    /// <inheritdoc cref="ExcludedInboundPorts"/>
    public IReadOnlyList<string> ExcludedOutboundPorts { get; init; } = [];

    public IReadOnlyList<string> ExcludedOutboundCidrs { get; init; } = [];

    public IReadOnlyList<string> ExcludedUids { get; init; } = [];

    /// <summary>With port 0, all DNS queries go to this address. With a port, the queries to this address go to that port.</summary>
    public IPEndPoint? DnsServer { get; init; }

    /// <summary>
    /// A loopback address at which the proxy's user reaches the ports of 127.0.0.1. With it, a process without privileges can test
    /// whether the rules are in place.
    /// </summary>
    public IPAddress? Marker { get; init; }

    /// <param name="current">The output of <c>iptables-save</c>. Jumps that it has are not added again; our chains are replaced.</param>
    /// <exception cref="FormatException">A value is invalid. No text reaches the rules unparsed.</exception>
    public string Render(AddressFamily family, string current)
    {
        string[] jumps =
        [
            $"-A OUTPUT -p udp -m udp --dport 53 -j {Dns}",
            $"-A OUTPUT -p tcp -m tcp --dport 53 -j {Dns}",
            $"-A OUTPUT -p tcp -j {Output}",
            $"-A PREROUTING -p tcp -j {Inbound}",
        ];
        IEnumerable<IPNetwork> networks = ExcludedOutboundCidrs.Append("127.0.0.0/8").Append("::1").Select(Network);
        string[] lines =
        [
            "*nat",
            .. new[] { Output, Redirect, Inbound, InRedirect, Dns }.Select(chain => $":{chain} - [0:0]"),
            .. DnsServer?.AddressFamily == family ? new[] { DnsRule("udp", DnsServer), DnsRule("tcp", DnsServer) } : [],
            $"-A {Redirect} -p tcp -j REDIRECT --to-ports {Ports($"{OutboundPort}")}",
            $"-A {InRedirect} -p tcp -j REDIRECT --to-ports {Ports($"{InboundPort}")}",
            .. Marker?.AddressFamily == family ? new[] { MarkerRule(Marker) } : [],
            .. ExcludedUids.Prepend(ProxyUid).Select(uid => $"-A {Output} -m owner --uid-owner {Uid(uid)} -j RETURN"),
            .. networks.Where(network => network.BaseAddress.AddressFamily == family).Select(cidr => $"-A {Output} -d {cidr} -j RETURN"),
            .. ExcludedOutboundPorts.Select(ports => $"-A {Output} -p tcp --dport {Ports(ports)} -j RETURN"),
            $"-A {Output} -j {Redirect}",
            .. ExcludedInboundPorts.Select(ports => $"-A {Inbound} -p tcp --dport {Ports(ports)} -j RETURN"),
            $"-A {Inbound} -j {InRedirect}",
            .. jumps.Except(current.Split('\n'), StringComparer.Ordinal),
            "COMMIT\n",
        ];
        return string.Join('\n', lines);
    }

    private string MarkerRule(IPAddress marker) => $"-A {Output} -p tcp -d {marker} -m owner --uid-owner {Uid(ProxyUid)} -j REDIRECT";

    private static string DnsRule(string protocol, IPEndPoint server) => server.Port == 0
        ? $"-A {Dns} -p {protocol} -j DNAT --to-destination {server.Address}"
        : $"-A {Dns} -p {protocol} -d {server.Address} -j DNAT --to-destination {server}";

    private static string Ports(string text) => string.Join(':', text.Split(':', 2).Select(EndPoints.Port));

    private static uint Uid(string text) => uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out uint uid)
        ? uid
        : throw new FormatException($"\"{text}\" is not a numeric user ID");

    private static IPNetwork Network(string text) =>
        IPNetwork.TryParse(text, out IPNetwork network) ? network
        : IPAddress.TryParse(text, out IPAddress? address) ? new IPNetwork(address, address.GetAddressBytes().Length * 8)
        : throw new FormatException($"\"{text}\" is not an IP address or CIDR block");
}
