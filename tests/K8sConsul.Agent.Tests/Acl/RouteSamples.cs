namespace K8sConsul.Agent.Tests.Acl;

/// <summary>A request that an endpoint understands. Braces stand for what is made anew for each request.</summary>
/// <param name="Rest">Behind the route's path, or in place of its asterisk.</param>
/// <param name="EndsTheAgent">Only who may not do it tries it.</param>
internal sealed record RouteSample(string Method, string Path, string Rest = "", string Body = "", bool EndsTheAgent = false);

internal static class RouteSamples
{
    public const string Intention = """{"SourceName":"{new}","DestinationName":"s1","Action":"deny"}""";

    private const string Coordinate = """{"Node":"n1","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001}}""";
    private const string Autopilot = """{"CleanupDeadServers":true,"LastContactThreshold":"200ms","MaxTrailingLogs":250,"ServerStabilizationTime":"10s"}""";
    private const string Method = """{"Name":"m","Type":"jwt","Config":{"JWKSURL":"https://127.0.0.1:1/"}}""";
    private const string Pair = "?source=a&destination=s1";
    private const string Rule = """{"AuthMethod":"m","BindType":"service","BindName":"x"}""";

    public static readonly RouteSample[] All =
    [
        new("GET", "/v1/kv/", "k"), new("PUT", "/v1/kv/", "new", "x"), new("DELETE", "/v1/kv/", "none"),
        new("GET", "/v1/kv-changes/", "k"), new("GET", "/v1/kv-list/", "k"),
        new("GET", "/v1/kv-retention/"), new("PUT", "/v1/kv-retention/", "{new}"), new("DELETE", "/v1/kv-retention/", "none"),
        new("GET", "/v1/kv-history/", "k"), new("DELETE", "/v1/kv-history/", "k"),
        new("GET", "/v1/kv-ttl/", "k"), new("PUT", "/v1/kv-ttl/", "expiring?ttl=1h", "x"),
        new("PUT", "/v1/session/create"), new("PUT", "/v1/session/destroy/", "{session}"), new("PUT", "/v1/session/renew/", "{session}"),
        new("GET", "/v1/session/info/", "{session}"), new("GET", "/v1/session/node/", "n1"), new("GET", "/v1/session/list"),
        new("PUT", "/v1/catalog/register", Body: """{"Node":"m1","Address":"127.0.0.1","Service":{"Service":"s1"}}"""),
        new("PUT", "/v1/catalog/deregister", Body: """{"Node":"m1","ServiceID":"none"}"""),
        new("GET", "/v1/catalog/datacenters"), new("GET", "/v1/catalog/nodes"), new("GET", "/v1/catalog/services"),
        new("GET", "/v1/catalog/service/", "s1"), new("GET", "/v1/catalog/connect/", "s1"), new("GET", "/v1/catalog/node/", "m1"), new("GET", "/v1/catalog/node-services/", "m1"),
        new("GET", "/v1/health/node/", "n1"), new("GET", "/v1/health/checks/", "web"), new("GET", "/v1/health/state/", "any"),
        new("GET", "/v1/health/service/", "s1"), new("GET", "/v1/health/connect/", "s1"), new("GET", "/v1/internal/ui/services"), new("GET", "/v1/internal/ui/catalog-overview"),
        new("GET", "/v1/internal/ui/nodes"), new("GET", "/v1/internal/ui/node/", "n1"),
        new("PUT", "/v1/txn", Body: """[{"KV":{"Verb":"set","Key":"t","Value":"eA=="}}]"""),
        new("GET", "/v1/coordinate/datacenters"), new("GET", "/v1/coordinate/nodes", "?segment=none"), new("GET", "/v1/coordinate/node/", "none"), new("PUT", "/v1/coordinate/update", Body: Coordinate),
        new("GET", "/v1/query"), new("POST", "/v1/query", Body: """{"Name":"{new}","Service":{"Service":"s1"}}"""),
        new("GET", "/v1/query/", "{query}"), new("PUT", "/v1/query/", "{query}", """{"Name":"{new}","Service":{"Service":"s1"}}"""), new("DELETE", "/v1/query/", "{query}"),
        new("GET", "/v1/query/*/execute", "q"), new("GET", "/v1/query/*/explain", "q"),
        new("GET", "/v1/connect/ca/roots"), new("GET", "/v1/agent/connect/ca/roots"), new("GET", "/v1/agent/connect/ca/leaf/", "web"),
        new("GET", "/v1/connect/ca/configuration"), new("PUT", "/v1/connect/ca/configuration", Body: """{"Provider":"consul"}"""),
        new("GET", "/v1/connect/intentions"), new("POST", "/v1/connect/intentions", Body: Intention),
        new("GET", "/v1/connect/intentions/", "{intention}"), new("PUT", "/v1/connect/intentions/", "{intention}", Intention),
        new("DELETE", "/v1/connect/intentions/", "{intention}"), new("GET", "/v1/connect/intentions/exact", Pair),
        new("PUT", "/v1/connect/intentions/exact", Pair, """{"Action":"deny"}"""), new("DELETE", "/v1/connect/intentions/exact", Pair),
        new("GET", "/v1/connect/intentions/match", "?by=destination&name=s1"), new("GET", "/v1/connect/intentions/check", Pair),
        new("GET", "/v1/discovery-chain/", "s1"), new("POST", "/v1/discovery-chain/", "s1", "{}"),
        new("GET", "/v1/internal/ui/service-topology/", "s1?kind="), new("GET", "/v1/internal/ui/gateway-services-nodes/", "s1"),
        new("GET", "/v1/internal/ui/gateway-intentions/", "s1"),
        new("GET", "/v1/health/history/", "s1"),
        new("GET", "/v1/internal/ui/failing-checks", "?service=s1"), new("GET", "/v1/internal/ui/service-search", "?text=s1"),
        new("GET", "/v1/status/leader"), new("GET", "/v1/status/peers"),
        new("GET", "/v1/operator/raft/configuration"), new("DELETE", "/v1/operator/raft/peer", "?id=none"), new("POST", "/v1/operator/raft/transfer-leader", "?id=none"),
        new("PUT", "/v1/operator/raft/raise-format"),
        new("GET", "/v1/cluster/join-tokens"), new("PUT", "/v1/cluster/join-token"), new("DELETE", "/v1/cluster/node/", "none"),
        new("DELETE", "/v1/cluster/join-token/", "33333333-3333-3333-3333-333333333333"),
        new("GET", "/v1/operator/migration"), new("PUT", "/v1/operator/migration/hold"), new("DELETE", "/v1/operator/migration/hold"),
        new("GET", "/v1/operator/migration/locks"),
        new("GET", "/v1/operator/migration/state"), new("PUT", "/v1/operator/migration/state"), new("PUT", "/v1/operator/migration/commit"),
        new("GET", "/v1/operator/autopilot/configuration"), new("PUT", "/v1/operator/autopilot/configuration", Body: Autopilot),
        new("GET", "/v1/operator/autopilot/health"), new("GET", "/v1/operator/autopilot/state"),
        new("GET", "/v1/operator/usage"), new("GET", "/v1/operator/cluster"), new("PUT", "/v1/operator/cluster/kubernetes", Body: "{}"),
        new("POST", "/v1/peering/token", Body: """{"PeerName":"{new}"}"""), new("POST", "/v1/peering/establish", Body: """{"PeerName":"none","PeeringToken":"none"}"""),
        new("GET", "/v1/peerings"), new("GET", "/v1/peering/", "none"), new("DELETE", "/v1/peering/", "none"),
        new("POST", "/v1/internal/peering/trust"),
        new("POST", "/v1/internal/peering/introduce"), new("POST", "/v1/internal/peering/end"), new("GET", "/v1/internal/peering/read/", "catalog/services"),
        new("PUT", "/v1/config", Body: """{"Kind":"exported-services"}"""), new("GET", "/v1/config/", "exported-services"), new("DELETE", "/v1/config/", "exported-services/default"),
        new("GET", "/v1/exported-services"), new("GET", "/v1/imported-services"), new("GET", "/v1/internal/ui/exported-services", "?peer=west"),
        new("GET", "/v1/snapshot"), new("PUT", "/v1/snapshot", Body: "no archive"),
        new("PUT", "/v1/acl/bootstrap"), new("GET", "/v1/acl/replication"), new("POST", "/v1/acl/rules/translate", Body: """key "a" { policy = "read" }"""),
        new("POST", "/v1/internal/acl/authorize", Body: """[{"Resource":"key","Access":"read","Segment":"k"}]"""),
        new("GET", "/v1/acl/tokens"), new("PUT", "/v1/acl/token", Body: "{}"), new("GET", "/v1/acl/token/self"),
        new("GET", "/v1/acl/token/", "{token}"), new("PUT", "/v1/acl/token/", "{token}", "{}"), new("DELETE", "/v1/acl/token/", "{token}"),
        new("PUT", "/v1/acl/create"), new("PUT", "/v1/acl/update", Body: """{"ID":"{new}"}"""), new("PUT", "/v1/acl/destroy/", "{legacy}"), new("PUT", "/v1/acl/clone/", "{legacy}"),
        new("GET", "/v1/acl/info/", "{legacy}"), new("GET", "/v1/acl/list"), new("GET", "/v1/acl/rules/translate/", "{ruled}"),
        new("GET", "/v1/acl/policies"), new("PUT", "/v1/acl/policy", Body: """{"Name":"{new}"}"""), new("GET", "/v1/acl/policy/name/", "global-management"),
        new("GET", "/v1/acl/policy/", "{policy}"), new("PUT", "/v1/acl/policy/", "{policy}", """{"Name":"{new}"}"""), new("DELETE", "/v1/acl/policy/", "{policy}"),
        new("GET", "/v1/acl/roles"), new("PUT", "/v1/acl/role", Body: """{"Name":"{new}"}"""), new("GET", "/v1/acl/role/name/", "none"),
        new("GET", "/v1/acl/role/", "{role}"), new("PUT", "/v1/acl/role/", "{role}", """{"Name":"{new}"}"""), new("DELETE", "/v1/acl/role/", "{role}"),
        new("GET", "/v1/acl/templated-policies"), new("GET", "/v1/acl/templated-policy/name/", "builtin/service"),
        new("POST", "/v1/acl/templated-policy/preview/", "builtin/service", """{"Name":"web"}"""),
        new("GET", "/v1/acl/auth-methods"), new("PUT", "/v1/acl/auth-method", Body: Method),
        new("GET", "/v1/acl/auth-method/", "m"), new("PUT", "/v1/acl/auth-method/", "m", Method), new("DELETE", "/v1/acl/auth-method/", "none"),
        new("GET", "/v1/acl/binding-rules"), new("PUT", "/v1/acl/binding-rule", Body: Rule),
        new("GET", "/v1/acl/binding-rule/", "{uuid}"), new("PUT", "/v1/acl/binding-rule/", "{uuid}", Rule), new("DELETE", "/v1/acl/binding-rule/", "{uuid}"),
        new("POST", "/v1/acl/login", Body: """{"AuthMethod":"none"}"""), new("POST", "/v1/acl/logout"),
        new("POST", "/v1/acl/oidc/auth-url", Body: """{"AuthMethod":"none"}"""), new("GET", "/v1/internal/ui/oidc-auth-methods"),
        new("POST", "/v1/acl/oidc/callback", Body: """{"AuthMethod":"none"}"""),

        new("GET", "/v1/agent/self"), new("GET", "/v1/agent/members"), new("PUT", "/v1/agent/join/", "127.0.0.1:1"), new("PUT", "/v1/agent/leave", EndsTheAgent: true),
        new("PUT", "/v1/agent/force-leave/", "none"), new("PUT", "/v1/agent/reload"), new("GET", "/v1/agent/monitor"), new("GET", "/v1/agent/host"),
        new("GET", "/v1/agent/version"), new("GET", "/v1/agent/metrics"), new("GET", "/v1/agent/metrics/stream"), new("PUT", "/v1/agent/token/", "replication", """{"Token":""}"""),
        new("GET", "/v1/agent/status"), new("GET", "/v1/agent/diagnosis"),
        new("GET", "/v1/agent/findings"), new("GET", "/v1/operator/findings"), new("GET", "/v1/internal/ui/traffic"),
        new("PUT", "/v1/agent/registrator/report", Body: """{"Kind":"registrator"}"""),
        new("PUT", "/v1/operator/controller-report", Body: """{"Kind":"service-sync"}"""),
        new("PUT", "/v1/agent/connect/report", Body: """{"Kind":"connect-proxy","Service":"web","Instance":"1"}"""),

        // Events arrive a moment later. This one is for no node, so that it cannot change the list between two callers.
        new("PUT", "/v1/event/fire/", "deploy?node=none"), new("GET", "/v1/event/list"),
        new("GET", "/v1/operator/keyring"), new("POST", "/v1/operator/keyring"), new("PUT", "/v1/operator/keyring"), new("DELETE", "/v1/operator/keyring"),
        new("GET", "/v1/agent/services"), new("GET", "/v1/agent/service/", "web"), new("GET", "/v1/agent/checks"),
        new("PUT", "/v1/agent/service/register", Body: """{"Name":"web","Check":{"CheckID":"c","TTL":"1h"}}"""), new("PUT", "/v1/agent/service/deregister/", "{service}"),
        new("PUT", "/v1/agent/service/maintenance/", "web?enable=false"), new("PUT", "/v1/agent/maintenance", "?enable=false"),
        new("PUT", "/v1/agent/check/register", Body: """{"Name":"n","TTL":"1h"}"""), new("PUT", "/v1/agent/check/deregister/", "{check}"),
        new("PUT", "/v1/agent/check/pass/", "c"), new("PUT", "/v1/agent/check/warn/", "c"), new("PUT", "/v1/agent/check/fail/", "c"),
        new("PUT", "/v1/agent/check/update/", "c", """{"Status":"passing"}"""),
        new("GET", "/v1/agent/health/service/id/", "web"), new("GET", "/v1/agent/health/service/name/", "web"),
        new("GET", "/v1/catalog/gateway-services/", "s1"), new("GET", "/v1/health/ingress/", "s1"),
        new("GET", "/v1/agent/connect/proxy-config/", "?service=web"), new("GET", "/v1/agent/connect/proxy-health", "?target=service%3Ds1"),
        new("POST", "/v1/agent/connect/authorize", Body: """{"Target":"web","ClientCertURI":"spiffe://x.consul/ns/default/dc/dc1/svc/s1"}"""),
    ];
}
