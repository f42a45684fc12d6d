namespace K8sConsul.Mesh.Reviews;

/// <summary>One way from a rule of an API gateway to a service: by one of its targets, and by one route of that backend's router.</summary>
/// <param name="order">The one that has the rule.</param>
/// <param name="router">All routes of the backend's router.</param>
/// <param name="route">Null stands for all routes that change neither the path nor the service.</param>
internal sealed class ServiceWay(
    RuleOrder order, SampledRule rule, string backend, PathChange? change, RouterRoute[] router, RouterRoute? route)
{
    public SampledRule Rule => rule;

    public string Service => route?.Service ?? backend;

    /// <summary>Null unless the router rewrites the path.</summary>
    public RulePlace? RouterPlace => route is { PrefixRewrite.Length: > 0 } ? route.Rule.Place : null;

    public bool Rewrites => change is not null || RouterPlace is not null;

    /// <summary>Some of the paths that the service may get in this way.</summary>
    public string[] Paths => field ??= [.. rule.Paths.Select(AtRouter).Concat(route?.Rule.Paths ?? []).Select(AtService).OfType<string>()];

    private RewriteTarget Target => change?.Target ?? new RewriteTarget(rule.Match.PathExact.Or(rule.Match.PathPrefix));

    /// <summary>The path of a client's request after the rule's own rewrite.</summary>
    public string AtRouter(string path) =>
        change?.Apply(path, Math.Min(PathChange.MatchedLength(rule.Match), path.Length)) ?? path;

    /// <returns>The path that a client sends for the service to get this one; null if there is none.</returns>
    public string? FindSent(string atService)
    {
        string rewrite = route?.PrefixRewrite ?? string.Empty;
        if (!atService.StartsWith(rewrite, StringComparison.Ordinal))
        {
            return null;
        }

        string atRouter = route?.Matched + atService[rewrite.Length..];
        string? sent = change switch
        {
            null => atRouter,
            { ReplacesPrefix: false } => rule.Paths[0],
            _ => Target.Contains(atRouter) ? rule.Beginning.TrimEnd('/') + atRouter[Target.Path.Length..] : null,
        };
        sent = sent?.Or("/");
        return sent is not null && rule.MatchesPath(sent) && AtService(AtRouter(sent)) == atService ? sent : null;
    }

    /// <summary>The requests for a path that take this way, and that have what a guard's conditions ask for besides the path.</summary>
    public IEnumerable<(DescribedRequest Request, string Line)> Requests(string sent, HttpMatch guard) => SampleRequests
        .Of(sent, variant: 0, guard, rule.Match, route?.Rule.Match ?? new HttpMatch())
        .Where(sample => order.Route(sample.Request) == rule && Routes(new RequestReading(sample.Request, path: AtRouter(sent))));

    /// <summary>
    /// The same in upper case, if an open rule leads the usual spelling elsewhere. That rule takes no other spelling, and has no guard that
    /// would cover it.
    /// </summary>
    public IEnumerable<(DescribedRequest Request, string Line)> RequestsInOtherCase(string sent, HttpMatch guard)
    {
        if (Rewrites || rule.Guards.AreExact)
        {
            return [];
        }

        int matched = Math.Min(rule.Beginning.Length, sent.Length);
        return Requests(sent[..matched] + sent[matched..].ToUpperInvariant(), guard).Where(sample =>
            order.Route(new RequestReading(sample.Request, path: sent)) is { } taker
            && !order.GuardsOf(taker).RestrictsAccess
            && taker.Targets.All(target => target.Change is not null || target.Backend != backend));
    }

    /// <summary>Whether the rule, which is a guard, protects a path. It does not if another rule forwards that path unchanged.</summary>
    public bool Protects(string sent) => SampleRequests.Of(sent, variant: 0, rule.Match, route?.Rule.Match ?? new HttpMatch()).Any(sample =>
        order.Route(sample.Request) is { } taker
        && (taker == rule || taker.Targets.All(static target => target.Change is not null))
        && Routes(new RequestReading(sample.Request, path: AtRouter(sent))));

    /// <summary>Whether the gateway itself applies a guard to a request of this way, after one of the rewrites.</summary>
    public bool IsCovered(DescribedRequest request, ServiceWay guarded)
    {
        string atRouter = AtRouter(request.Path.ToString());
        if (change is not null && guarded.Covers(new RequestReading(request, path: atRouter), Target))
        {
            return true;
        }

        var atService = new RequestReading(request, path: AtService(atRouter));
        return route is { PrefixRewrite.Length: > 0 } && guarded.Covers(atService, Target.After(route.PrefixRewrite, route.Matched.Length));
    }

    private bool Covers(RequestReading rewritten, RewriteTarget target) => change is null
        ? rule.Covers(rewritten, target)
        : Target.Contains(rewritten.Path) && !target.Spares(Target, rewritten.Path);

    /// <returns>Null if the router's route does not take the path.</returns>
    private string? AtService(string atRouter)
    {
        if (route is null)
        {
            return atRouter;
        }

        return route.Rule.MatchesPath(atRouter) ? route.PrefixRewrite + atRouter[route.Matched.Length..] : null;
    }

    private bool Routes(RequestReading request)
    {
        RouterRoute? taken = Array.Find(router, other => other.Rule.Matches(request));
        return route is null ? taken is null || (taken.PrefixRewrite.Length == 0 && taken.Service == backend) : taken == route;
    }
}
