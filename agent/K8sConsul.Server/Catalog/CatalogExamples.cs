using K8sConsul.Api;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Catalog;

internal static class CatalogExamples
{
    private const string Proxy = """
        {"Node": "[new]", "Address": "127.0.0.1",
         "Service": {"Kind": "connect-proxy", "ID": "[item]", "Service": "[new]", "Port": 1,
           "TaggedAddresses": {"lan": {"Address": "127.0.0.1", "Port": 1}},
           "Proxy": {"DestinationServiceName": "db", "Upstreams": [{"DestinationName": "[item]", "LocalBindPort": 2}]}}}
        """;

    private const string ServiceWithChecks = """
        {"Node": "[new]", "Address": "127.0.0.1", "Service": {"ID": "db", "Service": "[new]", "Tags": ["a"]},
         "Checks": [{"CheckID": "[item]", "ServiceID": "db", "Status": "passing", "Definition": {"Header": {"A": ["b"]}}}]}
        """;

    // A check of the node changes the health of all its instances, and a critical one ends its sessions.
    private const string NodeChecks = """
        {"Node": "big", "SkipNodeUpdate": true,
         "Checks": [{"CheckID": "serfHealth", "Status": "critical"}, {"CheckID": "[item]", "Status": "warning"}]}
        """;

    public static RequestExample[] Register =>
    [
        OnNewNode(Proxy),
        OnNewNode(ServiceWithChecks),
        new(Body: NodeChecks) { Reads = ["/v1/health/node/[body.Node]"] },
        new(Body: """{"Node": "big", "Address": "127.0.0.2", "NodeMeta": {"a": "b"}}""") { Reads = ["/v1/catalog/node/[body.Node]"] },
    ];

    public static RequestExample[] Deregister =>
    [
        new(Body: """{"Node": "big"}"""),
        new(Body: """{"Node": "big", "ServiceID": "web-1"}"""),
        new(Body: """{"Node": "big", "CheckID": "serfHealth"}"""),
    ];

    private static RequestExample OnNewNode(string body) => new(Body: body)
    {
        BodyType = typeof(RegisterRequest),
        Reads =
        [
            "/v1/catalog/node/[body.Node]", "/v1/catalog/node-services/[body.Node]", "/v1/health/node/[body.Node]",
            "/v1/catalog/service/[body.Service.Service]", "/v1/health/service/[body.Service.Service]?merge-central-config",
            "/v1/health/connect/db", "/v1/internal/ui/service-topology/db?kind=",
        ],
        Deletes =
        [
            """PUT /v1/catalog/deregister {"Node": "[body.Node]", "ServiceID": "[body.Service.ID]"}""",
            """PUT /v1/catalog/deregister {"Node": "[body.Node]"}""",
        ],
    };
}
