namespace K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

/// <summary>The routes that have no sample. A test fails for a route that is neither here nor among the samples.</summary>
internal static class UnsampledRoutes
{
    /// <summary>Routes that both programs have, with the reason why a request cannot be repeated at one server.</summary>
    public static IReadOnlyDictionary<string, string> Reasons { get; } = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["/v1/acl/bootstrap"] = "It succeeds once in a cluster.",
        ["/v1/agent/force-leave/"] = "Each request needs another member that has failed.",
        ["/v1/agent/leave"] = "It ends the agent.",
        ["/v1/agent/monitor"] = "Its response has no end.",
        ["/v1/operator/raft/peer"] = "Each request needs another server to remove.",
    };

    /// <summary>Routes that Consul 1.8.7 does not have.</summary>
    public static IReadOnlyList<string> WithoutCounterpart { get; } =
    [
        "/v1/acl/oidc/auth-url",
        "/v1/acl/oidc/callback",
        "/v1/acl/templated-policies",
        "/v1/acl/templated-policy/name/",
        "/v1/acl/templated-policy/preview/",
        "/v1/agent/connect/proxy-config/",
        "/v1/agent/connect/proxy-health",
        "/v1/agent/connect/report",
        "/v1/agent/diagnosis",
        "/v1/agent/findings",
        "/v1/agent/metrics/stream",
        "/v1/agent/registrator/report",
        "/v1/agent/status",
        "/v1/agent/version",
        "/v1/cluster/join-token",
        "/v1/cluster/join-token/",
        "/v1/cluster/join-tokens",
        "/v1/cluster/node/",
        "/v1/connect/intentions/exact",
        "/v1/exported-services",
        "/v1/health/history/",
        "/v1/imported-services",
        "/v1/internal/peering/end",
        "/v1/internal/peering/introduce",
        "/v1/internal/peering/read/",
        "/v1/internal/peering/trust",
        "/v1/internal/ui/catalog-overview",
        "/v1/internal/ui/exported-services",
        "/v1/internal/ui/failing-checks",
        "/v1/internal/ui/gateway-intentions/",
        "/v1/internal/ui/oidc-auth-methods",
        "/v1/internal/ui/service-search",
        "/v1/internal/ui/service-topology/",
        "/v1/internal/ui/traffic",
        "/v1/kv-changes/",
        "/v1/kv-history/",
        "/v1/kv-list/",
        "/v1/kv-retention/",
        "/v1/kv-ttl/",
        "/v1/operator/autopilot/state",
        "/v1/operator/cluster",
        "/v1/operator/cluster/kubernetes",
        "/v1/operator/controller-report",
        "/v1/operator/findings",
        "/v1/operator/migration",
        "/v1/operator/migration/commit",
        "/v1/operator/migration/hold",
        "/v1/operator/migration/locks",
        "/v1/operator/migration/state",
        "/v1/operator/raft/raise-format",
        "/v1/operator/raft/transfer-leader",
        "/v1/operator/usage",
        "/v1/peering/",
        "/v1/peering/establish",
        "/v1/peering/token",
        "/v1/peerings",
    ];
}
