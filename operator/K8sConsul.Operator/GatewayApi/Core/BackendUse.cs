using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>What a gateway sends to a backend. Each use of a port has a backend of its own, because their protocols differ.</summary>
/// <param name="Suffix">Of the backend's name.</param>
/// <param name="IsOpaque">The gateway relays the client's bytes, which may be TLS already, so a BackendTLSPolicy does not apply.</param>
internal sealed record BackendUse(string RouteKind, string Suffix, bool IsOpaque)
{
    public static readonly BackendUse Http = new(KubeRoute.HttpKind, "", IsOpaque: false);

    private static readonly BackendUse _grpc = new(KubeRoute.GrpcKind, "/grpc", IsOpaque: false);
    private static readonly BackendUse _terminated = new(KubeRoute.TlsKind, "/terminated", IsOpaque: false);
    private static readonly BackendUse _passthrough = new(KubeRoute.TlsKind, "/passthrough", IsOpaque: true);
    private static readonly BackendUse _tcp = new(KubeRoute.TcpKind, "/tcp", IsOpaque: true);

    public bool IsGrpc => RouteKind == KubeRoute.GrpcKind;

    public bool IsHttp => RouteKind is KubeRoute.HttpKind or KubeRoute.GrpcKind;

    /// <param name="listener">Null if the route attaches to none.</param>
    public static BackendUse Of(KubeRoute route, ListenerPlan? listener) => route.Kind switch
    {
        KubeRoute.GrpcKind => _grpc,
        KubeRoute.TlsKind => listener?.Tls is null ? _passthrough : _terminated,
        KubeRoute.TcpKind => _tcp,
        _ => Http,
    };
}
