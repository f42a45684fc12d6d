using System.Globalization;
using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Gateways.Api;

namespace K8sConsul.Proxy.Admin;

/// <summary>What a gateway's report says about it, for the web UI.</summary>
internal static class GatewayFacts
{
    /// <summary>The listeners and their certificates; none for a sidecar.</summary>
    /// <param name="errors">Why addresses cannot be bound.</param>
    public static PartFact[] Of(ProxyConfig config, IReadOnlyDictionary<EndPoint, string> errors, CertificateStore store)
    {
        if (config.Kind == ServiceKinds.Sidecar)
        {
            return [];
        }

        IEnumerable<PartFact> listeners =
            from port in config.Listeners
            where port.IsInbound
            from listener in ListenersAt(port)
            select Fact(PartFact.Listener, listener.Name, $"{listener.Protocol} {port.Address}", errors.GetValueOrDefault(port.Address));
        IEnumerable<PartFact> certificates =
            from certificate in GatewayReport.Certificates(config.Listeners.OfType<ApiListenerConfig>(), store)
            select Fact(PartFact.Certificate, certificate.Name, TextOf(certificate.Expires), certificate.Problem);

        // Those with an error come first, so that the limit does not hide them.
        return [.. listeners.Concat(certificates).OrderBy(static fact => fact.Error.Length == 0).Take(ReportLimits.FactsMax)];
    }

    private static PartFact Fact(string kind, string name, string value, string? error) => new(
        kind,
        ReportLimits.Cut(name, ReportLimits.NameLengthMax),
        value,
        ReportLimits.CutError(error ?? string.Empty));

    private static string TextOf(DateTimeOffset expires) =>
        expires == default ? string.Empty : expires.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>Only the listeners of an API gateway have names. Mesh and terminating gateways take nothing but TLS.</summary>
    private static IEnumerable<(string Name, string Protocol)> ListenersAt(ListenerConfig port) => port switch
    {
        ApiListenerConfig api => api.Listeners.Values.Select(static it => (it.Name, ProtocolOf(it))),
        IngressListenerConfig ingress => [(string.Empty, ProtocolOf(ingress.Protocol != Protocol.Tcp, ingress.Tls is not null))],
        _ => [(string.Empty, "tls")],
    };

    private static string ProtocolOf(VirtualListener listener) =>
        ProtocolOf(listener.Protocol == GatewayListener.Http, listener.Tls is not null || listener.Protocol == GatewayListener.Sni);

    private static string ProtocolOf(bool isHttp, bool usesTls) => (isHttp, usesTls) switch
    {
        (true, true) => "https",
        (true, false) => "http",
        (false, true) => "tls",
        (false, false) => "tcp",
    };
}
