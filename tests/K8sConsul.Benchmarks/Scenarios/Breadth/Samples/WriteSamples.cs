using static K8sConsul.Benchmarks.Scenarios.Breadth.Samples.Call;
using static K8sConsul.Benchmarks.Scenarios.Breadth.Samples.Sample;
using static K8sConsul.Benchmarks.Scenarios.Breadth.Samples.TypicalData;

namespace K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

/// <summary>A typical request of each route that writes. Each repetition differs, because a server may skip an equal write.</summary>
internal static class WriteSamples
{
    /// <summary>The key that the server starts with.</summary>
    public const string GossipKey = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=";

    private const string SpareKey = """{"Key": "<key>"}""";

    public static IEnumerable<Sample> All => [.. Keys, .. Catalog, .. Mesh, .. Acls, .. Agent, .. Cluster];

    private static HttpCall Login => Post("/v1/acl/login", """{"AuthMethod": "sso", "BearerToken": "<jwt>"}""") with { Token = "" };

    private static IEnumerable<Sample> Keys =>
    [
        new("kv-write", Put("/v1/kv/written", Value + "<n>")),
        new("kv-acquire", Put("/v1/kv/locks/<n>?acquire=<session>", Value)),
        new("kv-delete", Delete("/v1/kv/gone/<n>")) { Before = Put("/v1/kv/gone/<n>", Value) },
        new("txn-write", Put("/v1/txn", """
            [{"KV": {"Verb": "set", "Key": "txn/<n>/a", "Value": "dmFsdWU="}},
             {"KV": {"Verb": "cas", "Key": "txn/<n>/b", "Value": "dmFsdWU=", "Index": 0}}]
            """)),
        new("session-create", Put("/v1/session/create", """{"Name": "new-<n>", "TTL": "1h"}""")),
        new("session-renew", Put("/v1/session/renew/<session>")),
        Removal("session-destroy", Put("/v1/session/create", """{"TTL": "1h"}"""), Put("/v1/session/destroy/<id>")),
    ];

    private static IEnumerable<Sample> Catalog =>
    [
        new("catalog-register", Put("/v1/catalog/register", InstanceBody.Registration("new-<n>", 1, "passing"))),
        new("catalog-deregister", Put("/v1/catalog/deregister", """{"Node": "gone-<n>-node-1"}"""))
        {
            Before = Put("/v1/catalog/register", InstanceBody.Registration("gone-<n>", 1, "passing")),
        },
        new("query-create", Post("/v1/query", Query("new-<n>"))),
        new("query-update", Put("/v1/query/<query>", Query("changed-<n>"))),
        Removal("query-delete", Post("/v1/query", Query("gone-<n>")), Delete("/v1/query/<id>")),
    ];

    private static IEnumerable<Sample> Mesh =>
    [
        new("config-write-defaults", Put("/v1/config", Defaults("new-<n>"))),
        new("config-write-router", Put("/v1/config", Router("routed-<n>"))),
        new("config-delete", Delete("/v1/config/service-defaults/gone-<n>")) { Before = Put("/v1/config", Defaults("gone-<n>")) },
        new("chain-first-read", Get("/v1/discovery-chain/unread-<n>", "/admin"))
        {
            Before = Put("/v1/config", Router("unread-<n>")),
            Repetitions = 50,
        },
        new("intention-create", Post("/v1/connect/intentions", Intention("api", "new-<n>"))),
        new("intention-update", Put("/v1/connect/intentions/<intention>", Intention("api", "web", "changed-<n>"))),
        Removal("intention-delete", Post("/v1/connect/intentions", Intention("api", "gone-<n>")), Delete("/v1/connect/intentions/<id>")),
        new("ca-leaf-sign", Get("/v1/agent/connect/ca/leaf/new-<n>", "BEGIN CERTIFICATE")) { Repetitions = 20 },
        new("ca-configure", Put("/v1/connect/ca/configuration", """
            {"Provider": "consul", "Config": {"LeafCertTTL": "72h<n>m", "RotationPeriod": "2160h", "IntermediateCertTTL": "8760h"}}
            """))
        {
            Repetitions = 10,
        },
    ];

