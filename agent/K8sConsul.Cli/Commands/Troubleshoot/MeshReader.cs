using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Mesh.Serialization;

namespace K8sConsul.Cli.Commands.Troubleshoot;

/// <summary>The reads of <c>troubleshoot upstream</c>. Each can throw <see cref="ConsulException"/>.</summary>
internal sealed class MeshReader(ConsulClient client, QueryOptions options)
{
    /// <summary>The sidecars of a service, and its instances that need none.</summary>
    public List<ServiceEntry> Instances(string service, string datacenter = "", string filter = "") =>
        client.Send(ProxyApi.MergedInstances(service, options with { Datacenter = datacenter, Filter = filter })).Value;

    /// <summary>Asks the agent in the way that a proxy does.</summary>
    /// <returns>A value of <see cref="InstanceAbsence"/>.</returns>
    public string Absence(string service, string datacenter, string filter = "")
    {
        ConsulRequest<byte[]> request = ProxyApi.Health([(service, datacenter, filter, 0)], TimeSpan.FromSeconds(30));
        object? results = MeshJson.ParseTree(client.Send(ProxyApi.WithAbsences(request, [InstanceAbsence.None])).Value);
        return results is IReadOnlyList<object?> and [IReadOnlyDictionary<string, object?> result]
            && result.GetValueOrDefault("Absence") is string absence
            ? absence
            : InstanceAbsence.None;
    }

    public List<ServiceEntry> Gateways(string name) => client.Send(HealthApi.Service(name, options: options)).Value
        .FindAll(static entry => entry.Service.Kind == ConfigEntryKinds.IngressGateway);

    public IngressGatewayEntry GatewayEntry(string name) =>
        client.Send(ConfigEntryApi.Get(ConfigEntryKinds.IngressGateway, name, options)).Value is { } json
            ? Decode<IngressGatewayEntry>(json)
            : new();

    public DiscoveryChain Chain(UpstreamDefinition upstream)
    {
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

    private static T Decode<T>(JsonElement json)
        where T : IMeshRecord<T> => MeshTree.Decode<T>(MeshJson.ToTree(json));
}
