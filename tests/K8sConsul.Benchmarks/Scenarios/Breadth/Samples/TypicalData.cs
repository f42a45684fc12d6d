using static K8sConsul.Benchmarks.Scenarios.Breadth.Samples.Call;

namespace K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

/// <summary>A small datacenter: 10 nodes with an instance of <c>web</c> each, 20 keys, and a few records of every other kind.</summary>
internal static class TypicalData
{
    public const string Rules = """key_prefix \"app/\" { policy = \"write\" } service_prefix \"\" { policy = \"read\" }""";

    public const string LegacyRules = """key \"app/\" { policy = \"write\" }""";

    public static string Value { get; } = new('v', 100);

    public static IEnumerable<HttpCall> All => [.. Catalog, .. Local, .. Mesh, .. Acls];

    private static IEnumerable<HttpCall> Catalog =>
    [
        .. Enumerable.Range(1, 10).Select(static i => Put("/v1/catalog/register", InstanceBody.Registration("web", i, "passing"))),
        .. Enumerable.Range(1, 20).Select(static i => Put($"/v1/kv/app/key-{i}", Value)),
        Put("/v1/catalog/register", """{"Node": "six", "Address": "2001:db8::6"}"""),
        Put("/v1/session/create", """{"Name": "leader", "TTL": "1h"}""").Keep("session"),
        Post("/v1/query", """{"Name": "nearest", "Service": {"Service": "web"}}""").Keep("query"),
        Put("/v1/event/fire/deploy", "v2"),
        Put("/v1/coordinate/update", Coordinate),
    ];

    private static IEnumerable<HttpCall> Local =>
    [
        Put("/v1/agent/service/register", LocalService("api")),
        Put("/v1/agent/check/register", LocalCheck("disk")),
    ];

    private static IEnumerable<HttpCall> Mesh =>
    [
        Put("/v1/config", """{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}"""),
        Put("/v1/config", Router("web")),
        Put("/v1/config", """
            {"Kind": "ingress-gateway", "Name": "edge", "Listeners": [{"Port": 8080, "Protocol": "http", "Services": [{"Name": "web"}]}]}
            """),
        Put("/v1/catalog/register", """
            {"Node": "mesh", "Address": "10.2.0.1", "Service": {"Kind": "ingress-gateway", "Service": "edge", "Port": 8443}}
            """),
        Put("/v1/catalog/register", """
            {"Node": "mesh", "Address": "10.2.0.1",
             "Service": {"Kind": "connect-proxy", "Service": "web-proxy", "Port": 21000, "Proxy": {"DestinationServiceName": "web"}}}
            """),
        Post("/v1/connect/intentions", Intention("api", "web")).Keep("intention"),
    ];

    private static IEnumerable<HttpCall> Acls =>
    [
        Put("/v1/acl/policy", Policy("app")).Keep("policy"),
        Put("/v1/acl/role", Role("team")).Keep("role"),
        Put("/v1/acl/token", Token("pipeline")).Keep("accessor", "AccessorID"),
        Put("/v1/acl/create", LegacyToken("old")).Keep("legacy"),
        Put("/v1/acl/auth-method", AuthMethod("sso", "staff")),
        Put("/v1/acl/binding-rule", BindingRule("staff")).Keep("rule"),
    ];

    public static string Coordinate => """
        {"Node": "web-node-1", "Coord": {"Vec": [0.001, 0, 0, 0, 0, 0, 0, 0], "Error": 0.2, "Adjustment": 0, "Height": 0.0001}}
        """;

    public static string LocalService(string name) => $$$"""
        {"Name": "{{{name}}}", "Port": 9000, "Tags": ["v1"], "Meta": {"zone": "a"}, "Check": {"TTL": "1h", "Status": "passing"}}
        """;

    public static string LocalCheck(string name) => $$"""{"Name": "{{name}}", "TTL": "1h", "Status": "passing"}""";

    public static string Router(string service) => $$$"""
        {"Kind": "service-router", "Name": "{{{service}}}",
         "Routes": [{"Match": {"HTTP": {"PathPrefix": "/admin"}}, "Destination": {"Service": "admin"}}]}
        """;

    public static string Intention(string source, string destination, string description = "") =>
        $$"""{"SourceName": "{{source}}", "DestinationName": "{{destination}}", "Action": "allow", "Description": "{{description}}"}""";

    public static HttpCall Authorize(string source, string destination) => Post("/v1/agent/connect/authorize", $$"""
        {"Target": "{{destination}}", "ClientCertSerial": "04:00",
         "ClientCertURI": "spiffe://11111111-2222-3333-4444-555555555555.consul/ns/default/dc/dc1/svc/{{source}}"}
        """) with
    { Shows = "\"Authorized\":true" };

    public static string Policy(string name) => $$"""{"Name": "{{name}}", "Rules": "{{Rules}}"}""";

    public static string Role(string name) => $$"""{"Name": "{{name}}", "Policies": [{"Name": "app"}]}""";

    public static string Token(string description) => $$"""{"Description": "{{description}}", "Policies": [{"Name": "app"}]}""";

    public static string LegacyToken(string name) => $$"""{"Name": "{{name}}", "Type": "client", "Rules": "{{LegacyRules}}"}""";

    public static string AuthMethod(string name, string description) => $$$"""
        {"Name": "{{{name}}}", "Type": "jwt", "Description": "{{{description}}}",
         "Config": {"JWTValidationPubKeys": ["<jwt-key>"], "BoundIssuer": "https://id.example.com", "BoundAudiences": ["shop"]}}
        """;

    public static string BindingRule(string description) =>
        $$"""{"AuthMethod": "sso", "Description": "{{description}}", "BindType": "role", "BindName": "team"}""";
}
