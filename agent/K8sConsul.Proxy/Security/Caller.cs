using System.Net.Security;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Security;

/// <summary>The authenticated peer of an inbound connection.</summary>
/// <param name="ClientCertHeader">The value of <c>x-forwarded-client-cert</c>.</param>
/// <param name="Protocol">What it negotiated by ALPN.</param>
internal sealed record Caller(string Service, byte[] ClientCertHeader, SslApplicationProtocol Protocol, TrafficMetrics Metrics)
{
    /// <summary>The peered cluster that it belongs to; null for this cluster.</summary>
    public TrustedPeer? Peer { get; init; }

    public CallCounter? Calls { get; init; }

    /// <summary>For logs and metrics.</summary>
    public string Name => NameOf(Service, Peer?.Name);

    /// <summary>The port of the application that it asked for; null for the port of the service.</summary>
    public int? TargetPort { get; init; }

    public bool UsesTunnel => MeshTls.IsTunnel(Protocol);

    public bool TakesExtensions => Protocol == MeshTls.ExtendedProtocol;

    public bool IsOwnProxy => UsesTunnel || TakesExtensions || Protocol == MeshTls.OwnProtocol;

    /// <summary>The spelling of <c>consul intention</c>, so that a peer's service is not taken for the local one of that name.</summary>
    public static string NameOf(string service, string? peer) => string.IsNullOrEmpty(peer) ? service : $"peer:{peer}/{service}";

    /// <summary>What decides its calls under a configuration, which may be newer than its handshake.</summary>
    public SourceRules RulesAt(PublicListenerConfig listener)
    {
        if (Peer is null)
        {
            return listener.Intentions.For(Service);
        }

        bool isStillImporter = listener.Importers.Named(Peer.Name)?.TrustDomain == Peer.TrustDomain;
        return isStillImporter ? listener.Intentions.For(Service, Peer.Name) : SourceRules.NotExported;
    }
}
