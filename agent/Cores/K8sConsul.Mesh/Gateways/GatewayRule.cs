namespace K8sConsul.Mesh;

/// <summary>One match and what happens to its requests. A route's rule with several matches becomes several of these.</summary>
[MeshRecord]
public sealed partial record GatewayRule
{
    /// <summary>The route that it comes from, for logs and the status page.</summary>
    public string Route { get; init; } = string.Empty;

    /// <summary>Its position among the rules of an HTTP route, from zero. It is only for logs, so an older gateway may skip it.</summary>
    public int? Index { get; init; }

    /// <summary>Its <see cref="HttpMatch.PathPrefix"/> matches whole segments: <c>/a</c> matches <c>/a/b</c>, but not <c>/ab</c>.</summary>
    public HttpMatch Match { get; init; } = new();

    /// <summary>Unless it is empty, the gateway responds with status 500, and logs this reason.</summary>
    public string Error { get; init; } = string.Empty;

    public GatewayRedirect? Redirect { get; init; }

    public GatewayFilters Filters { get; init; } = new();

    /// <summary>Without a redirect and without a weight above zero, the gateway responds with status 500.</summary>
    public IReadOnlyList<GatewayTarget> Targets { get; init; } = [];

    /// <summary>Covers all attempts. Zero is no timeout.</summary>
    [MeshField(AsText = true)]
    public TimeSpan RequestTimeout { get; init; }

    /// <summary>Covers one attempt. Zero is no timeout.</summary>
    [MeshField(AsText = true)]
    public TimeSpan BackendTimeout { get; init; }

    /// <inheritdoc cref="ServiceRouteDestination.ResponseHeaderTimeout"/>
    [MeshField(AsText = true)]
    [Since(FormatVersion.Release25, IsInformational = true)]
    public TimeSpan ResponseHeaderTimeout { get; init; }

    [MeshField(AsText = true)]
    public TimeSpan IdleTimeout { get; init; }

    public GatewayRetry? Retry { get; init; }

    [MeshField("CORS")]
    [Since(FormatVersion.Release22, IsInformational = true)]
    public GatewayCors? Cors { get; init; }

    [Since(FormatVersion.Release22, IsInformational = true)]
    public IReadOnlyList<GatewayMirror> Mirrors { get; init; } = [];

    /// <summary>The <see cref="AddressRanges"/> of the clients that may use the rule, also for TCP. Null allows all.</summary>
    [Since(FormatVersion.Release22)]
    public IReadOnlyList<string>? AllowedAddresses { get; init; }

    /// <summary>Null if requests need no token.</summary>
    [MeshField("JWT")]
    [Since(FormatVersion.Release22)]
    public JwtFilter? Jwt { get; init; }

    /// <summary>Null unless another service decides about each request.</summary>
    [Since(FormatVersion.Release25)]
    public GatewayExternalAuth? ExternalAuth { get; init; }

    [Since(FormatVersion.Release22, IsInformational = true)]
    public GatewayLimits? Limits { get; init; }

    /// <summary>
    /// Names the route's rule that has the <see cref="Limits"/>. All its matches, hosts and listeners share the counters of that name.
    /// </summary>
    [Since(FormatVersion.Release22, IsInformational = true)]
    public string LimitScope { get; init; } = string.Empty;

    /// <summary>
    /// The kinds of guards that the rule lacks on purpose. It does not get them from its listener's <see cref="GatewayListener.Default"/>,
    /// and causes no warning by taking the requests of a rule that has them.
    /// </summary>
    [Values(typeof(GuardKinds))]
    [Since(FormatVersion.Release24, IsInformational = true)]
    public IReadOnlyList<string> ExemptFrom { get; init; } = [];

    /// <summary>As in <see cref="ProxySettings.ExactGuards"/>, for the requests that this rule takes.</summary>
    [Since(FormatVersion.Release24, IsInformational = true)]
    public bool ExactGuards { get; init; }

    /// <summary>The names of those that get its requests, or copies of them.</summary>
    public IEnumerable<string> Backends() => Targets.Select(static it => it.Backend).Concat(Mirrors.Select(static it => it.Backend));

    /// <summary>A rule with the same name and match that only responds with an error.</summary>
    /// <remarks>Its backends still trust the <see cref="IdentityHeaders"/>, and other rules may lead to them.</remarks>
    public GatewayRule Failing(string error)
    {
        var failing = new GatewayRule { Route = Route, Index = Index, Match = Match, Error = error };
        return ExternalAuth is null ? failing : failing with { ExternalAuth = ExternalAuth, Targets = Targets, Mirrors = Mirrors };
    }

    /// <summary>What the rule gets from the <see cref="GatewayListener.Default"/> of a listener.</summary>
    public ListenerPolicy InheritFrom(ListenerPolicy defaults) => new()
    {
        Jwt = Jwt is null && !IsExemptFrom(GuardKinds.Jwt) ? defaults.Jwt : null,
        AllowedAddresses = AllowedAddresses is null && !IsExemptFrom(GuardKinds.Addresses) ? defaults.AllowedAddresses : null,
        ExternalAuth = ExternalAuth is null && !IsExemptFrom(GuardKinds.ExternalAuth) ? defaults.ExternalAuth : null,
    };

    private bool IsExemptFrom(string kind) => ExemptFrom.Contains(kind, StringComparer.Ordinal);
}

/// <summary>A backend's share of a rule's requests.</summary>
[MeshRecord]
public sealed partial record GatewayTarget
{
    /// <summary>A name from <see cref="GatewayModel.Backends"/>. Empty if there is an <see cref="Error"/>.</summary>
    public string Backend { get; init; } = string.Empty;

    /// <summary>Relative to the rule's other targets. Zero gets no requests.</summary>
    public int Weight { get; init; }

    /// <inheritdoc cref="GatewayRule.Error"/>
    public string Error { get; init; } = string.Empty;

    /// <summary>They apply after those of the rule.</summary>
    public GatewayFilters Filters { get; init; } = new();
}

[MeshRecord]
public sealed partial record GatewayFilters
{
    public HeaderModifiers? RequestHeaders { get; init; }

    public HeaderModifiers? ResponseHeaders { get; init; }

    /// <summary>Replaces the <c>Host</c> header, unless it is empty.</summary>
    public string Hostname { get; init; } = string.Empty;

    public GatewayPathChange? Path { get; init; }
}

[MeshRecord]
public sealed partial record GatewayPathChange
{
    /// <summary>Only the prefix that the rule has matched is replaced, and not the whole path.</summary>
    public bool ReplacesPrefix { get; init; }

    public string Value { get; init; } = string.Empty;
}

/// <summary>Each empty part is taken from the request.</summary>
[MeshRecord]
public sealed partial record GatewayRedirect
{
    public int Status { get; init; }

    public string Scheme { get; init; } = string.Empty;

    public string Hostname { get; init; } = string.Empty;

    /// <summary>Zero is the usual port of <see cref="Scheme"/> if that is set, and otherwise the listener's.</summary>
    public int Port { get; init; }

    public GatewayPathChange? Path { get; init; }
}

/// <summary>The fields mean the same as in a <see cref="ServiceRouteDestination"/>.</summary>
[MeshRecord]
public sealed partial record GatewayRetry
{
    public int NumRetries { get; init; }

    [Values(typeof(RetryOnConditions))]
    public IReadOnlyList<string> RetryOn { get; init; } = [];

    public IReadOnlyList<int> RetryOnStatusCodes { get; init; } = [];

    public bool RetryOnConnectFailure { get; init; }
}
