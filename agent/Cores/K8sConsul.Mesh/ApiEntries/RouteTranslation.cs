namespace K8sConsul.Mesh.ApiEntries;

/// <summary>Turns the rules of route entries into those of a <see cref="GatewayModel"/>. A backend has the name of its service.</summary>
internal static class RouteTranslation
{
    /// <summary>The percentage of a mirror has up to four decimals.</summary>
    private const int MirrorDenominator = 1_000_000;

    public static GatewayRule RuleOf(string route, TcpRouteSpec spec) => new()
    {
        Route = route,
        Targets = [.. spec.Services.Select(static service => new GatewayTarget { Backend = service.Name, Weight = 1 })],
        AllowedAddresses = spec.AllowedAddresses,
    };

    /// <summary>The matches of a rule share its filters and targets, which can be large.</summary>
    public static IEnumerable<GatewayRule> RulesOf(string route, HttpRouteSpec spec) =>
        from numbered in spec.Rules.Index()
        let forPrefix = RuleOf(route, numbered.Index, numbered.Item, matchesPrefix: true)
        let forWholePath = RuleOf(route, numbered.Index, numbered.Item, matchesPrefix: false)
        from match in numbered.Item.Matches.DefaultIfEmpty(new RouteMatch()).Select(MatchOf)
        select (match.PathPrefix.Length > 0 ? forPrefix : forWholePath) with { Match = match };

    /// <summary>What the filters of a rule set for all its matches and services.</summary>
    public static GatewayRule SettingsOf(RouteFilters filters) => new()
    {
        RequestTimeout = filters.TimeoutFilter?.RequestTimeout ?? TimeSpan.Zero,
        IdleTimeout = filters.TimeoutFilter?.IdleTimeout ?? TimeSpan.Zero,
        BackendTimeout = filters.TimeoutFilter?.AttemptTimeout ?? TimeSpan.Zero,
        ResponseHeaderTimeout = filters.TimeoutFilter?.ResponseHeaderTimeout ?? TimeSpan.Zero,
        Retry = filters.RetryFilter,
        Redirect = filters.RequestRedirect is { } redirect ? RedirectOf(redirect) : null,
        Cors = filters.Cors,
        Mirrors = [.. filters.RequestMirrors.Select(MirrorOf)],
        AllowedAddresses = filters.AllowedAddresses,
        Jwt = filters.WithoutEmptyJwt().Jwt,
        ExternalAuth = filters.ExternalAuth,
        Limits = filters.Limits,
        ExemptFrom = filters.ExemptFrom,
        ExactGuards = filters.ExactGuards,
    };

    public static HttpMatch MatchOf(RouteMatch match) => new()
    {
        PathExact = ValueIf(ValueMatch.Exact, match.Path.Match, match.Path.Value),
        PathPrefix = match.Path.Match.Length == 0 ? "/" : ValueIf(ValueMatch.Prefix, match.Path.Match, match.Path.Value),
        PathRegex = ValueIf(ValueMatch.Regex, match.Path.Match, match.Path.Value),
        Methods = match.Method.Length == 0 ? [] : [match.Method.ToUpperInvariant()],
        Header = [.. match.Headers.Select(HeaderOf)],
        QueryParam = [.. match.Query.Select(ParameterOf)],
    };

    private static GatewayRule RuleOf(string route, int index, HttpRouteRule rule, bool matchesPrefix) => SettingsOf(rule.Filters) with
    {
        Route = route,
        Index = index,
        LimitScope = rule.Filters.Limits is null ? string.Empty : $"{route}/{index}",
        Filters = FiltersOf(rule.Filters, rule.ResponseFilters, matchesPrefix),
        Targets = [.. rule.Services.Select(service => TargetOf(service, matchesPrefix))],
    };

    private static GatewayRedirect RedirectOf(RouteRedirect redirect) => new()
    {
        Status = redirect.StatusCode,
        Scheme = redirect.Scheme,
        Hostname = redirect.Hostname,
        Port = redirect.Port,
        Path = redirect.Path is not { } path ? null : new GatewayPathChange
        {
            ReplacesPrefix = path.ReplacePrefixMatch.Length > 0,
            Value = path.ReplacePrefixMatch.Or(path.ReplaceFullPath),
        },
    };

    private static GatewayMirror MirrorOf(RouteMirror mirror) => new()
    {
        Backend = mirror.Name,
        Numerator = (int)Math.Round((mirror.Percent ?? 100) / 100 * MirrorDenominator),
        Denominator = MirrorDenominator,
    };

    private static HeaderMatch HeaderOf(NamedValueMatch header) => new()
    {
        Name = header.Name,
        Present = Is(ValueMatch.Present, header.Match),
        Exact = ValueIf(ValueMatch.Exact, header.Match, header.Value),
        Prefix = ValueIf(ValueMatch.Prefix, header.Match, header.Value),
        Suffix = ValueIf(ValueMatch.Suffix, header.Match, header.Value),
        Regex = ValueIf(ValueMatch.Regex, header.Match, header.Value),
    };

    private static QueryParamMatch ParameterOf(NamedValueMatch parameter) => new()
    {
        Name = parameter.Name,
        Present = Is(ValueMatch.Present, parameter.Match),
        Exact = ValueIf(ValueMatch.Exact, parameter.Match, parameter.Value),
        Regex = ValueIf(ValueMatch.Regex, parameter.Match, parameter.Value),
    };

    private static bool Is(string kind, string given) => kind.Equals(given, StringComparison.OrdinalIgnoreCase);

    private static string ValueIf(string kind, string given, string value) => Is(kind, given) ? value : string.Empty;

    private static GatewayTarget TargetOf(HttpRouteService service, bool matchesPrefix) => new()
    {
        Backend = service.Name,
        Weight = Math.Max(service.Weight, 1),
        Filters = FiltersOf(service.Filters, service.ResponseFilters, matchesPrefix),
    };

    private static GatewayFilters FiltersOf(RouteFilters request, RouteResponseFilters response, bool matchesPrefix) => new()
    {
        RequestHeaders = Merge(request.Headers),
        ResponseHeaders = Merge(response.Headers),
        Path = request.UrlRewrite is { Path.Length: > 0 } rewrite
            ? new GatewayPathChange { ReplacesPrefix = matchesPrefix, Value = rewrite.Path }
            : null,
    };

    /// <summary>As in Consul, the filters become one, in which the last value for a name counts.</summary>
    private static HeaderModifiers? Merge(IReadOnlyList<HeaderModifiers> filters) => filters.Count == 0 ? null : new()
    {
        Add = LastValues(filters.SelectMany(static filter => filter.Add)),
        Set = LastValues(filters.SelectMany(static filter => filter.Set)),
        Remove = [.. filters.SelectMany(static filter => filter.Remove)],
    };

    private static Dictionary<string, string> LastValues(IEnumerable<KeyValuePair<string, string>> pairs) =>
        pairs.Reverse().DistinctBy(static pair => pair.Key, StringComparer.OrdinalIgnoreCase).ToDictionary(StringComparer.Ordinal);
}
