namespace K8sConsul.Mesh.Reviews;

/// <summary>Reviews the HTTP rules of an API gateway in the order in which it tries them, on machines and on Kubernetes.</summary>
public sealed class GatewayReview
{
    /// <summary>What it costs to make a request with the headers that a rule sets.</summary>
    private const int StepsPerChange = 8;

    private readonly RuleReview _review;
    private readonly RewriteReview _rewrites;
    private readonly GuardConflicts _conflicts;
    private readonly RequestNormalization? _normalization;
    private readonly string _owner;
    private readonly bool _hasExactGuards;
    private readonly ILookup<string, GatewayBackend> _backends;
    private readonly IReadOnlyDictionary<HttpMatch, RulePlace> _places;
    private readonly Dictionary<HttpMatch, SampledRule> _rules = new(ReferenceEqualityComparer.Instance);

    /// <summary>Hosts with the same routes may share their list, which is compared by reference.</summary>
    private readonly Dictionary<(IReadOnlyList<GatewayRule>, ListenerPolicy Default, ListenerPolicy Override), RuleOrder> _orders = [];

    private GatewayReview(
        GatewayModel model,
        IReadOnlyDictionary<HttpMatch, RulePlace> places,
        RequestNormalization? normalization,
        string owner,
        IReadOnlyDictionary<string, ServiceRouterEntry> routers)
    {
        _review = new RuleReview(normalization);
        _rewrites = new RewriteReview(routers, _review.Budget);
        _conflicts = new GuardConflicts(model.JwtProviders, _review.Budget);
        _backends = model.Backends.ToLookup(static backend => backend.Name, StringComparer.Ordinal);
        _places = places;
        _normalization = normalization;
        _owner = owner;
        _hasExactGuards = model.ExactGuards;
    }

    /// <param name="places">By the very instance of each rule's match.</param>
    /// <param name="normalization">From the mesh entry; null for the defaults.</param>
    /// <param name="owner">The <see cref="RuleWarning.Cause"/> of the warnings that the gateway's listeners cause.</param>
    /// <param name="routers">Those of its backends, as far as they are known.</param>
    public static RuleWarning[] Of(
        GatewayModel model,
        IReadOnlyDictionary<HttpMatch, RulePlace> places,
        RequestNormalization? normalization = null,
        string owner = "",
        IEnumerable<ServiceRouterEntry>? routers = null)
    {
        var byService = (routers ?? []).Where(RewriteReview.Concerns).ToDictionary(static router => router.Name, StringComparer.Ordinal);
        var gateway = new GatewayReview(model, places, normalization, owner, byService);
        IEnumerable<GatewayListener> http = model.Listeners.Where(static listener => listener.Protocol == GatewayListener.Http);
        foreach (IGrouping<int, GatewayListener> port in http.GroupBy(static listener => listener.Port))
        {
            ILookup<string, GatewayListener> byName = port.ToLookup(static listener => listener.Hostname, StringComparer.OrdinalIgnoreCase);
            foreach (GatewayListener listener in port)
            {
                gateway.Add(listener, byName);
            }
        }

        return gateway._review.Warnings;
    }

    private static Dictionary<string, string> FieldsSetBy(params GatewayFilters[] all)
    {
        var fields = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (GatewayFilters filters in all)
        {
            foreach ((string name, string value) in filters.RequestHeaders is { } headers ? headers.Add.Concat(headers.Set) : [])
            {
                fields[name] = value;
            }

            if (filters.Hostname.Length > 0)
            {
                fields["Host"] = filters.Hostname;
            }
        }

        return fields;
    }

    /// <summary>On Kubernetes, a backend has the name of a Service, and several can lead to one service of the mesh.</summary>
    private IReadOnlyList<string> ServicesOf(GatewayTarget target) =>
        _backends[target.Backend].FirstOrDefault()?.RoutedServices() is [_, ..] services ? services : [target.Backend];

    private string Normalize(string path) =>
        RequestTarget.Normalize(path, _normalization) is { Action: not TargetAction.Reject } normalized ? normalized.Value : path;

    /// <param name="onPort">All listeners of its port, by host name.</param>
    private void Add(GatewayListener listener, ILookup<string, GatewayListener> onPort)
    {
        ILookup<string, GatewayHost> hosts = listener.Hosts.ToLookup(static host => host.Hostname, StringComparer.OrdinalIgnoreCase);
        foreach (GatewayHost host in listener.Hosts)
        {
            string[] names = [.. GatewayHostnames.Covering(host.Hostname)];
            if (names.SelectMany(name => onPort[name]).FirstOrDefault() is { } chosen && chosen.Hostname != listener.Hostname)
            {
                string reason = $"a listener with a narrower host name takes {host.Hostname}";
                _review.AddUnreachable([.. host.Rules.Select(RuleOf)], reason, _owner);
                continue;
            }

            RuleOrder order = OrderOf(host, listener);
            foreach (GatewayHost wider in names.Skip(1).SelectMany(name => hosts[name]))
            {
                RuleOrder fallback = OrderOf(wider, listener);
                _review.AddFallback(order, fallback);
                _review.AddRewrites(_rewrites, order, fallback, _conflicts);
            }

            foreach (GatewayRule rule in host.Rules)
            {
                CheckChangedFields(rule, order, host.Hostname, onPort);
            }
        }
    }

