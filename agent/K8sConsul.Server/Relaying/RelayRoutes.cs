namespace K8sConsul.Server.Relaying;

/// <summary>What happens to a route's requests while HashiCorp's servers have the data.</summary>
internal enum RelayKind
{
    /// <summary>Status 501 with the reason.</summary>
    Refused,

    /// <summary>Status 404 with the reason. Callers then use Consul's routes instead, as they do with an earlier release.</summary>
    Absent,

    Relayed,

    /// <summary>It is about our servers themselves or about gossip, and is neither relayed nor held.</summary>
    Own,
}

/// <summary>The <see cref="RelayKind"/> of every route that a server dispatches. A test fails for one that is missing.</summary>
internal static class RelayRoutes
{
    private const string Relayed = """
        acl/auth-method acl/auth-method/ acl/auth-methods acl/binding-rule acl/binding-rule/ acl/binding-rules acl/bootstrap acl/clone/
        acl/create acl/destroy/ acl/info/ acl/list acl/login acl/logout acl/policies acl/policy acl/policy/ acl/policy/name/
        acl/replication acl/role acl/role/ acl/role/name/ acl/roles acl/rules/translate acl/rules/translate/ acl/templated-policies
        acl/templated-policy/name/ acl/templated-policy/preview/ acl/token acl/token/ acl/token/self acl/tokens acl/update
        internal/acl/authorize internal/acl/grants

        catalog/connect/ catalog/datacenters catalog/deregister catalog/gateway-services/ catalog/node-services/ catalog/node/
        catalog/nodes catalog/register catalog/service/ catalog/services
        health/checks/ health/connect/ health/ingress/ health/node/ health/service/ health/state/
        coordinate/datacenters coordinate/node/ coordinate/nodes coordinate/update
        query query/ query/*/execute query/*/explain

        kv/ txn snapshot operator/usage
        session/create session/destroy/ session/info/ session/list session/node/ session/renew/

        config config/ discovery-chain/ agent/connect/ca/roots connect/ca/configuration connect/ca/roots
        connect/intentions connect/intentions/ connect/intentions/check connect/intentions/exact connect/intentions/match
        peering/ peering/establish peering/token peerings exported-services imported-services

        internal/ui/exported-services internal/ui/gateway-intentions/ internal/ui/gateway-services-nodes/ internal/ui/node/
        internal/ui/nodes internal/ui/service-topology/ internal/ui/services
        """;

    private const string Own = """
        status/leader status/peers event/fire/ event/list operator/keyring internal/force-leave/
        operator/autopilot/configuration operator/autopilot/health operator/autopilot/state
        operator/raft/configuration operator/raft/peer operator/raft/raise-format operator/raft/transfer-leader
        operator/cluster operator/cluster/kubernetes operator/controller-report operator/findings internal/reports/ internal/ui/traffic
        operator/migration operator/migration/commit operator/migration/hold operator/migration/locks operator/migration/state
        """;

    private const string Absent = """
        kv-changes/ kv-list/ health/history/ internal/address-owner/
        internal/ui/catalog-overview internal/ui/failing-checks internal/ui/oidc-auth-methods internal/ui/service-search
        """;

    private const string Refused = """
        kv-history/ kv-retention/ kv-ttl/ acl/oidc/auth-url acl/oidc/callback
        internal/connect/ca/initialize internal/connect/ca/intermediate internal/connect/ca/leaf/ internal/connect/ca/status
        internal/mesh-gateways internal/proxy-inputs internal/virtual-ip/
        internal/acl/replica/ internal/config-entries/replica internal/replication/catch-up/ internal/query/execute
        internal/peering/end internal/peering/introduce internal/peering/read/ internal/peering/trust
        cluster/join-token cluster/join-token/ cluster/join-tokens cluster/node/ internal/cluster/enrol
        """;

    /// <summary>By the route's path.</summary>
    public static IReadOnlyDictionary<string, RelayKind> All { get; } = Declare();

    public static RelayKind KindOf(string route) => All.GetValueOrDefault(route, RelayKind.Refused);

    private static Dictionary<string, RelayKind> Declare()
    {
        var kinds = new Dictionary<string, RelayKind>(StringComparer.Ordinal);
        Add(Relayed, RelayKind.Relayed);
        Add(Own, RelayKind.Own);
        Add(Absent, RelayKind.Absent);
        Add(Refused, RelayKind.Refused);
        return kinds;

        void Add(string paths, RelayKind kind)
        {
            foreach (string path in paths.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
            {
                kinds.Add("/v1/" + path, kind);
            }
        }
    }
}
