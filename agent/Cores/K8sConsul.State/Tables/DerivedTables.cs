using System.Net;
using K8sConsul.Mesh;
using K8sConsul.State.Limits;
using K8sConsul.State.Records;

namespace K8sConsul.State;

/// <summary>
/// The part of the <see cref="Schema"/> that exists only so that the cost of a read or write follows its result, not the size of a table.
/// None of it is stored. Only <see cref="ServicesByAddress"/> has a row for each instance.
/// </summary>
internal sealed class DerivedTables
{
    public DerivedTables()
    {
        Schema.Indexes.HasExactWatches = true;
        Schema.ConfigEntries.HasExactWatches = true;
        Schema.IntentionsBySource.HasExactWatches = true;
        MeshAddresses.HasExactWatches = true;

        // The name of an index is composed for its row.
        Schema.Indexes.BytesOfValue = static row => 64 + (2L * row.Name.Length);
        Schema.Nodes.Derivations = [.. Schema.Nodes.Derivations, MemoryReserve.OnNodeChanged];
        Schema.Services.Derivations = [.. Schema.Services.Derivations, ServiceCheckTally.OnServiceChanged, MemoryReserve.OnServiceChanged];
        Schema.Checks.Derivations = [.. Schema.Checks.Derivations, ServiceCheckTally.OnCheckChanged, MemoryReserve.OnCheckChanged];
        Schema.Kv.Derivations = [.. Schema.Kv.Derivations, KvJournalWriter.OnKeyChanged, MemoryReserve.OnKeyChanged];
    }

    /// <summary>The part of the <see cref="MemoryReserve"/> for the release of locks.</summary>
    public Lookup<Sum> LockReserve { get; } = Schema.DeclareSum();

    /// <summary>The part of the <see cref="MemoryReserve"/> for what a snapshot repeats.</summary>
    public Lookup<Sum> CopyReserve { get; } = Schema.DeclareSum();

    public Lookup<NodeRecord> NodesByAddress { get; } =
        Schema.Declare(Schema.Nodes, static node => TableKey.OfAny(Canonical(node.Address), node.Node));

    /// <summary>Without the instances that use the address of their node.</summary>
    public Lookup<ServiceRecord> ServicesByAddress { get; } = Schema.Declare(
        Schema.Services,
        static service => service.Address.Length == 0
            ? default
            : new(Canonical(service.Address), service.Service, service.Node) { Text = service.Id });

    /// <summary>The instances of each name, as it is spelled.</summary>
    public Tally<string> ServiceNames { get; } =
        Schema.DeclareTally<ServiceRecord, string>(Schema.Services, static service => [service.Service], TableKey.Exact);

    /// <summary>In the order of <see cref="ServiceNames"/>.</summary>
    public Tally<(string Service, string Tag)> ServiceTags { get; } = Schema.DeclareTally<ServiceRecord, (string Service, string Tag)>(
        Schema.Services,
        static service => [.. service.Tags.Select(tag => (service.Service, tag))],
        static tag => TableKey.Exact(TableKey.Pair(tag.Service, tag.Tag)));

    public Tally<InstanceKind> InstanceKinds { get; } = Schema.DeclareTally<ServiceRecord, InstanceKind>(
        Schema.Services,
        static service => [new(service.Kind, service.ConnectNative, IsServer(service))],
        static kind => new(kind.IsNative ? "native" : string.Empty, kind.IsServer ? "server" : string.Empty) { Text = kind.Kind });

    /// <summary>The names that the wildcard of a terminating gateway stands for: not of proxies, native instances or servers.</summary>
    public Tally<string> OrdinaryServices { get; } = Schema.DeclareTally<ServiceRecord, string>(
        Schema.Services,
        static service => service is { Kind: "", ConnectNative: false } && !IsServer(service) ? [service.Service] : [],
        static name => new(name) { Text = name });

    /// <summary>The names under which mesh gateways are registered, as they are spelled.</summary>
    public Tally<string> MeshGatewayNames { get; } = Schema.DeclareTally<ServiceRecord, string>(
        Schema.Services, static service => service.Kind == ServiceKinds.MeshGateway ? [service.Service] : [], TableKey.Exact);

    /// <summary>The names of the proxies whose registrations set the mesh gateway mode <c>local</c>.</summary>
    public Tally<string> LocalGatewayUsers { get; } = Schema.DeclareTally<ServiceRecord, string>(
        Schema.Services,
        static service => service.Proxy is { } proxy
            && (proxy.MeshGateway.Mode == MeshGatewayModes.Local
                || proxy.Upstreams.Any(static upstream => upstream.MeshGateway.Mode == MeshGatewayModes.Local))
            ? [service.Service]
            : [],
        TableKey.Exact);

    /// <inheritdoc cref="ServiceCheckTally"/>
    public Tally<(string Service, string Status)> ServiceChecks { get; } =
        Schema.DeclareTally<(string Service, string Status)>(static checks => new(checks.Status) { Text = checks.Service });

    public Tally<(string Name, string Status)> CheckNames { get; } = Schema.DeclareTally<CheckRecord, (string Name, string Status)>(
        Schema.Checks,
        static check => [(check.Name, check.Status)],
        static check => TableKey.Exact(TableKey.Pair(check.Name, check.Status)));