    /// <summary>Finds a guard that would take a rule's own path once its filters have set the host or other headers.</summary>
    /// <remarks>The gateway spares such a guard, because it is not strictly below the rule's target.</remarks>
    private void CheckChangedFields(GatewayRule rule, RuleOrder order, string hostname, ILookup<string, GatewayListener> onPort)
    {
        SampledRule taker = RuleOf(rule);
        foreach (GatewayTarget target in rule.Targets)
        {
            Dictionary<string, string> fields = FieldsSetBy(rule.Filters, target.Filters);
            if (fields.Count == 0 || !_review.Budget.TrySpend(StepsPerChange + fields.Count))
            {
                continue;
            }

            string sent = taker.Paths[0];
            string path = (target.Filters.Path ?? rule.Filters.Path) is { } change ? new PathChange(change).Target.Path.Or("/") : sent;
            var changed = new DescribedRequest("GET", new RequestTarget(TargetAction.Forward, path), fields);
            string host = fields.TryGetValue("Host", out string? name) ? HostNames.Of(name).ToString() : hostname;
            if (Route(changed, host, onPort) is { } guard
                && guard.Targets.Any(it => it.Change is null && ServicesOf(target).Contains(it.Backend, StringComparer.Ordinal))
                && (order.Lacks(taker, guard) & GuardSet.Access) != GuardSet.None)
            {
                string deed = $"forwards GET {PathMistakes.Shortened(sent)} with a host or a header that it guards";
                _review.AddHole(guard, taker, deed, isByRewrite: true);
            }
        }
    }

    private SampledRule? Route(DescribedRequest request, string host, ILookup<string, GatewayListener> onPort)
    {
        string[] names = [.. GatewayHostnames.Covering(host)];
        if (names.SelectMany(name => onPort[name]).FirstOrDefault() is not { } listener || !_review.Budget.TrySpend(listener.Hosts.Count))
        {
            return null;
        }

        return names
            .SelectMany(name => listener.Hosts.Where(it => it.Hostname.Equals(name, StringComparison.OrdinalIgnoreCase)))
            .Select(it => OrderOf(it, listener).Route(request))
            .FirstOrDefault(static taker => taker is not null);
    }

    private RuleOrder OrderOf(GatewayHost host, GatewayListener listener)
    {
        if (!_orders.TryGetValue((host.Rules, listener.Default, listener.Override), out RuleOrder? order))
        {
            order = _review.Add([.. host.Rules.Select(RuleOf)], new SharedGuards(listener.Default, listener.Override));
            _review.AddRewrites(_rewrites, order, order, _conflicts);
            CheckOverride(order, listener);
            _orders.Add((host.Rules, listener.Default, listener.Override), order);
        }

        return order;
    }

    private void CheckOverride(RuleOrder order, GatewayListener listener)
    {
        var always = RuleGuards.Of(listener.Override);
        foreach (SampledRule rule in always.RestrictsAccess ? order.Rules : [])
        {
            if (_conflicts.NoClientPasses(order.GuardsOf(rule), always))
            {
                _review.AddConflictWithOverride(rule, listener.Name, _owner);
            }
        }
    }

    private SampledRule RuleOf(GatewayRule rule)
    {
        if (_rules.TryGetValue(rule.Match, out SampledRule? known))
        {
            return known;
        }

        var guards = new RuleGuards
        {
            ForwardsNothing = rule.Error.Length > 0 || rule.Redirect is not null,
            Jwt = rule.Jwt,
            Addresses = rule.AllowedAddresses,
            ExternalAuth = rule.ExternalAuth,
            Limits = rule.Limits,
            ExemptFrom = rule.ExemptFrom,
            AreExact = rule.ExactGuards || _hasExactGuards,
        };
        HttpMatch match = rule.Match with
        {
            PathExact = Normalize(rule.Match.PathExact),
            PathPrefix = Normalize(rule.Match.PathPrefix).TrimEnd('/'),
        };

        // A rule that stands in for an invalid route has a match of its own.
        RulePlace place = _places.GetValueOrDefault(rule.Match) ?? new RulePlace(rule.Route);
        IEnumerable<(string, GatewayPathChange?)> targets = rule.Targets
            .Where(target => target is { Weight: > 0, Backend.Length: > 0 } && !guards.ForwardsNothing)
            .SelectMany(ServicesOf, (target, service) => (service, target.Filters.Path ?? rule.Filters.Path));
        var sampled = new SampledRule(place, match, guards, _review.Budget) { MatchesWholeSegments = true, Targets = [.. targets] };
        _rules.Add(rule.Match, sampled);
        return sampled;
    }
}