    private static IEnumerable<Sample> Acls =>
    [
        new("acl-login", Login),
        Removal("acl-logout", Login, Post("/v1/acl/logout") with { Token = "<id>" }, "SecretID"),
        new("acl-policy-create", Put("/v1/acl/policy", Policy("new-<n>"))),
        new("acl-policy-update", Put("/v1/acl/policy/<policy>", $$"""{"Name": "app", "Description": "<n>", "Rules": "{{Rules}}"}""")),
        Removal("acl-policy-delete", Put("/v1/acl/policy", Policy("gone-<n>")), Delete("/v1/acl/policy/<id>")),
        new("acl-role-create", Put("/v1/acl/role", Role("new-<n>"))),
        new("acl-role-update", Put("/v1/acl/role/<role>", Role("changed-<n>"))),
        Removal("acl-role-delete", Put("/v1/acl/role", Role("gone-<n>")), Delete("/v1/acl/role/<id>")),
        new("acl-token-create", Put("/v1/acl/token", Token("new-<n>"))),
        new("acl-token-update", Put("/v1/acl/token/<accessor>", Token("changed-<n>"))),
        new("acl-token-clone", Put("/v1/acl/token/<accessor>/clone", "{}")),
        Removal("acl-token-delete", Put("/v1/acl/token", Token("gone-<n>")), Delete("/v1/acl/token/<id>"), "AccessorID"),
        new("acl-auth-method-create", Put("/v1/acl/auth-method", AuthMethod("new-<n>", "staff"))),
        new("acl-auth-method-update", Put("/v1/acl/auth-method/sso", AuthMethod("sso", "changed-<n>"))),
        new("acl-auth-method-delete", Delete("/v1/acl/auth-method/gone-<n>"))
        {
            Before = Put("/v1/acl/auth-method", AuthMethod("gone-<n>", "staff")),
        },
        new("acl-binding-rule-create", Put("/v1/acl/binding-rule", BindingRule("new-<n>"))),
        new("acl-binding-rule-update", Put("/v1/acl/binding-rule/<rule>", BindingRule("changed-<n>"))),
        Removal("acl-binding-rule-delete", Put("/v1/acl/binding-rule", BindingRule("gone-<n>")), Delete("/v1/acl/binding-rule/<id>")),
        new("acl-legacy-create", Put("/v1/acl/create", LegacyToken("new-<n>"))),
        new("acl-legacy-update", Put("/v1/acl/update", $$"""
            {"ID": "<legacy>", "Name": "changed-<n>", "Type": "client", "Rules": "{{LegacyRules}}"}
            """)),
        new("acl-legacy-clone", Put("/v1/acl/clone/<legacy>")),
        Removal("acl-legacy-destroy", Put("/v1/acl/create", LegacyToken("gone-<n>")), Put("/v1/acl/destroy/<id>")),
    ];

    private static IEnumerable<Sample> Agent =>
    [
        new("agent-check-warn", Put("/v1/agent/check/warn/disk?note=<n>")),
        new("agent-check-fail", Put("/v1/agent/check/fail/disk?note=<n>")),
        new("agent-check-pass", Put("/v1/agent/check/pass/disk?note=<n>")),
        new("agent-check-update", Put("/v1/agent/check/update/disk", """{"Status": "passing", "Output": "<n>"}""")),
        new("agent-maintenance", Put("/v1/agent/maintenance?enable=<odd>")),
        new("agent-service-maintenance", Put("/v1/agent/service/maintenance/api?enable=<odd>")),
        new("agent-reload", Put("/v1/agent/reload")) { Repetitions = 10 },
        new("agent-check-deregister", Put("/v1/agent/check/deregister/gone-<n>"))
        {
            Before = Put("/v1/agent/check/register", LocalCheck("gone-<n>")),
        },
        new("agent-service-deregister", Put("/v1/agent/service/deregister/gone-<n>"))
        {
            Before = Put("/v1/agent/service/register", LocalService("gone-<n>")),
        },
        new("agent-check-register", Put("/v1/agent/check/register", LocalCheck("new-<n>"))),
        new("agent-service-register", Put("/v1/agent/service/register", LocalService("new-<n>"))),
        new("agent-token", Put("/v1/agent/token/replication", """{"Token": "secret-<n>"}""")),
        new("agent-join", Put("/v1/agent/join/<gossip-address>")) { Repetitions = 20 },
    ];

    private static HttpCall InstallKey => Post("/v1/operator/keyring", SpareKey);

    private static IEnumerable<Sample> Cluster =>
    [
        new("event-fire", Put("/v1/event/fire/deploy", "v<n>")),
        new("coordinate-update", Put("/v1/coordinate/update", Coordinate)),
        new("autopilot-configure", Put("/v1/operator/autopilot/configuration", """
            {"CleanupDeadServers": true, "LastContactThreshold": "200ms", "MaxTrailingLogs": 25<n>, "ServerStabilizationTime": "10s"}
            """)),
        new("keyring-install", InstallKey) { Repetitions = 10 },
        new("keyring-remove", Delete("/v1/operator/keyring", SpareKey)) { Repetitions = 10, Before = InstallKey },
        new("keyring-use", Put("/v1/operator/keyring", SpareKey)) { Repetitions = 10, Before = InstallKey },
    ];

    private static string Query(string name) => $$$"""{"Name": "{{{name}}}", "Service": {"Service": "web", "OnlyPassing": true}}""";

    private static string Defaults(string service) => $$"""{"Kind": "service-defaults", "Name": "{{service}}", "Protocol": "http"}""";
}
