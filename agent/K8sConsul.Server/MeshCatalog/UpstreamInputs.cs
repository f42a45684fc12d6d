using System.Runtime.CompilerServices;
using K8sConsul.Mesh;
using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>Finds the <see cref="ProxyInput.Upstream"/> inputs of proxies. Each read watches only what can change its result.</summary>
internal sealed class UpstreamInputs
{
    private static readonly string[] ChainKinds =
    [
        ConfigEntryKinds.ServiceDefaults, ConfigEntryKinds.ServiceRouter,
        ConfigEntryKinds.ServiceSplitter, ConfigEntryKinds.ServiceResolver,
    ];

    // Where proxies may call every service, one change wakes all their feeds, and all need the same list.
    private readonly ConditionalWeakTable<StateSnapshot, ProxyInput[]> _allServices = [];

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

    /// <summary>The services that intentions let a transparent proxy call, in the order of <see cref="ProxyInput.Key"/>.</summary>
    /// <remarks>
    /// Intentions are evaluated only for the destinations whose entries name the source or the wildcard. All other destinations have one
    /// verdict: that of the wildcard destination, or the default.
    /// </remarks>
    public IEnumerable<ProxyInput> CallableFrom(string source, bool allowsByDefault, StateSnapshot state, WatchSet? watches)
    {
        IEnumerable<string> naming = state.DestinationsWithSource(source, watches);
        ServiceIntentionsEntry? wildcard = state.ServiceIntentions(MeshNames.Wildcard, watches);
        if (!Allows(source, MeshNames.Wildcard, wildcard is null ? [] : [wildcard], allowsByDefault))
        {
            IEnumerable<string> allowed = naming.Concat(state.DestinationsOpenToAll(watches))
                .Where(destination => state.IsMeshService(destination, watches) && MayCall(destination, watches));
            return Implicit(allowed, state, watches);
        }

        WatchAllServices(state, watches);
        HashSet<string> denied =
            [.. naming.Concat(state.DestinationsWithSource(MeshNames.Wildcard, watches)).Where(name => !MayCall(name, entryWatches: null))];
        return _allServices.GetValue(state, AllServices).Where(input => !denied.Contains(input.Service));

        bool MayCall(string destination, WatchSet? entryWatches) =>
            Allows(source, destination, state.IntentionEntriesTo(destination, entryWatches), allowsByDefault);
    }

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
            .Any(gateway => gateway.Services.Any(link => link.Name == name || link.Name == MeshNames.Wildcard));
    }

    /// <summary>The services that a caller may call if no intention forbids it.</summary>
    private static ProxyInput[] AllServices(StateSnapshot state) =>
        Implicit(state.MeshServices().Where(name => !state.DeniesAllCallers(name)), state, watches: null);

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

    /// <summary>Compiles only the sources that can apply to this caller, because a destination can have thousands.</summary>
    private static bool Allows(string source, string destination, IReadOnlyList<ServiceIntentionsEntry> entries, bool allowsByDefault)
    {
        IEnumerable<Intention> intentions = entries
            .Select(entry => entry with { Sources = [.. entry.Sources.Where(own => own.Name == source || own.Name == MeshNames.Wildcard)] })
            .SelectMany(static entry => entry.ToIntentions())
            .Order(Intention.ByPrecedence);
        return new IntentionSet(destination, intentions, allowsByDefault).For(source)
            is { HasPermissions: true } or { Connection.Allowed: true };
    }
}
