using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Modules;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.PreparedQueries;

/// <summary>Prepared queries: their definitions and their execution.</summary>
internal sealed class PreparedQueryModule : IServerModule<PreparedQueryModule>
{
    /// <summary>A definition holds only some names and tags.</summary>
    private const long BodyBytesMax = 512 * 1024;

    private readonly PreparedQueryEndpoints _queries;

    /// <param name="remote">Sends requests to other datacenters and to peers.</param>
    public PreparedQueryModule(ServerContext server, ClusterParts cluster, IClusterApi remote)
    {
        var executor = new QueryExecutor(
            server.Reader,
            cluster.Authorizers.ResolveAsync,
            remote,
            cluster.WideArea,
            server.Options.Datacenter,
            Random.Shared.Shuffle,
            server.Loggers.CreateLogger<QueryExecutor>());
        _queries = new PreparedQueryEndpoints(server.Reader, server.Log, executor, server.Metrics.PreparedQueries);
    }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<PreparedQueryModule> bind)
    {
        Permission read = Permission.CheckedByHandler(AclAccess.Read, AclResource.Query);
        Permission write = Permission.CheckedByHandler(AclAccess.Write, AclResource.Query);
        Permission seeInstances = Permission.Filtered(AclResource.Node, AclResource.Service);
        return
        [
            new(
                "/v1/query",
                bind.Get(ApiScope.Read, Permission.Filtered(AclResource.Query), static m => m._queries.ListAsync),
                bind.Post(ApiScope.Leader, write, static m => m._queries.CreateAsync).WithExamples(PreparedQueryExamples.Create))
            {
                BodyBytesMax = BodyBytesMax,
            },
            new(
                "/v1/query/",
                bind.Get(ApiScope.Read, read, static m => m._queries.ReadAsync),
                bind.Put(ApiScope.Leader, write, static m => m._queries.UpdateAsync).WithExamples(PreparedQueryExamples.Update),
                bind.Delete(ApiScope.Leader, write, static m => m._queries.DeleteAsync).WithExamples(PreparedQueryExamples.Delete))
            {
                BodyBytesMax = BodyBytesMax,
                HandlerChecksMethod = true,
            },
            new("/v1/query/*/execute", bind.Get(ApiScope.Read, seeInstances, static m => m._queries.ExecuteAsync)) { HandlerChecksMethod = true },
            new("/v1/query/*/explain", bind.Get(ApiScope.Read, read, static m => m._queries.ExplainAsync)) { HandlerChecksMethod = true },
            new(QueryExecutor.RemotePath, bind.Post(ApiScope.Read, seeInstances, static m => m._queries.ExecuteForOthersAsync))
            {
                BodyBytesMax = BodyBytesMax,
                IsInternal = true,
            },
        ];
    }
}
