using static K8sConsul.Benchmarks.Scenarios.Breadth.Samples.Call;

namespace K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

/// <summary>A typical request of each route that changes nothing, against the <see cref="TypicalData"/>.</summary>
internal static class ReadSamples
{
    public static IEnumerable<Sample> All => [.. Keys, .. Catalog, .. Agent, .. Mesh, .. Acls, .. Cluster];

    private static IEnumerable<Sample> Keys =>
    [
        new("kv-read", Get("/v1/kv/app/key-1", "app/key-1")),
        new("kv-recurse", Get("/v1/kv/app/?recurse", "app/key-20")),
        new("kv-keys", Get("/v1/kv/app/?keys", "app/key-20")),
        new("kv-missing", Get("/v1/kv/absent", string.Empty) with { Status = 404 }),
        new("txn-read", Put("/v1/txn", """[{"KV": {"Verb": "get", "Key": "app/key-1"}}]""") with { Shows = "app/key-1" }),
        new("session-info", Get("/v1/session/info/<session>", "leader")),
        new("session-list", Get("/v1/session/list", "leader")),
        new("session-node", Get("/v1/session/node/server1", "leader")),
    ];

    private static IEnumerable<Sample> Catalog =>
    [
        new("catalog-datacenters", Get("/v1/catalog/datacenters", "dc1")),
        new("catalog-nodes", Get("/v1/catalog/nodes", "web-node-10")),
        new("catalog-node-read", Get("/v1/catalog/node/web-node-1", "web-1")),
        new("catalog-node-services", Get("/v1/catalog/node-services/web-node-1", "web-1")),
        new("catalog-services", Get("/v1/catalog/services", "web")),
        new("catalog-service-read", Get("/v1/catalog/service/web", "web-10")),
        new("catalog-connect", Get("/v1/catalog/connect/web", "web-proxy")),
        new("catalog-gateway-services", Get("/v1/catalog/gateway-services/edge", "web")),
        new("health-service", Get("/v1/health/service/web?passing", "web-10")),
        new("health-filter", Get("/v1/health/service/web?filter=Service.Meta.zone==a", "web-10")),
        new("health-checks", Get("/v1/health/checks/web", "web-10")),
        new("health-node", Get("/v1/health/node/web-node-1", "web-1")),
        new("health-state", Get("/v1/health/state/passing", "web-10")),
        new("health-connect", Get("/v1/health/connect/web", "web-proxy")),
        new("health-ingress", Get("/v1/health/ingress/web", "edge")),
        new("query-list", Get("/v1/query", "nearest")),
        new("query-read", Get("/v1/query/<query>", "nearest")),
        new("query-execute", Get("/v1/query/nearest/execute", "web-10")),
        new("query-explain", Get("/v1/query/nearest/explain", "nearest")),
        new("ui-nodes", Get("/v1/internal/ui/nodes", "web-node-10")),
        new("ui-node-read", Get("/v1/internal/ui/node/web-node-1", "web-1")),
        new("ui-services", Get("/v1/internal/ui/services", "web")),
        new("ui-gateway-services", Get("/v1/internal/ui/gateway-services-nodes/edge", "web")),
    ];

    private static IEnumerable<Sample> Agent =>
    [
        new("agent-self", Get("/v1/agent/self", "server1")) { Repetitions = 50 },
        new("agent-host", Get("/v1/agent/host", "Memory")) { Repetitions = 20 },
        new("agent-members", Get("/v1/agent/members", "server1")),
        new("agent-metrics-json", Get("/v1/agent/metrics", "Gauges")) { Repetitions = 50 },
        new("agent-metrics-prometheus", Get("/v1/agent/metrics?format=prometheus", "consul_")) { Repetitions = 50 },
        new("agent-checks", Get("/v1/agent/checks", "disk")),
        new("agent-services", Get("/v1/agent/services", "api")),
        new("agent-service-read", Get("/v1/agent/service/api", "api")),
        new("agent-health-by-id", Get("/v1/agent/health/service/id/api", "passing")),
        new("agent-health-by-name", Get("/v1/agent/health/service/name/api", "passing")),
        new("event-list", Get("/v1/event/list", "deploy")),
    ];

