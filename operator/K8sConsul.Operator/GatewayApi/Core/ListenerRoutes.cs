using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Collects the rules of the routes that attach to one listener. Routes must be added from the oldest to the newest.</summary>
internal sealed class ListenerRoutes(ListenerPlan listener)
{
    private readonly SortedDictionary<string, List<GatewayRule>> _hosts = new(StringComparer.Ordinal);
    private readonly Dictionary<TranslatedRoute, ResolvedRoute> _added = [];
    private readonly HashSet<GatewayRule> _methodOnly = new(ReferenceEqualityComparer.Instance);

    /// <summary>By host name: the rules that replace those in <see cref="_hosts"/>, and fail every request.</summary>
    private readonly Dictionary<string, IReadOnlyList<GatewayRule>> _closed = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>By kind: the host names that routes list. A route that lists none claims none.</summary>
    private readonly Dictionary<string, HashSet<string>> _claims =
        listener.Kinds.ToDictionary(kind => kind, _ => new HashSet<string>(StringComparer.Ordinal), StringComparer.Ordinal);

    public ListenerPlan Listener => listener;

    /// <summary>The number of routes that are Accepted.</summary>
    public int AttachedRoutes { get; private set; }

    public IEnumerable<ResolvedRoute> Routes => _added.Values;

    public bool Contains(TranslatedRoute route) => _added.ContainsKey(route);

    /// <summary>The API gives a host name to the older of an HTTPRoute and a GRPCRoute.</summary>
    public bool IsClaimedByOtherKind(TranslatedRoute route)
    {
        IEnumerable<string> claimed = _claims.Where(kind => kind.Key != route.Source.Kind).SelectMany(kind => kind.Value);
        return ClaimsOf(route).Any(name => claimed.Any(other => GatewayHostnames.Intersect(name, [other]).Length > 0));
    }

    public void Add(TranslatedRoute route, ResolvedRoute resolved, bool isAccepted)
    {
        _added.Add(route, resolved);
        if (isAccepted)
        {
            AttachedRoutes++;
            _claims[route.Source.Kind].UnionWith(ClaimsOf(route));
        }

        // The budget counts rules, so host names without any would have no bound.
        if (resolved.Rules.Count == 0)
        {
            return;
        }

        _methodOnly.UnionWith(resolved.Rules.Where(rule => route.IsGrpc && MatchTranslator.NamesOnlyMethod(rule.Match)));
        foreach (string hostname in listener.HostnamesOf(route.Source))
        {
            // Connections have nothing to match but their host name, so the oldest route gets them all. The others are still accepted.
            if (_hosts.TryAdd(hostname, []) || listener.Spec.SpeaksHttp())
            {
                _hosts[hostname].AddRange(resolved.Rules);
            }
        }
    }

    /// <summary>Fails all requests for the host names of a route.</summary>
    /// <param name="canAddHosts">If not, the model does not grow: each host name that could get those requests is closed.</param>
    public void Close(TranslatedRoute route, IReadOnlyList<GatewayRule> errors, bool canAddHosts)
    {
        string[] own = listener.HostnamesOf(route.Source);
        foreach (string hostname in canAddHosts ? own : own.SelectMany(GatewayHostnames.Covering))
        {
            _closed.TryAdd(hostname, errors);
            if (canAddHosts)
            {
                _hosts.TryAdd(hostname, []);
            }
        }
    }

    public GatewayListener ToModel() => listener.ToModel([.. _hosts.Keys.Select(HostOf)]);

    private GatewayHost HostOf(string hostname) =>
        new() { Hostname = hostname, Rules = _closed.GetValueOrDefault(hostname) ?? Sort(_hosts[hostname]) };

    private string[] ClaimsOf(TranslatedRoute route) => route.Source.Spec.Hostnames is [_, ..] ? listener.HostnamesOf(route.Source) : [];

    /// <summary>In a GRPCRoute, a service takes precedence over a method, although only the method needs a regular expression.</summary>
    private GatewayRule[] Sort(List<GatewayRule> rules) =>
        [.. GatewayPrecedence.Sort(rules).OrderBy(rule => rule.Match.PathPrefix == "/").ThenBy(_methodOnly.Contains)];
}
