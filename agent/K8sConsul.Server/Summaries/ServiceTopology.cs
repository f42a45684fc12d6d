using K8sConsul.Mesh;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Summaries;

/// <summary>A configured connection between two services.</summary>
/// <param name="Source">What configures the connection, under Consul's name for it, such as <c>proxy-registration</c>.</param>
/// <param name="Intention">The intention that decides the connection; null if the default policy does.</param>
internal sealed record TopologyEdge(string Caller, string Destination, string Source, Intention? Intention, SourceRules Rules);

/// <summary>
/// Which services call which in one datacenter, according to registrations, gateways and intentions. An instance describes one version of
/// the state.
/// </summary>
internal sealed class ServiceTopology
{
    public const string SpecificIntention = "specific-intention";

    private readonly StateSnapshot _state;
    private readonly string _datacenter;
    private readonly bool _allowsByDefault;
    private readonly HashSet<string> _inMesh = new(StringComparer.Ordinal);
    private readonly HashSet<string> _transparent = new(StringComparer.Ordinal);
    private readonly HashSet<(string Caller, string Upstream)> _explicit = [];

    public ServiceTopology(StateSnapshot state, string datacenter, bool allowsByDefault)
    {
        (_state, _datacenter, _allowsByDefault) = (state, datacenter, allowsByDefault);
        foreach ((string service, string? mode) in state.MeshMembers)
        {
            _inMesh.Add(service);
            if (mode is not null && IsTransparent(service, mode, state.ConfigEntryView()))
            {
                _transparent.Add(service);
            }
        }

        HashSet<(string Caller, string Upstream)> declared =
            [.. state.DeclaredUpstreams.Where(IsLocal).Select(static link => (link.Caller, link.Upstream))];
        IConfigEntries entries = state.ConfigEntryView();
        foreach (ConfigEntry gateway in entries.OfKind(ConfigEntryKinds.IngressGateway).Concat(entries.OfKind(ConfigEntryKinds.ApiGateway)))
        {
            declared.UnionWith(state.GatewayServices(gateway.Name).Services.Select(linked => (gateway.Name, linked.Service)));
        }

        foreach (ConfigEntry gateway in entries.OfKind(ConfigEntryKinds.TerminatingGateway))
        {
            _inMesh.UnionWith(state.GatewayServices(gateway.Name).Services.Select(static linked => linked.Service));
        }

        foreach (var callers in declared.GroupBy(static pair => pair.Upstream, static pair => pair.Caller, StringComparer.Ordinal))
        {
            _explicit.UnionWith(TargetsOf(callers.Key).SelectMany(target => callers.Select(caller => (caller, target))));
        }
    }

    /// <summary>The mode in the registration overrides that in service-defaults, which overrides that in proxy-defaults.</summary>
    public static bool IsTransparent(string service, string registeredMode, IConfigEntries entries) =>
        (registeredMode.Length > 0 ? registeredMode
        : entries.ServiceDefaults(service) is { Mode.Length: > 0 } defaults ? defaults.Mode
        : entries.ProxyDefaults()?.Mode) == "transparent";

    public IEnumerable<TopologyEdge> UpstreamsOf(string service)
    {
        IReadOnlyList<Intention> intentions = _state.IntentionsFrom(service).Intentions;
        Func<string, Intention?> decisiveTo = DecisiveByName(intentions, static intention => intention.DestinationName);
        return Candidates(
                _explicit.Where(pair => pair.Caller == service).Select(static pair => pair.Upstream),
                intentions.Select(static intention => intention.DestinationName),
                _transparent.Contains(service) ? _inMesh : [])
            .Select(upstream => Edge(service, upstream, DenialOf(upstream) ?? decisiveTo(upstream)))
            .OfType<TopologyEdge>();

        Intention? DenialOf(string upstream) => _state.DeniesAllCallers(upstream) ? _state.IntentionsTo(upstream).Intentions[0] : null;
    }

    public IEnumerable<TopologyEdge> CallersOf(string service)
    {
        IReadOnlyList<Intention> intentions = _state.IntentionsTo(service).Intentions;
        IEnumerable<Intention> local = intentions.Where(static intention => intention.MatchesSource(intention.SourceName));
        Func<string, Intention?> decisiveFrom = DecisiveByName(local, static intention => intention.SourceName);
        return Candidates(
                _explicit.Where(pair => pair.Upstream == service).Select(static pair => pair.Caller),
                intentions.Select(static intention => intention.SourceName),
                _transparent)
            .Select(caller => Edge(caller, service, decisiveFrom(caller)))
            .OfType<TopologyEdge>();
    }

    /// <summary>Returns a lookup of the first intention that has a name or the wildcard.</summary>
    /// <param name="intentions">Ordered by precedence.</param>
    private static Func<string, Intention?> DecisiveByName(IEnumerable<Intention> intentions, Func<Intention, string> nameOf)
    {
        var first = new Dictionary<string, Intention>(StringComparer.Ordinal);

        // A wildcard hides everything of lower precedence.
        foreach (Intention intention in intentions.TakeWhile(_ => !first.ContainsKey(MeshNames.Wildcard)))
        {
            first.TryAdd(nameOf(intention), intention);
        }

        return name => first.GetValueOrDefault(name) ?? first.GetValueOrDefault(MeshNames.Wildcard);
    }

    private static SortedSet<string> Candidates(params IEnumerable<string>[] names) =>
        new(names.SelectMany(static part => part).Where(static name => name != MeshNames.Wildcard), StringComparer.Ordinal);

    private TopologyEdge? Edge(string caller, string destination, Intention? decisive)
    {
        SourceRules rules = new IntentionSet(destination, decisive is null ? [] : [decisive], _allowsByDefault).For(caller);
        bool isImplicit = caller != destination && _transparent.Contains(caller) && _inMesh.Contains(destination)
            && (rules.Connection.Allowed || rules.HasPermissions);
        string? source = decisive switch
        {
            _ when _explicit.Contains((caller, destination)) => "proxy-registration",
            { SourceName: not MeshNames.Wildcard, DestinationName: not MeshNames.Wildcard } => SpecificIntention,
            _ when isImplicit => decisive is null ? "default-allow" : "wildcard-intention",
            _ => null,
        };
        return source is null ? null : new TopologyEdge(caller, destination, source, decisive, rules);
    }

    private bool IsLocal(DeclaredUpstream upstream) => upstream.Datacenter.Length == 0 || upstream.Datacenter == _datacenter;

    /// <summary>
    /// Returns the services at the end of the upstream's discovery chain, because intentions apply to those. If the chain does not compile,
    /// returns the upstream itself.
    /// </summary>
    private IEnumerable<string> TargetsOf(string upstream) =>
        ChainCompiler.TryCompile(_state.ConfigEntryView(), new(upstream, _datacenter, "consul"), out DiscoveryChain? chain, out _)
            ? chain.Targets.Values.Where(t => t.Peer.Length == 0 && t.Datacenter == _datacenter).Select(static target => target.Service)
            : [upstream];
}
