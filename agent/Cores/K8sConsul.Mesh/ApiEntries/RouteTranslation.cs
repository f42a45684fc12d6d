namespace K8sConsul.Mesh.ApiEntries;

/// <summary>Turns the rules of route entries into those of a <see cref="GatewayModel"/>. A backend has the name of its service.</summary>
internal static class RouteTranslation
{
    public static GatewayRule RuleOf(string route, TcpRouteSpec spec) => new()
    {
        Route = route,
        Targets = [.. spec.Services.Select(static service => new GatewayTarget { Backend = service.Name, Weight = 1 })],
    };

    public static IEnumerable<GatewayRule> RulesOf(string route, HttpRouteSpec spec) =>
        from rule in spec.Rules
        from match in rule.Matches.DefaultIfEmpty(new RouteMatch())
        let conditions = MatchOf(match)
        select new GatewayRule
        {
            Route = route,
            Match = conditions,
            Filters = FiltersOf(rule.Filters, rule.ResponseFilters, conditions),
            Targets = [.. rule.Services.Select(service => TargetOf(service, conditions))],
            RequestTimeout = rule.Filters.TimeoutFilter?.RequestTimeout ?? TimeSpan.Zero,
            IdleTimeout = rule.Filters.TimeoutFilter?.IdleTimeout ?? TimeSpan.Zero,
            Retry = rule.Filters.RetryFilter,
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

    private static GatewayTarget TargetOf(HttpRouteService service, HttpMatch match) => new()
    {
        Backend = service.Name,
        Weight = Math.Max(service.Weight, 1),
        Filters = FiltersOf(service.Filters, service.ResponseFilters, match),
    };

    private static GatewayFilters FiltersOf(RouteFilters request, RouteResponseFilters response, HttpMatch match) => new()
    {
        RequestHeaders = Merge(request.Headers),
        ResponseHeaders = Merge(response.Headers),
        Path = request.UrlRewrite is { Path.Length: > 0 } rewrite
            ? new GatewayPathChange { ReplacesPrefix = match.PathPrefix.Length > 0, Value = rewrite.Path }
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