    private static IEnumerable<Sample> Mesh =>
    [
        new("config-read", Get("/v1/config/service-router/web", "/admin")),
        new("config-list", Get("/v1/config/service-router", "/admin")),
        new("chain-read", Get("/v1/discovery-chain/web", "/admin")),
        new("chain-override", Post("/v1/discovery-chain/web", """{"OverrideConnectTimeout": "9s"}""") with { Shows = "/admin" }),
        new("ca-configuration", Get("/v1/connect/ca/configuration", "Provider")),
        new("ca-roots", Get("/v1/connect/ca/roots", "BEGIN CERTIFICATE")),
        new("ca-agent-roots", Get("/v1/agent/connect/ca/roots", "BEGIN CERTIFICATE")),
        new("ca-leaf-read", Get("/v1/agent/connect/ca/leaf/web", "BEGIN CERTIFICATE")),
        new("intention-list", Get("/v1/connect/intentions", "api")),
        new("intention-read", Get("/v1/connect/intentions/<intention>", "api")),
        new("intention-check", Get("/v1/connect/intentions/check?source=api&destination=web", "true")),
        new("intention-match", Get("/v1/connect/intentions/match?by=destination&name=web", "api")),
        new("intention-authorize", TypicalData.Authorize("api", "web")) { Repetitions = 200 },
    ];

    private static IEnumerable<Sample> Acls =>
    [
        new("acl-policies", Get("/v1/acl/policies", "app")),
        new("acl-policy-read", Get("/v1/acl/policy/<policy>", "key_prefix")),
        new("acl-policy-by-name", Get("/v1/acl/policy/name/app", "key_prefix")),
        new("acl-roles", Get("/v1/acl/roles", "team")),
        new("acl-role-read", Get("/v1/acl/role/<role>", "team")),
        new("acl-role-by-name", Get("/v1/acl/role/name/team", "team")),
        new("acl-tokens", Get("/v1/acl/tokens", "pipeline")),
        new("acl-token-read", Get("/v1/acl/token/<accessor>", "pipeline")),
        new("acl-token-self", Get("/v1/acl/token/self", "global-management")),
        new("acl-auth-methods", Get("/v1/acl/auth-methods", "sso")),
        new("acl-auth-method-read", Get("/v1/acl/auth-method/sso", "BoundIssuer")),
        new("acl-binding-rules", Get("/v1/acl/binding-rules", "team")),
        new("acl-binding-rule-read", Get("/v1/acl/binding-rule/<rule>", "team")),
        new("acl-replication", Get("/v1/acl/replication", "Enabled")),
        new("acl-legacy-list", Get("/v1/acl/list", "old")),
        new("acl-legacy-info", Get("/v1/acl/info/<legacy>", "old")),
        new("acl-translate-token", Get("/v1/acl/rules/translate/<id>", "key_prefix"))
        {
            Before = Get("/v1/acl/token/self", "AccessorID").Keep("id", "AccessorID") with { Token = "<legacy>" },
        },
        new("acl-translate-rules", Post("/v1/acl/rules/translate", """key "app/" { policy = "write" }""") with { Shows = "key_prefix" }),
        new("acl-authorize", Post("/v1/internal/acl/authorize", """[{"Resource": "key", "Segment": "app/", "Access": "read"}]""")),
        new("acl-denied", Get("/v1/kv/private", "Permission denied") with { Token = "<legacy>", Status = 403 }),
    ];

    private static IEnumerable<Sample> Cluster =>
    [
        new("status-leader", Get("/v1/status/leader", "127.0.0.1")),
        new("status-peers", Get("/v1/status/peers", "127.0.0.1")),
        new("raft-configuration", Get("/v1/operator/raft/configuration", "server1")),
        new("autopilot-configuration", Get("/v1/operator/autopilot/configuration", "CleanupDeadServers")),
        new("autopilot-health", Get("/v1/operator/autopilot/health", "server1")),
        new("keyring-list", Get("/v1/operator/keyring", "NumNodes")) { Repetitions = 20 },
        new("coordinate-datacenters", Get("/v1/coordinate/datacenters", "dc1")),
        new("coordinate-nodes", Get("/v1/coordinate/nodes", "web-node-1")),
        new("coordinate-node-read", Get("/v1/coordinate/node/web-node-1", "web-node-1")),
        new("snapshot-save-small", Get("/v1/snapshot", string.Empty)) { Repetitions = 10 },
        new("bad-json", Put("/v1/catalog/register", """{"Node": "a", "Address": """) with { Status = 400 }) { Repetitions = 200 },
    ];
}
