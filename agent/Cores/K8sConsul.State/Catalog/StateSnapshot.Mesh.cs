using K8sConsul.Mesh;
using K8sConsul.Mesh.ApiEntries;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

/// <content>Virtual IPs, and the services of gateways.</content>
public sealed partial class StateSnapshot
{
    /// <summary>The part of <see cref="MeshIndex"/> that <see cref="WatchMeshServices"/> watches.</summary>
    public ulong MeshServicesIndex => IndexOf(StateTransaction.MeshServicesIndex);

    /// <summary>Moves with config entries, <see cref="MeshServices"/>, their addresses and frontends, and ingress services.</summary>
    public ulong MeshIndex(WatchSet? watches = null) =>
        Math.Max(IndexOf(Schema.ConfigEntries, watches), IndexOf(StateTransaction.MeshServicesIndex, watches));

    public (ulong Index, VirtualIpRecord? Address) VirtualIp(string service, WatchSet? watches = null) => (
        IndexOf(StateTransaction.MeshServicesIndex),
        _tables.Get(Schema.Indexes, new(VirtualIpRecord.RowFamily + service), watches) is { } row ? VirtualIpRecord.Of(row) : null);

    /// <summary>The names that have a virtual IP, spelled as in the certificates of their instances.</summary>
    public IEnumerable<string> MeshServices() => _tables.Prefix(Schema.Indexes, new(VirtualIpRecord.RowFamily))
        .Select(row => MeshSpelling(VirtualIpRecord.Of(row).Service));

    /// <summary>Whether <see cref="MeshServices"/> has this name.</summary>
    public bool IsMeshService(string name, WatchSet? watches = null)
    {
        _ = MeshAddresses(name, watches);
        return VirtualIp(name, watches).Address is { } address && MeshSpelling(address.Service) == name;
    }

    /// <summary>Wakes <paramref name="watches"/> when <see cref="MeshServices"/> or the addresses of any service change.</summary>
    public void WatchMeshServices(WatchSet? watches)
    {
        if (watches is not null)
        {
            // The index ignores the case of names, so it does not move when only a spelling changes.
            _ = IndexOf(StateTransaction.MeshServicesIndex, watches);
            _tables.WatchValues(Schema.Derived.MeshAddresses, watches);
            _tables.WatchValues(Schema.Derived.MeshFrontends, watches);
        }
    }

    /// <summary>A service's virtual IP, then the tagged addresses <c>virtual</c> of its instances.</summary>
    /// <remarks>Those come from registrations, which must not be able to claim another service's virtual IP.</remarks>
    public IEnumerable<string> VirtualAddresses(string service, WatchSet? watches = null) => MeshAddresses(service, watches)
        .Where(row => row.Value.Service == service)
        .Select(static row => row.Value.Address)
        .Where(static address => VirtualIpRecord.OffsetOf(address) is null)
        .Order(StringComparer.Ordinal)
        .Prepend(VirtualIp(service, watches).Address?.Address.ToString())
        .OfType<string>();

    /// <summary>The <see cref="ServiceRecord.Frontends"/> of a service's instances, each once.</summary>
    public IEnumerable<string> Frontends(string service, WatchSet? watches = null) =>
        _tables.Prefix(Schema.Derived.MeshFrontends, TableKey.Under(service), watches)
            .Where(row => row.Value.Service == service)
            .Select(static row => row.Value.Frontend)
            .Order(StringComparer.Ordinal);

    /// <summary>The entries behind <see cref="IntentionsTo"/>.</summary>
    public IReadOnlyList<ServiceIntentionsEntry> IntentionEntriesTo(string service, WatchSet? watches = null)
    {
        if (UnenforcedSettings.DenialFor(service, ConfigEntryView(watches)) is { } denial)
        {
            return [denial];
        }

        ServiceIntentionsEntry?[] entries = [ServiceIntentions(service, watches), ServiceIntentions(MeshNames.Wildcard, watches)];
        return [.. entries.OfType<ServiceIntentionsEntry>()];
    }

