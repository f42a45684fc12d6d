using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Kv;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.Transactions;

/// <summary>Transactions over keys and the catalog.</summary>
internal sealed class TxnModule(ServerContext server, ClusterParts cluster, KvModule keys, CatalogModule catalog) : IServerModule<TxnModule>
{
    private readonly TxnEndpoints _transactions = new(
        server.Store,
        catalog.Writer,
        cluster.Runner,
        () => cluster.Raft.Freshness,
        cluster.Locks.IsDelayed,
        keys.Stamps,
        keys.FirstUse,
        server.Clock,
        server.Options.Datacenter,
        server.Options.Routes.KvValueBytesMax,
        server.Metrics.Rpc);

    public static IEnumerable<ApiRoute> Routes(RouteBinder<TxnModule> bind)
    {
        long bytesMax = Math.Max(bind.Settings.TxnBytesMax, bind.Settings.KvValueBytesMax);
        Permission write = Permission.CheckedByHandler(AclAccess.Write, AclResource.Key, AclResource.Node, AclResource.Service);
        ApiOperation run = bind.Put(ApiScope.Server, write, static m => m._transactions.RunAsync).WithExamples(TxnExamples.Run);
        return
        [
            new("/v1/txn", run with { OnlyReads = static request => TxnBody.OnlyReads(request.Body.Span) })
            {
                BodyBytesMax = bytesMax,
                BodyTooLarge = bytes => TxnEndpoints.TooLarge(bytes, bytesMax),
                BodyUnreadable = TxnEndpoints.Unreadable,
            },
        ];
    }
}
