using System.Runtime.CompilerServices;
using K8sConsul.Mesh;
using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>Finds the <see cref="ProxyInput.Upstream"/> inputs of proxies. Each read watches only what can change its result.</summary>
internal sealed class UpstreamInputs
{
    /// <summary>Up to this many exceptions, it is not worth reading the directory to compare its length.</summary>
    private const int FewExceptions = 64;

    private static readonly string[] ChainKinds =
    [
        ConfigEntryKinds.ServiceDefaults, ConfigEntryKinds.ServiceRouter,
        ConfigEntryKinds.ServiceSplitter, ConfigEntryKinds.ServiceResolver,
    ];

    // One change wakes all feeds that list every service, and all need the same list.
    private readonly ConditionalWeakTable<StateSnapshot, ProxyInput[]> _directories = [];

    // The next list reuses its records, so that feeds which were opened at different times share them too.
    private volatile ProxyInput[] _latest = [];

    /// <summary>One upstream, with the entries of every service that its chain can reach.</summary>
    public static ProxyInput Of(string name, StateSnapshot state, WatchSet? watches)
    {
        List<ConfigEntry> entries = [];
        HashSet<string> seen = [name];
        var pending = new Queue<string>(seen);
        while (pending.TryDequeue(out string? service))
        {
            foreach (ConfigEntry entry in ChainKinds.Select(kind => state.ConfigEntry(kind, service, watches).Entry).OfType<ConfigEntry>())
            {
                entries.Add(entry);
                foreach (string related in entry.RelatedServices().Where(seen.Add))
                {
                    pending.Enqueue(related);
                }
            }
        }

        return new ProxyInput(ProxyInput.Upstream, name, entries)
        {
            VirtualIps = [.. state.VirtualAddresses(name, watches)],
            Frontends = [.. state.Frontends(name, watches)],
        };
    }

    /// <summary>The services that an ingress gateway exposes, in the order of <see cref="ProxyInput.Key"/>.</summary>
    public static IEnumerable<ProxyInput> ExposedBy(string gateway, StateSnapshot state, WatchSet? watches)
    {
        if (state.ConfigEntry(ConfigEntryKinds.IngressGateway, gateway, watches).Entry is not IngressGatewayEntry entry)
        {
            return [];
        }

        bool hasWildcard = entry.Listeners.Any(static listener => listener.Services.Any(static s => s.Name == MeshNames.Wildcard));
        if (hasWildcard)
        {
            WatchAllServices(state, watches);
        }

        return Implicit(state.GatewayServices(gateway).Services.Select(static link => link.Service), state, hasWildcard ? null : watches);
    }

    /// <summary>The services that intentions let a transparent proxy call.</summary>
    /// <remarks>
    /// Intentions are evaluated only for the destinations whose entries name the source or the wildcard. All other destinations have one
    /// verdict: that of the wildcard destination, or the default.
    /// </remarks>
    public ImplicitUpstreams CallableFrom(ProxyQuery query, bool allowsByDefault, StateSnapshot state, WatchSet? watches)
    {
        string source = query.Service;
        IEnumerable<string> naming = state.DestinationsWithSource(source, watches);
        ServiceIntentionsEntry[] wildcard = state.ServiceIntentions(MeshNames.Wildcard, watches) is { } entry ? [entry] : [];
        if (!Allows(source, MeshNames.Wildcard, wildcard, allowsByDefault))
        {
            IEnumerable<string> allowed = naming.Concat(state.DestinationsOpenToAll(watches))
                .Where(name => state.IsMeshService(name, watches))
                .Where(name => Allows(source, name, state.IntentionEntriesTo(name, watches), allowsByDefault));
            return new ImplicitUpstreams(Implicit(allowed, state, watches));
        }

        // A service that denies all callers for an unenforced setting is not in the directory, so only intentions count here.
        HashSet<string> denied = naming.Concat(state.DestinationsWithSource(MeshNames.Wildcard, watches))
            .Where(name => !Allows(source, name, [state.ServiceIntentions(name)!, .. wildcard], allowsByDefault))
            .ToHashSet(StringComparer.Ordinal);

        // Where most services deny the caller, a list of the others is shorter than the exceptions.
        if (query.UsesDirectory && (denied.Count <= FewExceptions || 2 * denied.Count <= Directory(state, watches: null).Length))
        {
            IEnumerable<string> declared = query.Upstreams.Where(name => !denied.Contains(name) && IsInDirectory(name, state, watches));
            return new ImplicitUpstreams(Implicit(declared, state, watches), denied);
        }

        return new ImplicitUpstreams(Directory(state, watches).Where(input => !denied.Contains(input.Service)));
    }

    /// <summary>The services that a caller may call if no intention forbids it, in the order of <see cref="ProxyInput.Key"/>.</summary>
    public ProxyInput[] Directory(StateSnapshot state, WatchSet? watches)
    {
        WatchAllServices(state, watches);
        return _directories.GetValue(state, ReadDirectory);
    }