    /// <summary>The <see cref="ServiceRecord.ClusterAddress"/> of each mesh-capable instance, under the name that it serves.</summary>
    public Tally<(string Service, string? Address)> MeshAddresses { get; } =
        Schema.DeclareTally<ServiceRecord, (string Service, string? Address)>(
            Schema.Services,
            static service => service.MeshName is { } name ? [(name, service.ClusterAddress)] : [],
            static mesh => MeshAddressKey(mesh.Service, mesh.Address, spelling: mesh.Service));

    /// <summary>The <see cref="ServiceRecord.Frontends"/> of each mesh-capable instance, under the name that it serves.</summary>
    public Tally<(string Service, string Frontend)> MeshFrontends { get; } =
        Schema.DeclareTally<ServiceRecord, (string Service, string Frontend)>(
            Schema.Services,
            static service => service.MeshName is { } name ? [.. service.Frontends().Select(frontend => (name, frontend))] : [],
            static mesh => MeshAddressKey(mesh.Service, mesh.Frontend, spelling: mesh.Service));

    public Tally<MeshMember> MeshMembers { get; } = Schema.DeclareTally<ServiceRecord, MeshMember>(
        Schema.Services,
        static service => service switch
        {
            { Kind: "connect-proxy", Proxy: { } proxy } => [new(proxy.DestinationServiceName, proxy.Mode)],
            { ConnectNative: true } => [new(service.Service, ProxyMode: null)],
            _ => [],
        },
        static member => new(member.Service, member.ProxyMode is null ? "native" : "proxy")
        {
            Text = TableKey.Pair(member.Service, member.ProxyMode ?? string.Empty),
        });

    public Tally<DeclaredUpstream> UpstreamsByCaller { get; } = Schema.DeclareTally<ServiceRecord, DeclaredUpstream>(
        Schema.Services,
        UpstreamsOf,
        static link => TableKey.Exact(TableKey.Pair(link.Caller, TableKey.Pair(link.Upstream, link.Datacenter))));

    public Tally<DeclaredUpstream> UpstreamsByName { get; } = Schema.DeclareTally<ServiceRecord, DeclaredUpstream>(
        Schema.Services,
        UpstreamsOf,
        static link => TableKey.Exact(TableKey.Pair(link.Upstream, TableKey.Pair(link.Caller, link.Datacenter))));

    /// <summary>Names that are equal without case share the key of <see cref="EntriesNamed"/>.</summary>
    public Lookup<ConfigEntry> EntriesByName { get; } =
        Schema.Declare(Schema.ConfigEntries, static entry => new(entry.Name.ToUpperInvariant(), entry.Kind) { Text = entry.Name });

    /// <summary>Routers, splitters and resolvers, under each of their <see cref="ConfigEntry.RelatedServices"/>.</summary>
    public Lookup<ConfigEntry> EntriesByRelatedService { get; } = Schema.DeclareMany(
        Schema.ConfigEntries,
        static entry => entry.RelatedServices().Select(service => new TableKey(service, entry.Kind) { Text = entry.Name }));

    /// <summary>The intentions that have a wildcard source which does not simply deny.</summary>
    public Lookup<ConfigEntry> IntentionsOpenToAll { get; } = Schema.Declare(
        Schema.ConfigEntries, static entry => Schema.SourcesOf(entry).Any(IsOpenToAll) ? TableKey.Exact(entry.Name) : default);

    /// <summary>How many records of each table have <see cref="NulNames"/>. Readers filter only while it is not empty.</summary>
    public Tally<string> TablesWithNulNames { get; } = NulNames.DeclareTally();

    public static TableKey EntriesNamed(string name) => TableKey.Under(name.ToUpperInvariant());

    /// <param name="spelling">Empty gives the prefix of all spellings of the name.</param>
    public static TableKey MeshAddressKey(string service, string? address, string spelling) =>
        new(service) { Text = TableKey.Pair(address is null ? string.Empty : "=" + address, spelling) };

    /// <summary>An IPv6 address can be written in many ways, and be an IPv4 address itself; an IPv4 address is written in one.</summary>
    public static string Canonical(string address) =>
        address.Contains(':', StringComparison.Ordinal) && IPAddress.TryParse(address, out IPAddress? parsed)
            ? (parsed.IsIPv4MappedToIPv6 ? parsed.MapToIPv4() : parsed).ToString()
            : address;

    private static DeclaredUpstream[] UpstreamsOf(ServiceRecord service)
    {
        if (service is not { Kind: "connect-proxy", Proxy: { } proxy })
        {
            return [];
        }

        return
        [
            .. from upstream in proxy.Upstreams
               where upstream is { DestinationType: not "prepared_query", DestinationPeer: "" }
               select new DeclaredUpstream(proxy.DestinationServiceName, upstream.DestinationName, upstream.Datacenter),
        ];
    }

    private static bool IsServer(ServiceRecord service) => service.Service == "consul";

    private static bool IsOpenToAll(IntentionSource source) =>
        source.Name == MeshNames.Wildcard && (source.Action == Intention.Allow || source.Permissions.Count > 0);
}
