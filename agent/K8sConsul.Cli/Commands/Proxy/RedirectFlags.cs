using K8sConsul.Cli.GoFlags;
using K8sConsul.Proxy.Redirection;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>The flags that say which traffic goes to a transparent proxy.</summary>
internal sealed class RedirectFlags
{
    private readonly ListFlag<string> _inboundPorts;
    private readonly ListFlag<string> _outboundPorts;
    private readonly ListFlag<string> _cidrs;
    private readonly ListFlag<string> _uids;

    public RedirectFlags(FlagSet flags)
    {
        Uid = flags.String("proxy-uid", "The user ID of the proxy, whose own traffic is not redirected. Required.");
        Inbound = flags.Int("proxy-inbound-port", "The port of the proxy's public listener.");
        Outbound = flags.Int("proxy-outbound-port", "The port of the proxy's outbound listener.", RedirectRules.DefaultOutboundPort);
        _inboundPorts = flags.Strings("exclude-inbound-port", "An inbound port, or FIRST:LAST, that is not redirected. Repeatable.");
        _outboundPorts = flags.Strings("exclude-outbound-port", "An outbound port, or FIRST:LAST, that is not redirected. Repeatable.");
        _cidrs = flags.Strings("exclude-outbound-cidr", "A destination address or block that is not redirected. Repeatable.");
        _uids = flags.Strings("exclude-uid", "Another user ID whose traffic is not redirected. Repeatable.");
    }

    public Flag<string> Uid { get; }

    public Flag<long> Inbound { get; }

    public Flag<long> Outbound { get; }

    /// <exception cref="FormatException">It is neither 0 nor a port.</exception>
    public static int Port(Flag<long> flag) => flag.Value == 0 ? 0 : EndPoints.Port($"{flag.Value}");

    public RedirectRules ToRules() => new(Uid.Value, Port(Inbound), Port(Outbound))
    {
        ExcludedInboundPorts = _inboundPorts.Values,
        ExcludedOutboundPorts = _outboundPorts.Values,
        ExcludedOutboundCidrs = _cidrs.Values,
        ExcludedUids = _uids.Values,
    };
}
