using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Mesh.ApiEntries;
using K8sConsul.Mesh.Serialization;
using K8sConsul.Outcomes;

namespace K8sConsul.Cli.Commands.Troubleshoot;

/// <summary>The reads of <c>troubleshoot upstream</c>. Each can throw <see cref="ConsulException"/>.</summary>
/// <remarks>A read also throws if ACLs hide a part of its result, because a conclusion from the rest could be wrong.</remarks>
/// <param name="callerDatacenter">Empty for the agent's.</param>
internal sealed class MeshReader(ConsulClient client, QueryOptions options, string callerDatacenter)
{
    private static readonly TimeSpan _healthWait = TimeSpan.FromSeconds(30);

    /// <summary>The sidecars of a service, and its instances that need none.</summary>
    public List<ServiceEntry> Instances(string service, string datacenter = "", string filter = "") =>
        ReadAll(service, ProxyApi.MergedInstances(service, options with { Datacenter = datacenter, Filter = filter }));

    public List<ServiceEntry> PeerInstances(string service, string peer) =>
        ReadAll(service, HealthApi.Connect(service, options: options with { Peer = peer }));

    /// <summary>Finds out why <see cref="Instances"/> is empty, by widening the query until it has results.</summary>
    /// <returns>A value of <see cref="InstanceAbsence"/>.</returns>
    public string Absence(string service, string datacenter, string filter = "")
    {
        string place = datacenter.Length > 0 ? datacenter : callerDatacenter;
        if (IsHidden(service, place, filter))
        {
            throw Hidden(service);
        }

        if (filter.Length > 0 && Instances(service, place).Count > 0)
        {
            return InstanceAbsence.EmptySubset;
        }

        return PlainInstances(service, place).Count > 0 ? InstanceAbsence.NoSidecar : InstanceAbsence.NoSuchService;
    }

    /// <summary>A service's own instances, and not their sidecars.</summary>
    public List<ServiceEntry> PlainInstances(string service, string datacenter, string filter = "") =>
        ReadAll(service, HealthApi.Service(service, options: options with { Datacenter = datacenter, Filter = filter }));

    public Peering? Peering(string name) => client.Send(PeeringApi.Get(name, options)).Value;

    /// <summary>The instances of an ingress or API gateway.</summary>
    public List<ServiceEntry> Gateways(string name) => ReadAll(name, HealthApi.Service(name, options: options))
        .FindAll(static entry => entry.Service.Kind is ServiceKinds.IngressGateway or ServiceKinds.ApiGateway);

    /// <param name="datacenter">Empty for the caller's.</param>
    public List<ServiceEntry> MeshGateways(string datacenter)
    {
        string place = datacenter.Length > 0 ? datacenter : callerDatacenter;
        var target = new ProxyHealthTarget { Service = ServiceKinds.MeshGateway, Datacenter = place, ListsMeshGateways = true };
        JsonElement result = AskAsProxy(ProxyApi.HealthOf([target], _healthWait));
        if (result.ValueKind != JsonValueKind.Object || !result.TryGetProperty("Instances", out JsonElement instances))
        {
            throw new ConsulException($"the mesh gateways cannot be read: {result}");
        }

        return instances.Deserialize(ConsulJsonContext.Default.ListServiceEntry) ?? [];
    }

    /// <summary>What the proxies of a service or a gateway have reported to the leader.</summary>
    public TrafficSummary? ProxyReports(string service)
    {
        try
        {
            byte[] summary = client.Send(ProxyApi.Traffic(service, options)).Value;
            return JsonSerializer.Deserialize(summary, OutcomeJson.Default.TrafficSummary);
        }
        catch (JsonException invalid)
        {
            throw new ConsulException($"the response is invalid: {invalid.Message}", invalid);
        }
    }

    /// <summary>What the proxies beside the agent have reported to it. The leader learns that some seconds later.</summary>
    /// <returns>Null if the caller is in another datacenter, or the read fails, as it does without <c>agent:read</c>.</returns>
    public Assessment? AgentFindings()
    {
        if (callerDatacenter.Length > 0)
        {
            return null;
        }

        try
        {
            return JsonSerializer.Deserialize(client.Send(ProxyApi.AgentFindings()).Value, OutcomeJson.Default.Assessment);
        }
        catch (Exception failure) when (failure is ConsulException or JsonException)
        {
            // The leader's reports have the same, only later.
            return null;
        }
    }

    /// <returns>Null if the gateway has no config entry.</returns>
    public ApiGatewayEntries? ApiGateway(string name)
    {
        if (client.Send(ConfigEntryApi.Get(ConfigEntryKinds.ApiGateway, name, options)).Value is not { } gateway)
        {
            return null;
        }

        JsonElement[] all = [gateway, .. Routes(ConfigEntryKinds.HttpRoute), .. Routes(ConfigEntryKinds.TcpRoute)];
        var entries = new ConfigEntrySet(all.Select(static json => MeshTree.DecodeEntry(MeshJson.ToTree(json), strict: false)));
        return ApiGatewayEntries.Find(name, entries);

        List<JsonElement> Routes(string kind)
        {
            (List<JsonElement> routes, QueryMeta meta) = client.Send(ConfigEntryApi.List(kind, options));
            return meta.IsFilteredByAcls ? throw new ConsulException("the token needs mesh:read to see the gateway's routes") : routes;
        }
    }

