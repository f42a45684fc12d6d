using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Collects the rules of the routes that attach to one listener. Routes must be added from the oldest to the newest.</summary>
internal sealed class ListenerRoutes(ListenerPlan listener)
{
    private readonly SortedDictionary<string, List<GatewayRule>> _hosts = new(StringComparer.Ordinal);
    private readonly HashSet<TranslatedRoute> _added = [];
    private readonly HashSet<GatewayRule> _methodOnly = new(ReferenceEqualityComparer.Instance);

    /// <summary>The host names that HTTPRoutes and GRPCRoutes list. A route that lists none claims none.</summary>
    private readonly Dictionary<string, HashSet<string>> _claims = new(StringComparer.Ordinal)
    {
        [KubeRoute.HttpKind] = new(StringComparer.Ordinal),
        [KubeRoute.GrpcKind] = new(StringComparer.Ordinal),
    };

    public ListenerPlan Listener => listener;

    /// <summary>The number of routes that are Accepted.</summary>
    public int AttachedRoutes { get; private set; }

    public bool Contains(TranslatedRoute route) => _added.Contains(route);

    /// <summary>The API gives a host name to the older of an HTTPRoute and a GRPCRoute.</summary>
    public bool IsClaimedByOtherKind(TranslatedRoute route)
    {
        HashSet<string> claimed = _claims[route.IsGrpc ? KubeRoute.HttpKind : KubeRoute.GrpcKind];
        return ClaimsOf(route).Any(name => claimed.Any(other => GatewayHostnames.Intersect(name, [other]).Length > 0));
    }

    public void Add(TranslatedRoute route, IReadOnlyList<GatewayRule> rules, bool isAccepted)
    {
        _added.Add(route);
        if (isAccepted)
        {
            AttachedRoutes++;
            _claims[route.Source.Kind].UnionWith(ClaimsOf(route));
        }

        _methodOnly.UnionWith(rules.Where(rule => route.IsGrpc && MatchTranslator.NamesOnlyMethod(rule.Match)));
        foreach (string hostname in listener.HostnamesOf(route.Source))
        {
            _hosts.TryAdd(hostname, []);
            _hosts[hostname].AddRange(rules);
        }
    }

    public GatewayListener ToModel() =>
        listener.ToModel([.. _hosts.Select(host => new GatewayHost { Hostname = host.Key, Rules = Sort(host.Value) })]);

    private string[] ClaimsOf(TranslatedRoute route) => route.Source.Spec.Hostnames is [_, ..] ? listener.HostnamesOf(route.Source) : [];

    /// <summary>In a GRPCRoute, a service takes precedence over a method, although only the method needs a regular expression.</summary>
    private GatewayRule[] Sort(List<GatewayRule> rules) =>
        [.. GatewayPrecedence.Sort(rules).OrderBy(rule => rule.Match.PathPrefix == "/").ThenBy(_methodOnly.Contains)];
}
