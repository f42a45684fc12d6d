using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Security;

/// <summary>The authenticated peer of an inbound connection.</summary>
/// <param name="ClientCertHeader">The value of <c>x-forwarded-client-cert</c>.</param>
/// <param name="IsOwnProxy">It negotiated <see cref="MeshTls.OwnProtocol"/>.</param>
internal sealed record Caller(string Service, string ClientCertHeader, bool IsOwnProxy, TrafficMetrics Metrics);
