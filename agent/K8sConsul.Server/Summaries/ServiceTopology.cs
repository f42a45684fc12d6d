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
internal sealed class ServiceTopology(StateSnapshot state, string datacenter, bool allowsByDefault)
{
    public const string SpecificIntention = "specific-intention";

    private readonly IConfigEntries _entries = state.ConfigEntryView();

    /// <summary>The services of all terminating gateways. They matter only to transparent proxies.</summary>
    private HashSet<string> Linked => field ??= _entries.OfKind(ConfigEntryKinds.TerminatingGateway)
        .SelectMany(gateway => state.TerminatingLinks(gateway.Name).Links)
        .Select(static link => link.Service)
        .ToHashSet(StringComparer.Ordinal);

    private IEnumerable<string> Members => state.MeshMembers.Select(static member => member.Service);

    /// <summary>The mode in the registration overrides that in service-defaults, which overrides that in proxy-defaults.</summary>
    public static bool IsTransparent(string service, string registeredMode, IConfigEntries entries) =>
        (registeredMode.Length > 0 ? registeredMode
        : entries.ServiceDefaults(service) is { Mode.Length: > 0 } defaults ? defaults.Mode
        : entries.ProxyDefaults()?.Mode) == "transparent";

    public IEnumerable<TopologyEdge> UpstreamsOf(string service)
    {
        HashSet<string> declared = new(DeclaredUpstreamsOf(service).SelectMany(TargetsOf), StringComparer.Ordinal);
        IReadOnlyList<Intention> intentions = state.IntentionsFrom(service).Intentions;
        Func<string, Intention?> decisiveTo = DecisiveByName(intentions, static intention => intention.DestinationName);
        bool callsUnnamed = IsTransparent(service) && MayCall(RulesOf(service, MeshNames.Wildcard, decisiveTo(MeshNames.Wildcard)));
        IEnumerable<string> unnamed = callsUnnamed ? Members.Concat(Linked) : [];
        return Candidates(declared, intentions.Select(static intention => intention.DestinationName), unnamed)
            .Select(upstream => Edge(service, upstream, DenialOf(upstream) ?? decisiveTo(upstream), declared.Contains(upstream)))
            .OfType<TopologyEdge>();

        Intention? DenialOf(string upstream) => state.DeniesAllCallers(upstream) ? state.IntentionsTo(upstream).Intentions[0] : null;
    }

    public IEnumerable<TopologyEdge> CallersOf(string service)
    {
        HashSet<string> declared = DeclaredCallersOf(service);

        // An intention for all destinations makes no connection by itself.
        Intention[] intentions =
        [
            .. state.IntentionEntriesTo(service)
                .Select(entry => entry.Name == service ? entry : entry.Only(source => MayConnect(source.Name)))
                .SelectMany(static entry => entry.ToIntentions())
                .Order(Intention.ByPrecedence),
        ];
        IEnumerable<Intention> local = intentions.Where(static intention => intention.MatchesSource(intention.SourceName));
        Func<string, Intention?> decisiveFrom = DecisiveByName(local, static intention => intention.SourceName);
        bool allowsUnnamed = MayCall(RulesOf(MeshNames.Wildcard, service, decisiveFrom(MeshNames.Wildcard)));
        IEnumerable<string> unnamed = allowsUnnamed ? Members.Where(IsTransparent) : [];
        return Candidates(declared, intentions.Select(static intention => intention.SourceName), unnamed)
            .Select(caller => Edge(caller, service, decisiveFrom(caller), declared.Contains(caller)))
            .OfType<TopologyEdge>();

        bool MayConnect(string caller) => caller == MeshNames.Wildcard || declared.Contains(caller) || IsTransparent(caller);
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

    private static bool MayCall(SourceRules rules) => rules.Connection.Allowed || rules.HasPermissions;

    private SourceRules RulesOf(string caller, string destination, Intention? decisive) =>
        new IntentionSet(destination, decisive is null ? [] : [decisive], allowsByDefault).For(caller);

    private TopologyEdge? Edge(string caller, string destination, Intention? decisive, bool isDeclared)
    {
        SourceRules rules = RulesOf(caller, destination, decisive);
        string? source = decisive switch
        {
            _ when isDeclared => "proxy-registration",
            { SourceName: not MeshNames.Wildcard, DestinationName: not MeshNames.Wildcard } => SpecificIntention,
            _ when caller != destination && MayCall(rules) && IsTransparent(caller) && IsInMesh(destination) =>
                decisive is null ? "default-allow" : "wildcard-intention",
            _ => null,
        };
        return source is null ? null : new TopologyEdge(caller, destination, source, decisive, rules);
    }

    private bool IsTransparent(string service)
    {
        foreach ((MeshMember member, _) in state.MeshMembersNamed(service))
        {
            if (member.Service == service && member.ProxyMode is { } mode && IsTransparent(service, mode, _entries))
            {
                return true;
            }
        }

        return false;
    }

    private bool IsInMesh(string service) =>
        state.MeshMembersNamed(service).Any(member => member.Value.Service == service) || Linked.Contains(service);

    /// <summary>The upstreams of the service's sidecars, and the services that it exposes as a gateway.</summary>
    private IEnumerable<string> DeclaredUpstreamsOf(string service)
    {
        bool isGateway = _entries.Find(ConfigEntryKinds.IngressGateway, service) is not null
            || _entries.Find(ConfigEntryKinds.ApiGateway, service) is not null;
        IEnumerable<string> registered = state.UpstreamsDeclaredBy(service).Where(IsLocal).Select(static link => link.Upstream);
        return registered.Union(isGateway ? ServicesOf(service) : [], StringComparer.Ordinal);
    }

    /// <summary>The sidecars' services and the gateways that have an upstream whose chain ends at the service.</summary>
    private HashSet<string> DeclaredCallersOf(string service)
    {
        HashSet<string> upstreams = ConfigEntryGraph.ServicesLeadingTo(service, _entries)
            .Where(upstream => TargetsOf(upstream).Contains(service, StringComparer.Ordinal))
            .ToHashSet(StringComparer.Ordinal);
        IEnumerable<string> gateways = _entries.OfKind(ConfigEntryKinds.IngressGateway)
            .OfType<IngressGatewayEntry>()
            .Where(ingress => upstreams.Any(upstream => GatewayIndex.MayExpose(ingress, upstream)))
            .Concat(_entries.OfKind(ConfigEntryKinds.ApiGateway))
            .Select(static gateway => gateway.Name)
            .Where(gateway => upstreams.Overlaps(ServicesOf(gateway)));
        IEnumerable<string> sidecars = upstreams.SelectMany(state.UpstreamsNamed).Where(IsLocal).Select(static link => link.Caller);
        return new(sidecars.Concat(gateways), StringComparer.Ordinal);
    }

    private IEnumerable<string> ServicesOf(string gateway) => state.GatewayServices(gateway).Services.Select(static link => link.Service);

    private bool IsLocal(DeclaredUpstream upstream) => upstream.Datacenter.Length == 0 || upstream.Datacenter == datacenter;

    /// <summary>
    /// Returns the services at the end of the upstream's discovery chain, because intentions apply to those. If the chain does not compile,
    /// returns the upstream itself.
    /// </summary>
    private IEnumerable<string> TargetsOf(string upstream) =>
        ChainCompiler.TryCompile(_entries, new(upstream, datacenter, "consul"), out DiscoveryChain? chain, out _)
            ? chain.Targets.Values.Where(t => t.Peer.Length == 0 && t.Datacenter == datacenter).Select(static target => target.Service)
            : [upstream];
}
