using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.Api;
using K8sConsul.Server.Acl.Endpoints;
using K8sConsul.Server.Acl.Replication;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Kv;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Peering;
using K8sConsul.Server.PreparedQueries;
using K8sConsul.Server.Snapshots;
using K8sConsul.Server.Transactions;

namespace K8sConsul.Server;

/// <summary>
/// The cluster's endpoints, one line each: path, method, who answers, what the caller's token must grant, handler. Servers bind the handlers;
/// a client has the same table without them, for the methods and limits that its HTTP edge must know.
/// </summary>
public static class ClusterRoutes
{
    /// <summary>Of a prepared query's definition, which has some names and tags.</summary>
    private const long QueryBytesMax = 512 * 1024;

    /// <summary>The largest policy, with room for JSON escapes.</summary>
    private const long AclBytesMax = 2 * RuleText.BytesMax;

    public static IEnumerable<ApiRoute> ForClients(ClusterLimits limits) => Of(limits, endpoints: null);

    internal static IEnumerable<ApiRoute> Of(ClusterLimits limits, ClusterEndpoints? endpoints)
    {
        long txnBytesMax = Math.Max(limits.TxnBytesMax, limits.KvValueBytesMax);
        var bind = new RouteBinder<ClusterEndpoints>(endpoints);
        return
        [
            new ApiRoute(
                "/v1/kv/",
                Get(ApiScope.Read, Permission.AskedByHandler(AclAccess.Read, AclResource.Key), static e => e.Kv.GetAsync),
                Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Key, static r => r.Argument), static e => e.Kv.PutAsync),
                Delete(ApiScope.Leader, Permission.AskedByHandler(AclAccess.Write, AclResource.Key), static e => e.Kv.DeleteAsync))
            {
                BodyBytesMax = limits.KvValueBytesMax,
                BodyTooLarge = bytes => KvEndpoints.TooLarge(bytes, limits.KvValueBytesMax),
                BodyUnreadable = KvEndpoints.Unreadable,
                TellsFailedReads = false,
            },

            new ApiRoute("/v1/session/create", Put(ApiScope.Leader, Permission.AskedByHandler(AclAccess.Write, AclResource.Session), static e => e.Sessions.CreateAsync)),
            new ApiRoute("/v1/session/destroy/", Put(ApiScope.Leader, Permission.AskedByHandler(AclAccess.Write, AclResource.Session), static e => e.Sessions.DestroyAsync)),
            new ApiRoute("/v1/session/renew/", Put(ApiScope.Leader, Permission.AskedByHandler(AclAccess.Write, AclResource.Session), static e => e.Sessions.RenewAsync)),
            new ApiRoute("/v1/session/info/", Get(ApiScope.Read, Permission.ToSee(AclResource.Session), static e => e.Sessions.InfoAsync)),
            new ApiRoute("/v1/session/node/", Get(ApiScope.Read, Permission.ToSee(AclResource.Session), static e => e.Sessions.NodeAsync)),
            new ApiRoute("/v1/session/list", Get(ApiScope.Read, Permission.ToSee(AclResource.Session), static e => e.Sessions.ListAsync)),

            // These name the datacenter in their body, or are about all of them.
            new ApiRoute("/v1/catalog/register", Put(ApiScope.Leader, Permission.AskedByHandler(AclAccess.Write, AclResource.Node, AclResource.Service), static e => e.Catalog.RegisterAsync)) { IgnoresDatacenter = true },
            new ApiRoute("/v1/catalog/deregister", Put(ApiScope.Leader, Permission.AskedByHandler(AclAccess.Write, AclResource.Node, AclResource.Service), static e => e.Catalog.DeregisterAsync)) { IgnoresDatacenter = true },
            new ApiRoute("/v1/catalog/datacenters", Get(ApiScope.Server, Permission.Open, static e => e.Catalog.DatacentersAsync)) { IgnoresDatacenter = true },

