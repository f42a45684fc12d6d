using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Http;
using K8sConsul.Agent.Proxies;

namespace K8sConsul.Agent.Lifecycle.Settings;

/// <summary>What the configuration means for the HTTP, HTTPS and gRPC ports.</summary>
internal static class HttpSettings
{
    /// <summary>Nomad connects all proxies of a host from one address, and each needs about four connections.</summary>
    private const int GrpcConnectionsMin = 2048;

    /// <summary>Without the default token and the configured headers, with which CORS could open the private keys to a browser.</summary>
    public static HttpApiOptions OfGrpcPorts(RuntimeConfig config) => Of(config, defaultToken: string.Empty) with
    {
        ConnectionsPerClientMax = config.Limits.HttpConnectionsPerClientMax is > 0 and int limit ? Math.Max(limit, GrpcConnectionsMin) : 0,
        ProxyConnectionsMax = 0,
        ResponseHeaders = [],
        Page = null,
        RootText = GrpcPortRoutes.Purpose,
    };

    /// <summary>Without the default token, the configured headers and the web UI. A peer is no client of this agent.</summary>
    public static HttpApiOptions OfPeeringPort(RuntimeConfig config) => Of(config, defaultToken: string.Empty) with
    {
        ProxyConnectionsMax = 0,
        ResponseHeaders = [],
        Page = null,
        RootText = "This port serves only peered clusters.",
    };

    /// <param name="defaultToken">Of requests that bring none.</param>
    public static HttpApiOptions Of(RuntimeConfig config, string defaultToken) => new()
    {
        AlwaysPretty = config.DevMode,
        BlockEndpoints = config.Http.BlockEndpoints,
        ResponseHeaders = [.. config.Http.ResponseHeaders],
        AllowWriteFrom = config.Http.AllowWriteFrom ?? [],
        AllowUnprintable = config.Http.DisableUnprintableCharFilter,
        ConnectionsPerClientMax = config.Limits.HttpConnectionsPerClientMax,
        ProxyConnectionsMax = config.Limits.HttpProxyConnectionsMax,
        DefaultToken = defaultToken,
        DefaultAclPolicy = config.Acl.Enabled && !config.Acl.AllowsByDefault ? "deny" : "allow",
        Timeouts = config.Http.Timeouts,
        DiscoveryMaxStale = config.Queries.DiscoveryMaxStale,
        TranslatesAddresses = config.Addresses.TranslateWan,
        Page = config.Ui.IsServed ? new WebPage(config.Ui.ContentPath, config.Ui.Directory, [.. config.Http.ResponseHeaders]) : null,
        HandshakeTimeout = config.Limits.HttpsHandshakeTimeout,
        HeaderBytesMax = config.Http.HeaderBytesMax > 0 ? config.Http.HeaderBytesMax : HttpApiOptions.HeaderBytesUsual,
        UnixSockets = SocketAccess(config),
    };

    public static UnixSocketAccess SocketAccess(RuntimeConfig config) =>
        new(config.Http.UnixSocketUser, config.Http.UnixSocketGroup, config.Http.UnixSocketMode);

    /// <summary>The paths of the Unix sockets without which the agent does not start. Those of the gRPC ports only stay closed.</summary>
    public static IReadOnlyList<string> SocketPaths(RuntimeConfig config) =>
        [.. config.Addresses.Http.Concat(config.Addresses.Https).Where(static at => at.IsUnixSocket).Select(static at => at.SocketPath)];
}
