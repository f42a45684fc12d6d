using System.Globalization;
using System.Text;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Local;

/// <summary>
/// The hash that <c>/v1/agent/service/:id</c> blocks on: that of Consul's answer, Go's <c>api.AgentService</c>, so that clients may
/// move between agents of either kind. Hexadecimal without leading zeros.
/// </summary>
internal static class ContentHash
{
    public static string Of(ServiceRecord service) => StructureHash.OfStruct(
        "AgentService",
        ("Kind", StructureHash.Of(service.Kind)),
        ("ID", StructureHash.Of(service.Id)),
        ("Service", StructureHash.Of(service.Service)),
        ("Tags", StructureHash.OfSlice(service.Tags.Select(StructureHash.Of))),
        ("Meta", StructureHash.OfMap((service.Meta ?? StringMap.Empty).Select(static m => (m.Key, StructureHash.Of(m.Value))))),
        ("Port", StructureHash.Of(service.Port)),
        ("Address", StructureHash.Of(service.Address)),
        ("TaggedAddresses", StructureHash.OfMap(service.TaggedAddresses.Select(static t => (t.Name, Of(t))))),
        ("Weights", StructureHash.OfStruct(
            "AgentWeights", ("Passing", StructureHash.Of(service.Weights.Passing)), ("Warning", StructureHash.Of(service.Weights.Warning)))),
        ("EnableTagOverride", StructureHash.Of(service.EnableTagOverride)),
        ("CreateIndex", StructureHash.Of(0)),
        ("ModifyIndex", StructureHash.Of(0)),
        ("ContentHash", StructureHash.Of(NewerFields(service))),
        ("Proxy", service.Kind.Length == 0 ? StructureHash.Nil : Of(service.Proxy ?? new ProxyRecord())),
        ("Connect", !service.ConnectNative ? StructureHash.Nil : StructureHash.OfStruct(
            "AgentServiceConnect", ("Native", StructureHash.Of(value: true)), ("SidecarService", StructureHash.Nil))))
        .ToString("x", CultureInfo.InvariantCulture);

    /// <summary>Empty for a service that Consul 1.8 can describe. Else its JSON, so that new fields need no line in this file.</summary>
    private static string NewerFields(ServiceRecord service)
    {
        if (service.RequiredVersion() == FormatVersion.Initial)
        {
            return string.Empty;
        }

        using var json = new PooledBuffer();
        ApiFields.Write(new GoJsonWriter(json, pretty: false), service, JsonForm.ForOlderReaders);
        return Encoding.UTF8.GetString(json.Span);
    }

    private static ulong Of(TaggedAddress address) =>
        StructureHash.OfStruct("ServiceAddress", ("Address", StructureHash.Of(address.Address)), ("Port", StructureHash.Of(address.Port)));

    private static ulong Of(ProxyRecord proxy) => StructureHash.OfStruct(
        "AgentServiceConnectProxyConfig",
        ("DestinationServiceName", StructureHash.Of(proxy.DestinationServiceName)),
        ("DestinationServiceID", StructureHash.Of(proxy.DestinationServiceId)),
        ("LocalServiceAddress", StructureHash.Of(proxy.LocalServiceAddress)),
        ("LocalServicePort", StructureHash.Of(proxy.LocalServicePort)),
        ("Config", OfConfig(proxy.ConfigJson)),
        ("Upstreams", StructureHash.OfSlice(proxy.Upstreams.Select(Of))),
        ("MeshGateway", OfGateway(proxy.MeshGateway.Mode)),
        ("Expose", StructureHash.OfStruct(
            "ExposeConfig", ("Checks", StructureHash.Of(proxy.Expose.Checks)), ("Paths", StructureHash.OfSlice(proxy.Expose.Paths.Select(Of))))));

    private static ulong Of(UpstreamRecord upstream) => StructureHash.OfStruct(
        "Upstream",
        ("DestinationType", StructureHash.Of(upstream.DestinationType)),
        ("DestinationNamespace", StructureHash.Of(upstream.DestinationNamespace)),
        ("DestinationName", StructureHash.Of(upstream.DestinationName)),
        ("Datacenter", StructureHash.Of(upstream.Datacenter)),
        ("LocalBindAddress", StructureHash.Of(upstream.LocalBindAddress)),
        ("LocalBindPort", StructureHash.Of(upstream.LocalBindPort)),
        ("Config", OfConfig(upstream.ConfigJson)),
        ("MeshGateway", OfGateway(upstream.MeshGateway.Mode)));

    private static ulong Of(ExposePathRecord path) => StructureHash.OfStruct(
        "ExposePath",
        ("ListenerPort", StructureHash.Of(path.ListenerPort)),
        ("Path", StructureHash.Of(path.Path)),
        ("LocalPathPort", StructureHash.Of(path.LocalPathPort)),
        ("Protocol", StructureHash.Of(path.Protocol)),
        ("ParsedFromCheck", StructureHash.Of(path.ParsedFromCheck)));

    private static ulong OfGateway(string mode) => StructureHash.OfStruct("MeshGatewayConfig", ("Mode", StructureHash.Of(mode)));

    /// <summary>An absent map and an empty one have the same hash.</summary>
    private static ulong OfConfig(string json) => json.Length == 0 ? 0 : StructureHash.Of(GoJsonParser.Parse(Encoding.UTF8.GetBytes(json)));
}