    /// <summary>The destinations of the directory whose chains reach a peer. It reads and watches only once it is enumerated.</summary>
    public static IEnumerable<ProxyInput> LeadingToPeers(IReadOnlySet<string> excluded, StateSnapshot state, WatchSet? watches)
    {
        IEnumerable<string> peered = state.ConfigEntries(ConfigEntryKinds.ServiceResolver, watches).Entries
            .OfType<ServiceResolverEntry>()
            .Where(static resolver => PeersOf(resolver).Any())
            .Select(static resolver => resolver.Name);
        var pending = new Queue<string>(peered);
        var seen = new HashSet<string>(pending, StringComparer.Ordinal);
        while (pending.TryDequeue(out string? service))
        {
            IEnumerable<string> referrers = state.ConfigEntryView(watches).RelatedTo(service).Select(static entry => entry.Name);
            foreach (string referrer in referrers.Where(seen.Add))
            {
                pending.Enqueue(referrer);
            }

            if (!excluded.Contains(service) && IsInDirectory(service, state, watches))
            {
                yield return Of(service, state, watches);
            }
        }
    }

    /// <summary>The peers that a resolver redirects or fails over to.</summary>
    public static IEnumerable<string> PeersOf(ServiceResolverEntry resolver) =>
        from target in resolver.Failover.Values.SelectMany(static failover => failover.Targets).Append(resolver.Redirect)
        where target is { Peer.Length: > 0 }
        select target.Peer;

    /// <summary>The linked destinations whose intentions deny a transparent proxy by its name.</summary>
    /// <remarks>
    /// A proxy passes calls to unknown addresses through, so it must know these to send their calls to the gateway, which refuses them.
    /// A service's own token can give it any address. If a wildcard source or the default policy counted too, that token could block
    /// or delay the outside calls of every service.
    /// </remarks>
    public static IEnumerable<ProxyInput> DeniedDestinations(string source, bool allowsByDefault, StateSnapshot state, WatchSet? watches)
    {
        return state.DestinationsWithSource(source, watches)
            .Where(name => IsDestination(name) && NamesSource(name) && IsLinked(name))
            .Where(name => !Allows(source, name, state.IntentionEntriesTo(name, watches), allowsByDefault))
            .Select(name => Of(name, state, watches) with { IsImplicit = true, IsDenied = true, VirtualIps = [], Frontends = [] });

        bool IsDestination(string name) =>
            state.ConfigEntry(ConfigEntryKinds.ServiceDefaults, name, watches).Entry is ServiceDefaultsEntry { Destination: not null };

        bool NamesSource(string name) =>
            state.ServiceIntentions(name, watches)?.Sources.Any(own => own.Name == source && own.Peer.Length == 0) == true;

        bool IsLinked(string name) => state.ConfigEntries(ConfigEntryKinds.TerminatingGateway, watches).Entries
            .OfType<TerminatingGatewayEntry>()
            .Any(gateway => GatewayIndex.HasLink(gateway, name) || GatewayIndex.HasLink(gateway, MeshNames.Wildcard));
    }

    private static bool IsInDirectory(string name, StateSnapshot state, WatchSet? watches) =>
        state.IsMeshService(name, watches) && UnenforcedSettings.DenialFor(name, state.ConfigEntryView(watches)) is null;

    private ProxyInput[] ReadDirectory(StateSnapshot state)
    {
        var former = _latest.ToDictionary(static input => input.Service, StringComparer.Ordinal);
        ProxyInput[] inputs = Implicit(state.MeshServices().Where(name => !state.DeniesAllCallers(name)), state, watches: null);
        return _latest = Array.ConvertAll(inputs, Reuse);

        ProxyInput Reuse(ProxyInput input) =>
            former.TryGetValue(input.Service, out ProxyInput? known) && known.IsSame(input) ? known : input;
    }

    /// <summary>A few wide watches, in place of several for each service.</summary>
    private static void WatchAllServices(StateSnapshot state, WatchSet? watches)
    {
        state.WatchMeshServices(watches);
        _ = state.ConfigEntries(ConfigEntryKinds.ProxyDefaults, watches);
        foreach (string kind in ChainKinds)
        {
            _ = state.ConfigEntries(kind, watches);
        }
    }

    /// <summary>In the order of <see cref="ProxyInput.Key"/>.</summary>
    public static ProxyInput[] Implicit(IEnumerable<string> names, StateSnapshot state, WatchSet? watches) =>
    [
        .. names.Distinct(StringComparer.Ordinal)
            .Select(name => Of(name, state, watches) with { IsImplicit = true })
            .OrderBy(static input => input.Key, StringComparer.Ordinal),
    ];

    private static bool Allows(string source, string destination, IReadOnlyList<ServiceIntentionsEntry> entries, bool allowsByDefault) =>
        IntentionSet.Find(destination, entries, allowsByDefault, source) is { HasPermissions: true } or { Connection.Allowed: true };
}