            new ApiRoute("/v1/catalog/nodes", Get(ApiScope.Read, Permission.ToSee(AclResource.Node), static e => e.Catalog.NodesAsync)),
            new ApiRoute("/v1/catalog/services", Get(ApiScope.Read, Permission.ToSee(AclResource.Service), static e => e.Catalog.ServicesAsync)),
            new ApiRoute("/v1/catalog/service/", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Catalog.ServiceAsync)),
            new ApiRoute("/v1/catalog/connect/", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Catalog.ConnectAsync)),
            new ApiRoute("/v1/catalog/node/", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Catalog.NodeAsync)),
            new ApiRoute("/v1/catalog/node-services/", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Catalog.NodeServicesAsync)),
            new ApiRoute(CatalogEndpoints.AddressOwnerPath, Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Catalog.AddressOwnerAsync)) { IsInternal = true },

            new ApiRoute("/v1/health/node/", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Health.NodeAsync)),
            new ApiRoute("/v1/health/checks/", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Health.ChecksAsync)),
            new ApiRoute("/v1/health/state/", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Health.StateAsync)),
            new ApiRoute("/v1/health/service/", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Health.ServiceAsync)),
            new ApiRoute("/v1/health/connect/", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Health.ConnectAsync)),
            new ApiRoute(
                "/v1/health/ingress/",
                Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Health.IngressAsync)),
            new ApiRoute("/v1/internal/ui/services", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Summaries.ServicesAsync)),
            new ApiRoute("/v1/internal/ui/catalog-overview", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Operator), static e => e.Summaries.OverviewAsync)),
            new ApiRoute("/v1/internal/ui/nodes", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.NodeDumps.ListAsync)),
            new ApiRoute("/v1/internal/ui/node/", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.NodeDumps.ReadAsync)),

            new ApiRoute("/v1/txn", Put(ApiScope.Server, Permission.AskedByHandler(AclAccess.Write, AclResource.Key, AclResource.Node, AclResource.Service), static e => e.Txn.RunAsync))
            {
                BodyBytesMax = txnBytesMax,
                BodyTooLarge = bytes => TxnEndpoints.TooLarge(bytes, txnBytesMax),
                BodyUnreadable = TxnEndpoints.Unreadable,
            },

            new ApiRoute(
                "/v1/query",
                Get(ApiScope.Read, Permission.ToSee(AclResource.Query), static e => e.Queries.ListAsync),
                Post(ApiScope.Leader, Permission.AskedByHandler(AclAccess.Write, AclResource.Query), static e => e.Queries.CreateAsync))
            {
                BodyBytesMax = QueryBytesMax,
            },
            new ApiRoute(
                "/v1/query/",
                Get(ApiScope.Read, Permission.AskedByHandler(AclAccess.Read, AclResource.Query), static e => e.Queries.ReadAsync),
                Put(ApiScope.Leader, Permission.AskedByHandler(AclAccess.Write, AclResource.Query), static e => e.Queries.UpdateAsync),
                Delete(ApiScope.Leader, Permission.AskedByHandler(AclAccess.Write, AclResource.Query), static e => e.Queries.DeleteAsync))
            {
                BodyBytesMax = QueryBytesMax,
                JudgesMethods = true,
            },
            new ApiRoute("/v1/query/*/execute", Get(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Queries.ExecuteAsync)) { JudgesMethods = true },
            new ApiRoute("/v1/query/*/explain", Get(ApiScope.Read, Permission.AskedByHandler(AclAccess.Read, AclResource.Query), static e => e.Queries.ExplainAsync)) { JudgesMethods = true },
            new ApiRoute(QueryExecutor.RemotePath, Post(ApiScope.Read, Permission.ToSee(AclResource.Node, AclResource.Service), static e => e.Queries.ExecuteForOthersAsync))
            {
                BodyBytesMax = QueryBytesMax,
                IsInternal = true,
            },

            new ApiRoute("/v1/coordinate/datacenters", Get(ApiScope.Server, Permission.Open, static e => e.Coordinates.DatacentersAsync)) { IgnoresDatacenter = true },
            new ApiRoute("/v1/coordinate/nodes", Get(ApiScope.Read, Permission.ToSee(AclResource.Node), static e => e.Coordinates.NodesAsync)),
            new ApiRoute("/v1/coordinate/node/", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Node, static r => r.Argument), static e => e.Coordinates.NodeAsync)),
            new ApiRoute("/v1/coordinate/update", Put(ApiScope.Leader, Permission.AskedByHandler(AclAccess.Write, AclResource.Node), static e => e.Coordinates.UpdateAsync)),

            new ApiRoute("/v1/status/leader", Get(ApiScope.Server, Permission.Open, static e => e.Status.LeaderAsync)),
            new ApiRoute("/v1/status/peers", Get(ApiScope.Server, Permission.Open, static e => e.Status.PeersAsync)),

            new ApiRoute("/v1/operator/raft/configuration", Get(ApiScope.Server, Permission.To(AclAccess.Read, AclResource.Operator), static e => e.Operator.ConfigurationAsync)),
            new ApiRoute("/v1/operator/raft/peer", Delete(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Operator), static e => e.Operator.RemovePeerAsync)),
            new ApiRoute("/v1/operator/raft/transfer-leader", Post(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Operator), static e => e.Operator.TransferAsync)),
            new ApiRoute("/v1/operator/usage", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Operator), static e => e.Usage.ReadAsync)),
            new ApiRoute(
                "/v1/operator/autopilot/configuration",
                Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Operator), static e => e.Autopilot.ConfigurationAsync),
                Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Operator), static e => e.Autopilot.ConfigureAsync))
            {
                TellsFailedReads = false,
            },
            new ApiRoute("/v1/operator/autopilot/health", Get(ApiScope.Leader, Permission.To(AclAccess.Read, AclResource.Operator), static e => e.Autopilot.HealthAsync)),
            new ApiRoute("/v1/operator/autopilot/state", Get(ApiScope.Leader, Permission.To(AclAccess.Read, AclResource.Operator), static e => e.Autopilot.StateAsync)),

            new ApiRoute("/v1/operator/cluster", Get(ApiScope.Server, Permission.To(AclAccess.Read, AclResource.Operator), static e => e.Overview.ReadAsync)),
            new ApiRoute("/v1/operator/cluster/kubernetes", Put(ApiScope.Server, Permission.To(AclAccess.Write, AclResource.Operator), static e => e.OperatorNotes.WriteAsync))
            {
                BodyBytesMax = OperatorNotes.BytesMax,
            },

            new ApiRoute("/v1/peering/token", Post(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Peering), static e => e.Peerings.TokenAsync)) { NeedsPeering = true, BodyBytesMax = PeeringBody.BytesMax },
            new ApiRoute("/v1/peering/establish", Post(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Peering), static e => e.Peerings.EstablishAsync)) { NeedsPeering = true, BodyBytesMax = PeeringBody.BytesMax },
            new ApiRoute("/v1/peerings", Get(ApiScope.Leader, Permission.To(AclAccess.Read, AclResource.Peering), static e => e.Peerings.ListAsync)) { NeedsPeering = true },
            new ApiRoute(
                "/v1/peering/",
                Get(ApiScope.Leader, Permission.To(AclAccess.Read, AclResource.Peering), static e => e.Peerings.ReadAsync),
                Delete(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Peering), static e => e.Peerings.DeleteAsync)) { NeedsPeering = true },

            new ApiRoute("/v1/imported-services", Get(ApiScope.Leader, Permission.To(AclAccess.Read, AclResource.Mesh), static e => e.Peerings.ImportedAsync)) { NeedsPeering = true },

            // For other clusters: they show the secret of the peering, which the handlers ask for.
            new ApiRoute(PeeringApi.BetweenPeers + "introduce", Post(ApiScope.Leader, Permission.Open, static e => e.Peers.IntroduceAsync)) { NeedsPeering = true, BodyBytesMax = PeeringBody.BytesMax, IgnoresDatacenter = true },
            new ApiRoute(PeeringApi.BetweenPeers + "end", Post(ApiScope.Leader, Permission.Open, static e => e.Peers.EndAsync)) { NeedsPeering = true, BodyBytesMax = 0, IgnoresDatacenter = true },
            new ApiRoute(PeeringApi.BetweenPeers + "read/", Get(ApiScope.Read, Permission.Open, static e => e.Peers.ReadAsync)) { NeedsPeering = true, IgnoresDatacenter = true },

            .. ConfigEntryModule.Routes(new(endpoints?.ConfigEntries)),
            .. MeshCatalogModule.Routes(new(endpoints?.MeshCatalog)),

            // The whole state holds every secret: who takes it or replaces it manages the cluster.
            new ApiRoute(
                "/v1/snapshot",
                Get(ApiScope.Server, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Snapshots.SaveAsync),
                Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Snapshots.RestoreAsync))
            {
                BodyBytesMax = SnapshotEndpoints.StateBytesMax,
                StreamsBody = true,
            },

            .. CaModule.Routes(new(endpoints?.Ca)),

            AclOfPrimary("bootstrap", Put(ApiScope.Leader, Permission.Open, static e => e.Acl.System.BootstrapAsync)),
            Acl("replication", Get(ApiScope.Server, Permission.Open, static e => e.Acl.System.ReplicationAsync)),
            Acl("rules/translate", Post(ApiScope.Server, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.System.TranslateAsync)),
            new ApiRoute("/v1/acl/rules/translate/", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.LegacyTokens.TranslateAsync)) { NeedsAcls = true, TellsFailedReads = false },
            new ApiRoute("/v1/internal/acl/authorize", Post(ApiScope.Server, Permission.Open, static e => e.Acl.System.AuthorizeAsync)) { NeedsAcls = true },
            new ApiRoute(AclReplicaEndpoints.Path, Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.Replica.ReadAsync)) { IsInternal = true, NeedsAcls = true },
            new ApiRoute(AclSystemEndpoints.GrantsPath, Get(ApiScope.Server, Permission.AnyToken, static e => e.Acl.System.GrantsAsync)) { IsInternal = true, NeedsAcls = true },

            AclToken("tokens", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.Tokens.ListAsync)),
            Acl("token", Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.Tokens.CreateAsync)),
            AclToken("token/self", Get(ApiScope.Read, Permission.Open, static e => e.Acl.Tokens.ReadSelfAsync)),
            AclToken(
                "token/",
                Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.Tokens.ReadAsync),
                Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.Tokens.UpdateAsync),
                Delete(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.Tokens.DeleteAsync)),

            // Of before Consul 1.4. Who lists tokens sees their secrets; who asks for one knows its secret.
            AclOfPrimary("create", Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.LegacyTokens.CreateAsync)),
            AclOfPrimary("update", Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.LegacyTokens.UpdateAsync)),
            AclOfPrimary("destroy/", Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.LegacyTokens.DestroyAsync)),
            AclOfPrimary("clone/", Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.LegacyTokens.CloneAsync)),
            Acl("info/", Get(ApiScope.Read, Permission.Open, static e => e.Acl.LegacyTokens.InfoAsync)),
            Acl("list", Get(ApiScope.Read, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.LegacyTokens.ListAsync)),

            Acl("policies", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.Policies.ListAsync)),
            AclOfPrimary("policy", Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.Policies.CreateAsync)),
            Acl("policy/name/", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.Policies.ReadByNameAsync)),
            AclOfPrimary(
                "policy/",
                Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.Policies.ReadAsync),
                Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.Policies.UpdateAsync),
                Delete(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.Policies.DeleteAsync)),

            Acl("roles", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.Roles.ListAsync)),
            AclOfPrimary("role", Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.Roles.CreateAsync)),
            Acl("role/name/", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.Roles.ReadByNameAsync)),
            AclOfPrimary(
                "role/",
                Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.Roles.ReadAsync),
                Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.Roles.UpdateAsync),
                Delete(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.Roles.DeleteAsync)),

            Acl("templated-policies", Get(ApiScope.Server, Permission.To(AclAccess.Read, AclResource.Acl), static _ => TemplatedPolicyEndpoints.ListAsync)),
            Acl("templated-policy/name/", Get(ApiScope.Server, Permission.To(AclAccess.Read, AclResource.Acl), static _ => TemplatedPolicyEndpoints.ReadAsync)),
            Acl("templated-policy/preview/", Post(ApiScope.Server, Permission.To(AclAccess.Read, AclResource.Acl), static _ => TemplatedPolicyEndpoints.PreviewAsync)),

            Acl("auth-methods", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.AuthMethods.ListAsync)),
            Acl("auth-method", Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.AuthMethods.CreateAsync)),
            Acl(
                "auth-method/",
                Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.AuthMethods.ReadAsync),
                Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.AuthMethods.UpdateAsync),
                Delete(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.AuthMethods.DeleteAsync)),

            Acl("binding-rules", Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.BindingRules.ListAsync)),
            Acl("binding-rule", Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.BindingRules.CreateAsync)),
            Acl(
                "binding-rule/",
                Get(ApiScope.Read, Permission.To(AclAccess.Read, AclResource.Acl), static e => e.Acl.BindingRules.ReadAsync),
                Put(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.BindingRules.UpdateAsync),
                Delete(ApiScope.Leader, Permission.To(AclAccess.Write, AclResource.Acl), static e => e.Acl.BindingRules.DeleteAsync)),

            Acl("login", Post(ApiScope.Leader, Permission.Open, static e => e.Acl.Logins.LoginAsync)),
            Acl("logout", Post(ApiScope.Leader, Permission.Open, static e => e.Acl.Logins.LogoutAsync)),
        ];

        ApiOperation Get(ApiScope scope, Permission permission, Func<ClusterEndpoints, ApiHandler> handler) =>
            bind.Get(scope, permission, handler);
        ApiOperation Put(ApiScope scope, Permission permission, Func<ClusterEndpoints, ApiHandler> handler) =>
            bind.Put(scope, permission, handler);
        ApiOperation Post(ApiScope scope, Permission permission, Func<ClusterEndpoints, ApiHandler> handler) =>
            bind.Post(scope, permission, handler);
        ApiOperation Delete(ApiScope scope, Permission permission, Func<ClusterEndpoints, ApiHandler> handler) =>
            bind.Delete(scope, permission, handler);
    }

    private static ApiRoute Acl(string path, params ApiOperation[] operations) =>
        new("/v1/acl/" + path, operations) { NeedsAcls = true, BodyBytesMax = AclBytesMax };

    private static ApiRoute AclOfPrimary(string path, params ApiOperation[] operations) =>
        new("/v1/acl/" + path, operations) { NeedsAcls = true, BodyBytesMax = AclBytesMax, Primary = PrimaryShare.Writes };

    private static ApiRoute AclToken(string path, params ApiOperation[] operations) =>
        new("/v1/acl/" + path, operations) { NeedsAcls = true, BodyBytesMax = AclBytesMax, Primary = PrimaryShare.TokenReads };
}