    /// <returns>Null if there is no valid entry of that name.</returns>
    public JwtProvider? Provider(string name) =>
        client.Send(ConfigEntryApi.Get(ConfigEntryKinds.JwtProvider, name, options)).Value is { } json
            ? JwtProvider.Of(MeshTree.DecodeEntry(MeshJson.ToTree(json), strict: false))
            : null;

    /// <summary>Whether a name stands for addresses outside of the catalog. Config entries are the same in all datacenters.</summary>
    public bool IsDestination(string service) =>
        client.Send(ConfigEntryApi.Get(ConfigEntryKinds.ServiceDefaults, service, options)).Value is { } json
        && Decode<ServiceDefaultsEntry>(json).Destination is not null;

    /// <returns>The service's own link, else the wildcard; null if the terminating gateway has neither.</returns>
    public LinkedService? Link(string gateway, string service)
    {
        if (client.Send(ConfigEntryApi.Get(ConfigEntryKinds.TerminatingGateway, gateway, options)).Value is not { } json)
        {
            return null;
        }

        IReadOnlyList<LinkedService> links = Decode<TerminatingGatewayEntry>(json).Services;
        return links.FirstOrDefault(link => link.Name == service) ?? links.FirstOrDefault(static link => link.Name == MeshNames.Wildcard);
    }

    public IngressGatewayEntry GatewayEntry(string name) =>
        client.Send(ConfigEntryApi.Get(ConfigEntryKinds.IngressGateway, name, options)).Value is { } json
            ? Decode<IngressGatewayEntry>(json)
            : new();

    public DiscoveryChain Chain(UpstreamDefinition upstream)
    {
        if (upstream.DestinationPeer.Length > 0)
        {
            return PeerChain(upstream);
        }

        byte[] overrides = MeshJson.Serialize(UpstreamSettings.OverridesOf(upstream));
        byte[] response = client.Send(ProxyApi.DiscoveryChain(upstream.DestinationName, upstream.Datacenter, overrides)).Value;
        return MeshJson.Parse<DiscoveryChainResponse>(response).Chain;
    }

    public IntentionSet Intentions(string source, string destination)
    {
        List<JsonElement> matching = client.Send(IntentionApi.Match("destination", destination, options)).Value;
        bool allowsByDefault = client.Send(IntentionApi.DefaultAllow(source, destination, options)).Value
            ?? throw new ConsulException("the server does not report its default for intentions");
        return new IntentionSet(destination, matching.Select(Decode<Intention>), allowsByDefault);
    }

    public static Dictionary<string, object?> ToConfig(Dictionary<string, JsonElement>? config) =>
        (config ?? []).ToDictionary(static pair => pair.Key, static pair => MeshJson.ToTree(pair.Value), StringComparer.Ordinal);

    /// <summary>No config entry applies to a peer's service, so the servers have no endpoint for its chain.</summary>
    private DiscoveryChain PeerChain(UpstreamDefinition upstream)
    {
        var request = new ChainRequest(upstream.DestinationName, callerDatacenter, "consul")
        {
            Peer = upstream.DestinationPeer,
            Overrides = UpstreamSettings.OverridesOf(upstream),
        };
        return ChainCompiler.TryCompile(new ConfigEntrySet([]), request, out DiscoveryChain? chain, out string? error)
            ? chain
            : throw new ConsulException(error);
    }

    /// <summary>Asks the agent in the way that a proxy does, which also works for a caller without a token.</summary>
    /// <remarks>The agent's other reasons come from its views, which may not have the latest registration yet.</remarks>
    private bool IsHidden(string service, string datacenter, string filter)
    {
        var target = new ProxyHealthTarget { Service = service, Datacenter = datacenter, Filter = filter };
        JsonElement result = AskAsProxy(ProxyApi.WithAbsences(ProxyApi.HealthOf([target], _healthWait), [InstanceAbsence.None]));
        return result.ValueKind == JsonValueKind.Object
            && result.TryGetProperty("Absence", out JsonElement absence)
            && absence.ValueEquals(InstanceAbsence.NotVisible);
    }

    /// <returns>The result for the one target of a health request; undefined if there is none.</returns>
    private JsonElement AskAsProxy(ConsulRequest<byte[]> health)
    {
        using var results = JsonDocument.Parse(client.Send(health).Value);
        return results.RootElement.Clone().EnumerateArray().FirstOrDefault();
    }

    private List<ServiceEntry> ReadAll(string service, ConsulRequest<List<ServiceEntry>> request)
    {
        (List<ServiceEntry> instances, QueryMeta meta) = client.Send(request);
        return meta.IsFilteredByAcls ? throw Hidden(service) : instances;
    }

    private static ConsulException Hidden(string service) =>
        new($"the token cannot see all instances of {service}; it needs service:read on the service and its sidecars, and node:read");

    private static T Decode<T>(JsonElement json)
        where T : IMeshRecord<T> => MeshTree.Decode<T>(MeshJson.ToTree(json));
}
