using K8sConsul.Api;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Agent.Api;

/// <summary>All checks are TTL checks, and no variation can change that, so that no generated check calls an address.</summary>
internal static class LocalWriteExamples
{
    private const string Proxy = """
        {"Kind": "connect-proxy", "ID": "[item]", "Name": "[new]", "Port": 1, "Tags": ["a"], "Meta": {"a": "b"},
         "TaggedAddresses": {"lan": {"Address": "127.0.0.1", "Port": 1}},
         "Proxy": {"DestinationServiceName": "db", "Upstreams": [{"DestinationName": "[item]", "LocalBindPort": 2}]}}
        """;

    private const string ServiceWithChecks = """
        {"ID": "db", "Name": "[new]", "Tags": ["a"],
         "Checks": [{"CheckID": "[item]", "Name": "a", "Notes": "a", "Status": "passing", "TTL": "1h"}]}
        """;

    private const string Check = """{"ID": "[item]", "Name": "a", "Notes": "a", "Status": "passing", "TTL": "1h"}""";

    public static RequestExample[] RegisterService =>
    [
        new(Body: Proxy) { BodyType = typeof(ServiceRegistration), Fixed = ["Check", "Checks", "Connect", "Token"] },
        new(Body: ServiceWithChecks) { Name = "service" },
    ];

    public static RequestExample[] RegisterCheck =>
    [
        new(Body: Check) { Name = "check" },
        new(Body: """{"Name": "[new]", "ServiceID": "[service.body.ID]", "TTL": "1h"}"""),
    ];

    public static RequestExample[] DeregisterService => [new("[service.body.ID]")];

    public static RequestExample[] DeregisterCheck => [new("[check.body.ID]")];

    public static RequestExample[] ServiceMaintenance => [new("[service.body.ID]?enable=true&reason=a")];

    public static RequestExample[] NodeMaintenance => [new("?enable=true&reason=a")];

    public static RequestExample[] Report => [new("[check.body.ID]?note=a")];

    public static RequestExample[] Update => [new("[check.body.ID]", """{"Status": "warning", "Output": "a"}""")];
}
