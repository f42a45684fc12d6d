using static K8sConsul.Mesh.Reviews.PathMistakes;

namespace K8sConsul.Mesh.Reviews;

/// <summary>
/// Finds the rules of an API gateway that reach a guarded path of a service because they, the guard or a service router rewrite paths.
/// The gateway itself applies the guards strictly below a <see cref="RewriteTarget"/>. That is worth a warning only if the rule has
/// other guards, which its clients expect to suffice.
/// </summary>
/// <param name="routers">By the name of their service.</param>
internal sealed class RewriteReview(IReadOnlyDictionary<string, ServiceRouterEntry> routers, ReviewBudget budget)
{
    /// <summary>What it costs to make the paths of two ways and to compare them.</summary>
    private const int StepsPerPair = 16;

    private readonly Dictionary<string, RouterRoute[]> _routes = new(StringComparer.Ordinal);
    private readonly Dictionary<RuleOrder, bool> _rewrites = [];

    /// <summary>By the service. Null if the budget had no room for them.</summary>
    private readonly Dictionary<RuleOrder, ILookup<string, ServiceWay>?> _ways = [];

    public static bool Concerns(ServiceRouterEntry router) =>
        router.Routes.Any(static route => route.Destination is { PrefixRewrite.Length: > 0 });

    public bool MayOpen(RuleOrder takers, RuleOrder guarded) => (Rewrites(takers) || Rewrites(guarded)) && guarded.AccessGuards.Length > 0;

    /// <param name="guarded">The order that has the guard.</param>
    public (List<RewriteHole> Holes, List<SecondGuard> Doubled) Review(SampledRule guard, RuleOrder guarded, RuleOrder takers)
    {
        List<RewriteHole> holes = [];
        List<SecondGuard> doubled = [];
        if (WaysOf(takers) is not { } ways || !budget.TrySpend(CostOf(guard)))
        {
            return (holes, doubled);
        }

        RuleGuards covering = guarded.GuardsOf(guard);
        foreach (ServiceWay own in WaysOf(guarded, guard))
        {
            foreach (ServiceWay other in ways[own.Service].TakeWhile(_ => budget.TrySpend(1)))
            {
                if ((own.Rewrites || other.Rewrites) && guard.Guards.RestrictsAccess
                    && (takers.Lacks(other.Rule, guard) & GuardSet.Access) != GuardSet.None
                    && FindRequest(own, other, isCovered: false) is { } open)
                {
                    holes.Add(Describe(own, other, open.Line, other.AtRouter(open.Sent), open.AtService));
                }

                if (other.Rewrites
                    && takers.GetsSecondGuard(other.Rule, covering)
                    && FindRequest(own, other, isCovered: true) is { } covered)
                {
                    string deed = $"guards the path {Shortened(covered.AtService)} of the service, and therefore also {covered.Line}";
                    doubled.Add(new SecondGuard(other.Rule, takers.GuardsOf(other.Rule), deed));
                }
            }
        }

        return (holes, doubled);
    }

    /// <summary>Finds a request that reaches a guarded path of the service in another way.</summary>
    /// <param name="isCovered">Whether the gateway applies the guard to it.</param>
    private (string Line, string Sent, string AtService)? FindRequest(ServiceWay guarded, ServiceWay other, bool isCovered)
    {
        foreach (string path in budget.TrySpend(StepsPerPair) ? guarded.Paths.Concat(other.Paths) : [])
        {
            // Two rules for the very same request are a matter of precedence.
            if (guarded.FindSent(path) is not { } closed
                || other.FindSent(path) is not { } sent
                || sent == closed
                || !guarded.Protects(closed))
            {
                continue;
            }

            HttpMatch match = guarded.Rule.Match;
            foreach ((DescribedRequest request, string line) in other.Requests(sent, match).Concat(other.RequestsInOtherCase(sent, match)))
            {
                if (other.IsCovered(request, guarded) == isCovered)
                {
                    return (line, request.Path.ToString(), path);
                }
            }
        }

        return null;
    }

    /// <summary>
    /// The author of a router may not be allowed to read the gateway's routes, so that warning has only the service's paths.
    /// </summary>
    private static RewriteHole Describe(ServiceWay guarded, ServiceWay open, string request, string atRouter, string atService)
    {
        string deed = $"forwards {request} to the guarded path {Shortened(atService)} of the service";
        if ((open.RouterPlace ?? guarded.RouterPlace) is not { } place)
        {
            return new RewriteHole(open.Rule, deed, OfRouter: null);
        }

        string reason = $"a request for {Shortened(atRouter)} reaches the path {Shortened(atService)} without that guard";
        var ofRouter = new RuleWarning(place, "opens what a rule of an API gateway guards", reason);
        return new RewriteHole(open.Rule, $"{deed}, because of {place.Rule} of {place.Owner}", ofRouter);
    }

    private bool Rewrites(RuleOrder order)
    {
        if (!_rewrites.TryGetValue(order, out bool rewrites))
        {
            rewrites = order.Rules.SelectMany(static rule => rule.Targets)
                .Any(it => it.Change is not null || routers.ContainsKey(it.Backend));
            _rewrites.Add(order, rewrites);
        }

        return rewrites;
    }

    private int CostOf(SampledRule rule) => rule.Targets.Sum(target => 1 + RoutesOf(target.Backend).Length);

    private ILookup<string, ServiceWay>? WaysOf(RuleOrder order)
    {
        if (!_ways.TryGetValue(order, out ILookup<string, ServiceWay>? ways))
        {
            ways = Array.TrueForAll(order.Rules, rule => budget.TrySpend(StepsPerPair * CostOf(rule)))
                ? order.Rules.SelectMany(rule => WaysOf(order, rule)).ToLookup(static way => way.Service, StringComparer.Ordinal)
                : null;
            _ways.Add(order, ways);
        }

        return ways;
    }

    private IEnumerable<ServiceWay> WaysOf(RuleOrder order, SampledRule rule) =>
        from target in rule.Targets
        let change = target.Change is { } given ? new PathChange(given) : null
        let router = RoutesOf(target.Backend)
        from route in router.Where(it => it.PrefixRewrite.Length > 0 || it.Service != target.Backend).Prepend<RouterRoute?>(null)
        select new ServiceWay(order, rule, target.Backend, change, router, route);

    private RouterRoute[] RoutesOf(string service)
    {
        if (!_routes.TryGetValue(service, out RouterRoute[]? routes))
        {
            routes = routers.TryGetValue(service, out ServiceRouterEntry? router) ? [.. router.Routes.Select(RouteOf)] : [];
            _routes.Add(service, routes);
        }

        return routes;

        RouterRoute RouteOf(ServiceRoute route, int index)
        {
            var place = new RulePlace(EntryReview.OwnerOf(ConfigEntryKinds.ServiceRouter, service), $"Routes[{index}]");
            var rule = new SampledRule(place, route.Match?.Http ?? new HttpMatch(), RuleGuards.None, budget);
            bool canRewrite = rule.Match.PathRegex.Length == 0;
            ServiceRouteDestination destination = route.Destination ?? new();
            return new RouterRoute(rule, destination.Service.Or(service), canRewrite ? destination.PrefixRewrite : string.Empty);
        }
    }
}
