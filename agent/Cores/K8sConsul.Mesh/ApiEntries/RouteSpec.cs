namespace K8sConsul.Mesh.ApiEntries;

/// <summary>The fields of a <c>tcp-route</c> entry.</summary>
[MeshRecord]
public sealed partial record TcpRouteSpec
{
    [MeshField(Always = true)]
    public IReadOnlyList<EntryReference> Parents { get; init; } = [];

    [MeshField(Always = true)]
    public IReadOnlyList<TcpRouteService> Services { get; init; } = [];

    /// <inheritdoc cref="GatewayRule.AllowedAddresses"/>
    [Since(FormatVersion.Release22)]
    public IReadOnlyList<string>? AllowedAddresses { get; init; }
}

[MeshRecord]
public sealed partial record TcpRouteService
{
    [MeshField(Always = true)]
    public string Name { get; init; } = string.Empty;
}

/// <summary>The fields of an <c>http-route</c> entry.</summary>
[MeshRecord]
public sealed partial record HttpRouteSpec
{
    [MeshField(Always = true)]
    public IReadOnlyList<EntryReference> Parents { get; init; } = [];

    [MeshField(Always = true)]
    public IReadOnlyList<HttpRouteRule> Rules { get; init; } = [];

    [MeshField(Always = true)]
    public IReadOnlyList<string> Hostnames { get; init; } = [];

    /// <summary>Every release accepts a JWT block without providers and ignores it, so it needs no format version.</summary>
    internal HttpRouteSpec WithoutEmptyJwt() => this with
    {
        Rules =
        [
            .. Rules.Select(static rule => rule with
            {
                Filters = rule.Filters.WithoutEmptyJwt(),
                Services = [.. rule.Services.Select(static service => service with { Filters = service.Filters.WithoutEmptyJwt() })],
            }),
        ],
    };
}

[MeshRecord]
public sealed partial record HttpRouteRule
{
    public RouteFilters Filters { get; init; } = new();

    public RouteResponseFilters ResponseFilters { get; init; } = new();

    /// <summary>Alternatives. Without any, the rule matches every request.</summary>
    [MeshField(Always = true)]
    public IReadOnlyList<RouteMatch> Matches { get; init; } = [];

    [MeshField(Always = true)]
    public IReadOnlyList<HttpRouteService> Services { get; init; } = [];
}

[MeshRecord]
public sealed partial record HttpRouteService
{
    [MeshField(Always = true)]
    public string Name { get; init; } = string.Empty;

    /// <summary>Zero counts as one.</summary>
    [MeshField(Always = true)]
    public int Weight { get; init; }

    public RouteFilters Filters { get; init; } = new();

    public RouteResponseFilters ResponseFilters { get; init; } = new();
}

[MeshRecord]
public sealed partial record RouteMatch
{
    public IReadOnlyList<NamedValueMatch> Headers { get; init; } = [];

    public string Method { get; init; } = string.Empty;

    public ValueMatch Path { get; init; } = new();

    public IReadOnlyList<NamedValueMatch> Query { get; init; } = [];
}

[MeshRecord]
public sealed partial record ValueMatch
{
    public const string Exact = "exact";
    public const string Prefix = "prefix";
    public const string Suffix = "suffix";
    public const string Present = "present";
    public const string Regex = "regex";

    public string Match { get; init; } = string.Empty;

    public string Value { get; init; } = string.Empty;
}

[MeshRecord]
public sealed partial record NamedValueMatch
{
    /// <summary>A constant of <see cref="ValueMatch"/>.</summary>
    public string Match { get; init; } = string.Empty;

    public string Name { get; init; } = string.Empty;

    public string Value { get; init; } = string.Empty;
}

[MeshRecord(Enterprise = "ExtProc")]
public sealed partial record RouteFilters
{
    public IReadOnlyList<HeaderModifiers> Headers { get; init; } = [];

    [MeshField("URLRewrite")]
    public RouteRewrite? UrlRewrite { get; init; }

    public GatewayRetry? RetryFilter { get; init; }

    public RouteTimeouts? TimeoutFilter { get; init; }

    /// <summary>A rule with a redirect has no services, so an older gateway responds to its requests with an error.</summary>
    [Since(FormatVersion.Release22, IsInformational = true)]
    public RouteRedirect? RequestRedirect { get; init; }

    [Since(FormatVersion.Release22, IsInformational = true)]
    public IReadOnlyList<RouteMirror> RequestMirrors { get; init; } = [];

    [MeshField("CORS")]
    [Since(FormatVersion.Release22, IsInformational = true)]
    public GatewayCors? Cors { get; init; }

    /// <inheritdoc cref="GatewayRule.AllowedAddresses"/>
    [Since(FormatVersion.Release22)]
    public IReadOnlyList<string>? AllowedAddresses { get; init; }

    /// <summary>Without providers, requests need no token. Such a block is stored, so that its author can be warned.</summary>
    [MeshField("JWT")]
    [Since(FormatVersion.Release22)]
    public JwtFilter? Jwt { get; init; }

    /// <summary>Null unless another service decides about each request.</summary>
    [Since(FormatVersion.Release25)]
    public GatewayExternalAuth? ExternalAuth { get; init; }

    [Since(FormatVersion.Release22, IsInformational = true)]
    public GatewayLimits? Limits { get; init; }

    /// <inheritdoc cref="GatewayRule.ExemptFrom"/>
    [Values(typeof(GuardKinds))]
    [Since(FormatVersion.Release24, IsInformational = true)]
    public IReadOnlyList<string> ExemptFrom { get; init; } = [];

    /// <inheritdoc cref="GatewayRule.ExactGuards"/>
    [Since(FormatVersion.Release24, IsInformational = true)]
    public bool ExactGuards { get; init; }

    internal RouteFilters WithoutEmptyJwt() => Jwt is { Providers.Count: 0 } ? this with { Jwt = null } : this;
}

[MeshRecord]
public sealed partial record RouteResponseFilters
{
    public IReadOnlyList<HeaderModifiers> Headers { get; init; } = [];
}

[MeshRecord]
public sealed partial record RouteRewrite
{
    /// <summary>Replaces the part of the path that the rule has matched.</summary>
    public string Path { get; init; } = string.Empty;
}

[MeshRecord]
public sealed partial record RouteTimeouts
{
    public TimeSpan RequestTimeout { get; init; }

    public TimeSpan IdleTimeout { get; init; }

    /// <inheritdoc cref="GatewayRule.BackendTimeout"/>
    [Since(FormatVersion.Release24, IsInformational = true)]
    public TimeSpan AttemptTimeout { get; init; }

    /// <inheritdoc cref="ServiceRouteDestination.ResponseHeaderTimeout"/>
    [Since(FormatVersion.Release25, IsInformational = true)]
    public TimeSpan ResponseHeaderTimeout { get; init; }
}
