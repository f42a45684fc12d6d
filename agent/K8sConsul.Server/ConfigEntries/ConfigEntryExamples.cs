using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Mesh.ApiEntries;

namespace K8sConsul.Server.ConfigEntries;

internal static class ConfigEntryExamples
{
    private const string Pair = "?source=[item]&destination=[new]";
    private const string LegacyIntention = """{"SourceName": "[item]", "DestinationName": "[new]", "Action": "allow"}""";

    /// <summary>At least one for each kind that can be written.</summary>
    public static RequestExample[] Write =>
    [
        Entry<ProxyDefaultsEntry>(ConfigEntryKinds.ProxyDefaults, """ "Config": {"protocol": "http"} """) with { Name = "http" },
        Entry<MeshEntry>(ConfigEntryKinds.Mesh, """ "TransparentProxy": {} """),
        Entry<ServiceDefaultsEntry>(ConfigEntryKinds.ServiceDefaults, """ "UpstreamConfig": {"Overrides": [{"Name": "[item]"}]} """) with
        {
            Name = "defaults",
        },
        Entry<ServiceResolverEntry>(ConfigEntryKinds.ServiceResolver, """ "Subsets": {"a": {"Filter": "Service.Port == 1"}} """),
        HttpEntry<ServiceRouterEntry>(ConfigEntryKinds.ServiceRouter, """ "Routes": [{"Destination": {"Service": "[item]"}}] """),
        HttpEntry<ServiceSplitterEntry>(ConfigEntryKinds.ServiceSplitter, """ "Splits": [{"Weight": 100}, {"Service": "[item]"}] """),
        Entry<ServiceIntentionsEntry>(ConfigEntryKinds.ServiceIntentions, """ "Sources": [{"Name": "[item]", "Action": "allow"}] """),
        HttpEntry<IngressGatewayEntry>(
            ConfigEntryKinds.IngressGateway, """ "Listeners": [{"Port": 1, "Protocol": "http", "Services": [{"Name": "[item]"}]}] """),
        Entry<TerminatingGatewayEntry>(ConfigEntryKinds.TerminatingGateway, """ "Services": [{"Name": "[item]"}] """),
        Entry<ExportedServicesEntry>(
            ConfigEntryKinds.ExportedServices, """ "Services": [{"Name": "[item]", "Consumers": [{"Peer": "[item]"}]}] """),
        Entry<JwtProviderSpec>(ConfigEntryKinds.JwtProvider, """ "JSONWebKeySet": {"Local": {"Filename": "/keys.json"}} """) with
        {
            Fixed = ["JSONWebKeySet"],
        },
        Entry<ApiGatewaySpec>(ConfigEntryKinds.ApiGateway, """ "Listeners": [{"Name": "[item]", "Port": 1, "Protocol": "http"}] """),
        HttpEntry<HttpRouteSpec>(ConfigEntryKinds.HttpRoute, """ "Parents": [{"Name": "a"}], "Rules": [{"Services": [{"Name": "a"}]}] """),
        Entry<TcpRouteSpec>(ConfigEntryKinds.TcpRoute, """ "Parents": [{"Name": "[item]"}], "Services": [{"Name": "a"}] """),
        Entry<FileCertificateSpec>(ConfigEntryKinds.FileSystemCertificate, """ "Certificate": "/a.pem", "PrivateKey": "/a.key" """),
    ];

    public static RequestExample[] Delete => [new("service-defaults/[defaults.body.Name]")];

    public static RequestExample[] CreateIntention => [ById(string.Empty, "[response.ID]") with { Name = "intention" }];

    public static RequestExample[] UpdateIntention => [ById("[intention.response.ID]", "[argument]")];

    public static RequestExample[] DeleteIntention => [new("[intention.response.ID]")];

    public static RequestExample[] UpsertExact =>
    [
        new(Pair, """{"Action": "deny"}""")
        {
            Name = "exact",
            BodyType = typeof(Intention),
            Fixed = ["SourcePeer"],
            Reads = ["/v1/connect/intentions/exact?source=[query.source]&destination=[query.destination]"],
            Deletes = ["DELETE /v1/connect/intentions/exact?source=[query.source]&destination=[query.destination]"],
        },
    ];

    public static RequestExample[] DeleteExact => [new(Pair) { After = ["exact"] }];

    private static RequestExample Entry<T>(string kind, string members)
    {
        string name = ConfigEntryKinds.FixedName(kind) ?? "[new]";
        string path = $"/v1/config/{kind}/{ConfigEntryKinds.FixedName(kind) ?? "[body.Name]"}";
        return new(Body: $$"""{"Kind": "{{kind}}", "Name": "{{name}}", "Meta": {"a": "b"}, {{members}} }""")
        {
            BodyType = typeof(T),
            Reads = [path, $"/v1/config/{kind}", "/v1/discovery-chain/[body.Name]"],
            Deletes = [$"DELETE {path}"],
        };
    }

    private static RequestExample HttpEntry<T>(string kind, string members) => Entry<T>(kind, members) with { After = ["http"] };

    private static RequestExample ById(string target, string id) => new(target, LegacyIntention)
    {
        BodyType = typeof(Intention),
        Reads = [$"/v1/connect/intentions/{id}", "/v1/config/service-intentions"],
        Deletes = [$"DELETE /v1/connect/intentions/{id}"],
    };
}