    /// <summary>Ordered by service and port, with wildcards expanded.</summary>
    public (ulong Index, IReadOnlyList<GatewayService> Services) GatewayServices(string gateway, WatchSet? watches = null)
    {
        ulong index = Math.Max(MeshIndex(watches), IndexOf(Schema.Services, watches));
        if (ConfigEntry(ConfigEntryKinds.IngressGateway, gateway).Entry is IngressGatewayEntry ingress)
        {
            IEnumerable<string> named = ingress.Listeners.SelectMany(static listener => listener.Services, static (_, s) => s.Name);
            return (index, [.. Expand(named, MeshServices()).SelectMany(service => Links(ingress, service))]);
        }

        if (TerminatingLinks(gateway).Links is { Count: > 0 } links)
        {
            return (index, links);
        }

        return (index, ApiGatewayEntries.Find(gateway, ConfigEntryView()) is { } api ? GatewayService.Of(api) : []);

        static IEnumerable<string> Expand(IEnumerable<string> named, IEnumerable<string> all) => named
            .SelectMany(name => name == MeshNames.Wildcard ? all : [name])
            .Distinct(StringComparer.OrdinalIgnoreCase)
            .Order(StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>The proxies and native instances that serve a name, which compares without case.</summary>
    public RadixRange<ServiceRecord> MeshInstances(string name) => _tables.Prefix(Schema.ServicesByConnect, TableKey.Under(name));

    /// <summary>The instances of the ingress gateways that expose a service.</summary>
    public (ulong Index, IReadOnlyList<HealthRecord> Instances) IngressHealth(string service, WatchSet? watches = null) => GatewayHealth(
        MeshIndex(watches),
        Entries<IngressGatewayEntry>(ConfigEntryKinds.IngressGateway).Where(gateway => Links(gateway, service).Any()),
        watches);

    private (ulong Index, IReadOnlyList<HealthRecord> Instances) GatewayHealth(
        ulong index, IEnumerable<ConfigEntry> gateways, WatchSet? watches)
    {
        List<HealthRecord> found = [];
        foreach (ConfigEntry gateway in gateways)
        {
            (ulong own, IReadOnlyList<HealthRecord> instances) = ServiceHealth(gateway.Name, watches);
            index = Math.Max(index, own);
            found.AddRange(instances.Where(health =>
                health.Service is { MeshName: null } instance && instance.Kind == gateway.Kind && instance.Service == gateway.Name));
        }

        return (index, found);
    }

    /// <summary>A wildcard stands for the services that have a mesh instance and the listener's protocol.</summary>
    private IEnumerable<GatewayService> Links(IngressGatewayEntry gateway, string service)
    {
        foreach ((_, IngressListener listener, IngressService named) in GatewayIndex.FindExposures(gateway, service))
        {
            if (named.Name.Equals(service, StringComparison.OrdinalIgnoreCase))
            {
                yield return new GatewayService(gateway, named.Name, FromWildcard: false) { Listener = listener, Hosts = named.Hosts };
            }
            else if (MeshInstances(service).Any() && ConfigEntryView().ProtocolOf(MeshSpelling(service)) == listener.Protocol)
            {
                yield return new GatewayService(gateway, service, FromWildcard: true) { Listener = listener };
            }
        }
    }

    private RadixRange<Counted<(string Service, string? Address)>> MeshAddresses(string name, WatchSet? watches) =>
        _tables.Prefix(Schema.Derived.MeshAddresses, TableKey.Under(name), watches);

    /// <summary>The catalog and DNS ignore case; config entries and certificates do not.</summary>
    private string MeshSpelling(string name) =>
        MeshInstances(name).Any(instance => instance.MeshName == name) ? name : MeshInstances(name).FirstOrDefault()?.MeshName ?? name;

    private IEnumerable<T> Entries<T>(string kind) => ConfigEntries(kind).Entries.OfType<T>();
}
