using System.Net;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;
using K8sConsul.Posix;
using K8sConsul.Proxy.Redirection;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Cli.Commands.Proxy;

internal sealed class RedirectTrafficCommand : ClientCommand
{
    private readonly Flag<string> _uid;
    private readonly Flag<string> _proxyId;
    private readonly Flag<long> _inbound;
    private readonly Flag<long> _outbound;
    private readonly ListFlag<string> _inboundPorts;
    private readonly ListFlag<string> _outboundPorts;
    private readonly ListFlag<string> _cidrs;
    private readonly ListFlag<string> _uids;
    private readonly Flag<string> _netns;
    private readonly Flag<string> _dnsIp;
    private readonly Flag<long> _dnsPort;

    public RedirectTrafficCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        _uid = Flags.String("proxy-uid", "The user ID of the proxy, whose own traffic is not redirected. Required.");
        _proxyId = Flags.String("proxy-id", "The ID of a registered sidecar, from which the ports are taken.");
        _inbound = Flags.Int("proxy-inbound-port", "The port of the proxy's public listener.");
        _outbound = Flags.Int("proxy-outbound-port", "The port of the proxy's outbound listener.", RedirectRules.DefaultOutboundPort);
        _inboundPorts = Flags.Strings("exclude-inbound-port", "An inbound port, or FIRST:LAST, that is not redirected. Repeatable.");
        _outboundPorts = Flags.Strings("exclude-outbound-port", "An outbound port, or FIRST:LAST, that is not redirected. Repeatable.");
        _cidrs = Flags.Strings("exclude-outbound-cidr", "A destination address or block that is not redirected. Repeatable.");
        _uids = Flags.Strings("exclude-uid", "Another user ID whose traffic is not redirected. Repeatable.");
        _netns = Flags.String("netns", "The path of the network namespace to change. Needs nsenter.");
        _dnsIp = Flags.String("consul-dns-ip", "Send DNS queries to this address.");
        _dnsPort = Flags.Int("consul-dns-port", "Send the DNS queries for -consul-dns-ip, or for 127.0.0.1, to this port.");
    }

    protected override string UsageText => """
        Usage: consul connect redirect-traffic [options]

          Redirects the TCP traffic of a network namespace, over IPv4 and IPv6, through
          a transparent proxy. Needs iptables and the capability NET_ADMIN.

              $ consul connect redirect-traffic -proxy-uid 123 -proxy-id web-proxy

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        string? mistake = arguments.Count > 0 ? "Should have no non-flag arguments."
            : _uid.Value.Length == 0 ? "-proxy-uid is required"
            : !_proxyId.IsSet && !_inbound.IsSet ? "either -proxy-id or -proxy-inbound-port are required"
            : _proxyId.IsSet && (_inbound.IsSet || _outbound.IsSet) ? "-proxy-id cannot be combined with the proxy's ports"
            : null;
        if (mistake is not null)
        {
            return Fail("==> " + mistake);
        }

        try
        {
            ApplyAsync().GetAwaiter().GetResult();
        }
        catch (Exception failure) when (failure is FormatException or ConsulException or IOException or SpawnException)
        {
            return FailWithLines($"==> Error setting up traffic redirection rules: {failure.Message}");
        }

        Terminal.Print("    Successfully applied traffic redirection rules");
        return ExitCode.Success;
    }

    private static int Port(Flag<long> flag) => flag.Value == 0 ? 0 : EndPoints.Port($"{flag.Value}");

    private async Task ApplyAsync()
    {
        IPAddress? dns = _dnsIp.Value.Length > 0 ? IPAddress.Parse(_dnsIp.Value) : _dnsPort.Value != 0 ? IPAddress.Loopback : null;
        var rules = new RedirectRules(_uid.Value, Port(_inbound), Port(_outbound))
        {
            ExcludedInboundPorts = _inboundPorts.Values,
            ExcludedOutboundPorts = _outboundPorts.Values,
            ExcludedOutboundCidrs = _cidrs.Values,
            ExcludedUids = _uids.Values,
            DnsServer = dns is null ? null : new IPEndPoint(dns, Port(_dnsPort)),
        };
        if (_proxyId.IsSet)
        {
            using ConsulClient client = ConsulClient.TryCreate(Http.ToOptions(Terminal), out string error)
                ?? throw new ConsulException(error);
            rules = await RegisteredPorts.ApplyAsync(rules, client, _proxyId.Value, CancellationToken.None);
        }

        await new Iptables(_netns.Value, Terminal).ApplyAsync(rules);
    }
}
