using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Configuration;

internal enum Protocol
{
    Tcp,
    Http,

    /// <summary>Also gRPC.</summary>
    Http2,
}

/// <summary>All that one service's proxy does, except for certificates and instances, which change on their own. Immutable.</summary>
internal sealed record ProxyConfig(string Service)
{
    /// <summary>One of <see cref="ServiceKinds"/>.</summary>
    public string Kind { get; init; } = ServiceKinds.Sidecar;

    /// <summary>The ID of the registration; empty if there is none.</summary>
    public string ProxyId { get; init; } = string.Empty;

    public IReadOnlyList<ListenerConfig> Listeners { get; init; } = [];

    public ClusterTable Clusters { get; init; } = ClusterTable.Empty;

    public RequestNormalization? Normalization { get; init; }

    /// <summary>Valid, and each name once.</summary>
    public IReadOnlyList<JwtProvider> JwtProviders { get; init; } = [];

    public required TlsPolicy OutgoingTls { get; init; }

    public AccessLogConfig? AccessLog { get; init; }

    public StatsTags StatsTags { get; init; } = StatsTags.None;

    /// <summary>Settings that have no effect. Each <see cref="RouteGroup"/> has its own.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>With those of the groups.</summary>
    public IEnumerable<string> AllWarnings =>
        Warnings.Union(Clusters.Groups.Warnings.Order(StringComparer.Ordinal), StringComparer.Ordinal);

    /// <summary>Why a listener is missing or refuses all its callers; null if none does.</summary>
    public string? Defect { get; init; }

    /// <summary>Those of <see cref="AllWarnings"/> that are new.</summary>
    public IEnumerable<string> WarningsSince(ProxyConfig? earlier)
    {
        RouteIndex groups = earlier?.Clusters.Groups ?? RouteIndex.Empty;
        return Warnings.Concat(Clusters.Groups.WarningsSince(groups))
            .Except(earlier?.Warnings ?? [], StringComparer.Ordinal)
            .Where(warning => !groups.HasWarning(warning));
    }
}

internal abstract record ListenerConfig(EndPoint Address)
{
    /// <summary>Takes other hosts' traffic, so it closes first in a shutdown.</summary>
    public virtual bool IsInbound => false;
}

/// <param name="Address">Null if the service has no port.</param>
internal sealed record ApplicationConfig(EndPoint? Address, TimeSpan ConnectTimeout, bool UsesTls = false)
{
    /// <summary>Tried if nothing listens on <see cref="Address"/>.</summary>
    public EndPoint? Fallback { get; init; }
}

internal sealed record PublicListenerConfig(EndPoint Address, Protocol Protocol, ApplicationConfig Application, IntentionSet Intentions)
    : ListenerConfig(Address)
{
    public override bool IsInbound => true;

    public required TlsPolicy Tls { get; init; }

    /// <summary>The peers that the service is exported to. Callers of other peers fail in the handshake.</summary>
    public PeerSet Importers { get; init; } = PeerSet.None;

    public required TimeSpan HandshakeTimeout { get; init; }

    public required RequestTimeouts Timeouts { get; init; }

    /// <summary>The ports that Kubernetes Services target. A caller may ask for one of them in place of the application's own.</summary>
    public IReadOnlyDictionary<int, ApplicationConfig> TargetPorts { get; init; } = new Dictionary<int, ApplicationConfig>();

    public int? ConnectionsMax { get; init; }

    public int? HeaderKilobytesMax { get; init; }

    public InboundRateLimits? RateLimits { get; init; }

    /// <inheritdoc cref="ProxySettings.ExactGuards"/>
    public bool ExactGuards { get; init; }

    /// <summary>Connections that were redirected from this port pass without TLS and intentions.</summary>
    public int? PermissivePort { get; init; }

    public bool ForwardsClientCert { get; init; }
}

internal sealed record ExposeListenerConfig(EndPoint Address, string Path, Protocol Protocol, ApplicationConfig Application)
    : ListenerConfig(Address);

internal sealed record UpstreamListenerConfig(EndPoint Address, RouteTable Upstream, UnixFileMode? Mode) : ListenerConfig(Address);

internal sealed record TransparentListenerConfig(EndPoint Address, DestinationTable Destinations, bool MeshOnly) : ListenerConfig(Address)
{
    public const int DefaultPort = 15001;
}

/// <param name="Tls">Null for plaintext.</param>
/// <param name="Hosts">The most specific first.</param>
internal sealed record IngressListenerConfig(EndPoint Address, Protocol Protocol, TlsPolicy? Tls, EdgeSettings Edge, VirtualHost[] Hosts)
    : ListenerConfig(Address)
{
    public override bool IsInbound => true;
}

internal sealed record MetricsListenerConfig(EndPoint Address) : ListenerConfig(Address);

/// <param name="Pattern">A host, optionally with a port, that may begin or end with <c>*</c>.</param>
internal sealed record VirtualHost(string Pattern, RouteTable Upstream)
{
    /// <summary>Exact names, then suffixes, then prefixes, then <c>*</c>.</summary>
    public int Rank => Pattern switch { "*" => 3, [.., '*'] => 2, ['*', ..] => 1, _ => 0 };

    public bool Matches(ReadOnlySpan<char> host) => Pattern switch
    {
        ['*', ..] => host.EndsWith(Pattern.AsSpan(1), StringComparison.OrdinalIgnoreCase),
        [.., '*'] => host.StartsWith(Pattern.AsSpan()[..^1], StringComparison.OrdinalIgnoreCase),
        _ => host.Equals(Pattern, StringComparison.OrdinalIgnoreCase),
    };
}
