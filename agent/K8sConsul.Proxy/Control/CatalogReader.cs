using System.Globalization;
using System.Net;
using System.Text.Json;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Control;

/// <summary>Takes the few fields that the proxy needs from a health response, which can be large and changes often.</summary>
internal static class CatalogReader
{
    private const string MaintenancePrefix = "_service_maintenance:";

    /// <param name="service">The identity that the instances must prove. It comes from the query, never from a registration.</param>
    public static List<CatalogInstance> Instances(JsonElement entries, string service, string datacenter) =>
        [.. Items(entries).Select(entry => Instance(entry, service, datacenter)).OfType<CatalogInstance>()];

    /// <returns>One item for each entry, so that the agent's changes fit the list. It is null if the entry cannot be dialed.</returns>
    public static CatalogInstance?[] Entries(JsonElement entries, InstanceQuery query) => Array.ConvertAll(
        Items(entries),
        entry => query.ListsMeshGateways || query.Peer.Length > 0 ? Gateway(entry, query) : Instance(entry, query.Name, query.Datacenter));

    public static JsonElement Member(this JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out JsonElement member) ? member : default;

    /// <returns>Null if absent or empty.</returns>
    public static string? Text(this JsonElement parent, string name) =>
        parent.Member(name) is { ValueKind: JsonValueKind.String } member && member.GetString() is { Length: > 0 } text ? text : null;

    private static CatalogInstance? Instance(JsonElement entry, string service, string datacenter)
    {
        JsonElement registration = entry.Member("Service");
        if ((registration.Text("Address") ?? entry.Member("Node").Text("Address")) is not { } host
            || registration.Number("Port") is not (> 0 and <= ushort.MaxValue and int port))
        {
            return null;
        }

        (int weight, bool isPassing) = Health(entry);
        bool direct = registration.Member("Proxy").Member("TransparentProxy").Member("DialedDirectly").ValueKind == JsonValueKind.True;
        JsonElement tagged = registration.Member("TaggedAddresses");
        bool isNative = registration.Member("Connect").Member("Native").ValueKind == JsonValueKind.True;
        var address = new InstanceAddress(EndPoints.Dial(host, port), service, datacenter) { IsNative = isNative };
        return new CatalogInstance(address, weight, isPassing, direct)
        {
            ServicePort = registration.Member("Proxy").Number("LocalServicePort") ?? 0,
            Mappings = Mappings(tagged),
            ClusterIp = IPAddress.TryParse(tagged.Member("virtual").Text("Address"), out IPAddress? clusterIp) ? clusterIp : null,
            IsLastResort = IsLastResort(entry),
            KubeNode = registration.Member("Meta").Text(PodMeta.Node),
            Locality = LocalityOf(registration) ?? LocalityOf(entry.Member("Node")),
        };
    }

    /// <summary>For the WAN, a gateway's tagged address <c>wan</c> comes first, then its own address, then those of its node.</summary>
    private static CatalogInstance? Gateway(JsonElement entry, InstanceQuery query)
    {
        JsonElement registration = entry.Member("Service");
        JsonElement node = entry.Member("Node");
        JsonElement wan = query.UsesWanAddresses ? registration.Member("TaggedAddresses").Member("wan") : default;
        string? nodeWan = query.UsesWanAddresses ? node.Member("TaggedAddresses").Text("wan") : null;
        string? host = wan.Text("Address") ?? registration.Text("Address") ?? nodeWan ?? node.Text("Address");
        int? port = wan.Text("Address") is not null && wan.Number("Port") > 0 ? wan.Number("Port") : registration.Number("Port");
        if (host is null || port is not (> 0 and <= ushort.MaxValue and int valid))
        {
            return null;
        }

        (int weight, bool isPassing) = Health(entry);
        var address = new InstanceAddress(EndPoints.Dial(host, valid), query.Name, query.Datacenter);
        _ = int.TryParse(registration.Member("Meta").Text(PeerMeta.HealthyInstances), CultureInfo.InvariantCulture, out int behind);
        return new CatalogInstance(address, weight, isPassing)
        {
            IsGateway = true,
            GatewayId = $"{query.Datacenter}/{node.Text("Node")}/{registration.Text("ID")}",
            InstancesBehind = behind,
        };
    }

    private static (int Weight, bool IsPassing) Health(JsonElement entry)
    {
        string?[] statuses = [.. Items(entry.Member("Checks")).Select(static check => check.Text("Status"))];
        bool isPassing = statuses.All(static status => status == "passing");
        int weight = statuses.All(static status => status is "passing" or "warning")
            ? entry.Member("Service").Member("Weights").Number(isPassing ? "Passing" : "Warning") ?? 1
            : 0;
        return (weight, isPassing);
    }

    /// <summary>Termination makes the checks of the service critical. Those of its node and maintenance still count.</summary>
    private static bool IsLastResort(JsonElement entry) =>
        entry.Member("Service").Member("Meta").Text(PodMeta.ServesWhileTerminating) == "true"
        && !Items(entry.Member("Checks")).Any(static check => check.Text("Status") == "critical"
            && (check.Text("ServiceID") is null || check.Text("CheckID")?.StartsWith(MaintenancePrefix, StringComparison.Ordinal) == true));

    private static int? Number(this JsonElement parent, string name) =>
        parent.Member(name) is { ValueKind: JsonValueKind.Number } member && member.TryGetInt32(out int number) ? number : null;

    private static FeedLocality? LocalityOf(JsonElement record)
    {
        JsonElement locality = record.Member("Locality");
        (string? region, string? zone) = (locality.Text("Region"), locality.Text("Zone"));
        return (region ?? zone) is null ? null : new FeedLocality { Region = region ?? string.Empty, Zone = zone ?? string.Empty };
    }

    private static PortMapping[] Mappings(JsonElement tagged) => tagged.ValueKind == JsonValueKind.Object
        ? [.. tagged.EnumerateObject().Select(static it => PortMapping.Parse(it.Name, it.Value.Number("Port") ?? 0)).OfType<PortMapping>()]
        : [];

    private static JsonElement[] Items(JsonElement list) => list.ValueKind == JsonValueKind.Array ? [.. list.EnumerateArray()] : [];
}
