using System.Net;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;
using K8sConsul.Posix;
using K8sConsul.Proxy.Redirection;

namespace K8sConsul.Cli.Commands.Proxy;

internal sealed class RedirectTrafficCommand : ClientCommand
{
    private readonly RedirectFlags _rules;
    private readonly Flag<string> _proxyId;
    private readonly Flag<string> _netns;
    private readonly Flag<string> _dnsIp;
    private readonly Flag<long> _dnsPort;

    public RedirectTrafficCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        _rules = new RedirectFlags(Flags);
        _proxyId = Flags.String("proxy-id", "The ID of a registered sidecar, from which the ports are taken.");
        _netns = Flags.String("netns", "The path of the network namespace to change. Needs the capability SYS_ADMIN.");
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
            : _rules.Uid.Value.Length == 0 ? "-proxy-uid is required"
            : !_proxyId.IsSet && !_rules.Inbound.IsSet ? "either -proxy-id or -proxy-inbound-port are required"
            : _proxyId.IsSet && (_rules.Inbound.IsSet || _rules.Outbound.IsSet) ? "-proxy-id cannot be combined with the proxy's ports"
            : null;
        if (mistake is not null)
        {
            return Fail("==> " + mistake);
        }

        if (!HostSystem.UsesLinuxCalls)
        {
            return Fail("==> A transparent proxy needs the iptables of Linux. On this system, give the proxy explicit upstreams.");
        }

        try
        {
            ApplyAsync().GetAwaiter().GetResult();
        }
        catch (Exception failure) when (failure is FormatException or ConsulException or IOException)
        {
            return FailWithLines($"==> Error setting up traffic redirection rules: {failure.Message}");
        }

        Terminal.Print("    Successfully applied traffic redirection rules");
        return ExitCode.Success;
    }

    private async Task ApplyAsync()
    {
        IPAddress? dns = _dnsIp.Value.Length > 0 ? IPAddress.Parse(_dnsIp.Value) : _dnsPort.Value != 0 ? IPAddress.Loopback : null;
        RedirectRules rules = _rules.ToRules() with { DnsServer = dns is null ? null : new IPEndPoint(dns, RedirectFlags.Port(_dnsPort)) };
        if (_proxyId.IsSet)
        {
            using ConsulClient client = ConsulClient.TryCreate(Http.ToOptions(Terminal), out string error)
                ?? throw new ConsulException(error);
            rules = await RegisteredPorts.ApplyAsync(rules, client, _proxyId.Value, CancellationToken.None);
        }

        using NetworkNamespace? netns = _netns.Value.Length > 0 ? new NetworkNamespace(_netns.Value) : null;
        await new Iptables(netns, Terminal).ApplyAsync(rules);
    }
}
