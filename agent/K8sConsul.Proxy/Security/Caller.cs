using System.Net.Security;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Security;

/// <summary>The authenticated peer of an inbound connection.</summary>
/// <param name="ClientCertHeader">The value of <c>x-forwarded-client-cert</c>.</param>
/// <param name="Protocol">What it negotiated by ALPN.</param>
internal sealed record Caller(string Service, byte[] ClientCertHeader, SslApplicationProtocol Protocol, TrafficMetrics Metrics)
{
    public bool UsesTunnel => Protocol == MeshTls.TunnelProtocol;

    public bool TakesExtensions => Protocol == MeshTls.ExtendedProtocol;

    public bool IsOwnProxy => UsesTunnel || TakesExtensions || Protocol == MeshTls.OwnProtocol;
}
