namespace K8sConsul.Mesh.Reviews;

/// <summary>Reviews the HTTP rules of an API gateway in the order in which it tries them, on machines and on Kubernetes.</summary>
public sealed class GatewayReview
{
    private readonly RuleReview _review;
    private readonly RequestNormalization? _normalization;
    private readonly string _owner;
    private readonly IReadOnlyDictionary<HttpMatch, RulePlace> _places;
    private readonly Dictionary<HttpMatch, SampledRule> _rules = new(ReferenceEqualityComparer.Instance);

    /// <summary>Hosts with the same routes may share their list.</summary>
    private readonly Dictionary<IReadOnlyList<GatewayRule>, RuleOrder> _orders = new(ReferenceEqualityComparer.Instance);

    private GatewayReview(IReadOnlyDictionary<HttpMatch, RulePlace> places, RequestNormalization? normalization, string owner)
    {
        _review = new RuleReview(normalization);
        _places = places;
        _normalization = normalization;
        _owner = owner;
    }

    /// <param name="places">By the very instance of each rule's match.</param>
    /// <param name="normalization">From the mesh entry; null for the defaults.</param>
    /// <param name="owner">The <see cref="RuleWarning.Cause"/> of the warnings that the gateway's listeners cause.</param>
    public static RuleWarning[] Of(
        GatewayModel model, IReadOnlyDictionary<HttpMatch, RulePlace> places, RequestNormalization? normalization = null, string owner = "")
    {
        var gateway = new GatewayReview(places, normalization, owner);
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

            RuleOrder order = OrderOf(host);
            foreach (GatewayHost wider in names.Skip(1).SelectMany(name => hosts[name]))
            {
                _review.AddFallback(order, OrderOf(wider));
            }
        }
    }

    private RuleOrder OrderOf(GatewayHost host)
    {
        if (!_orders.TryGetValue(host.Rules, out RuleOrder? order))
        {
            order = _review.Add([.. host.Rules.Select(RuleOf)]);
            _orders.Add(host.Rules, order);
        }

        return order;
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
            Limits = rule.Limits,
        };
        HttpMatch match = rule.Match with
        {
            PathExact = Normalize(rule.Match.PathExact),
            PathPrefix = Normalize(rule.Match.PathPrefix).TrimEnd('/'),
        };

        // A rule that stands in for an invalid route has a match of its own.
        RulePlace place = _places.GetValueOrDefault(rule.Match) ?? new RulePlace(rule.Route);
        var sampled = new SampledRule(place, match, guards, _review.Budget) { MatchesWholeSegments = true };
        _rules.Add(rule.Match, sampled);
        return sampled;
    }
}
