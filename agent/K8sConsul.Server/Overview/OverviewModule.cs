using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Modules;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Overview;

/// <summary>The overview of servers, members and recent elections, which is available without a leader too.</summary>
internal sealed class OverviewModule : IServerModule<OverviewModule>
{
    private readonly OverviewEndpoints _overview;
    private readonly OperatorNotes _notes;

    public OverviewModule(ServerContext server, ClusterParts cluster)
    {
        RaftHostOptions raft = server.Options.Raft;
        Roles = new RoleHistory(id => cluster.Directory.FindById(id.Value!)?.Name ?? id.ToString(), raft.Tick, server.Time);
        cluster.Raft.OnStateChange = Roles.Add;
        var reports = new ReportFetcher(cluster.Raft, Roles, raft.Self, cluster.Pool, server.Loggers.CreateLogger<ReportFetcher>());
        _notes = new OperatorNotes(server.Time);
        _overview = new OverviewEndpoints(
            cluster.Raft, server.Store, cluster.Directory, cluster.Gossip, reports, _notes, server.Options.ReadLimits, server.Time);
    }

    public RoleHistory Roles { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<OverviewModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Operator);
        Permission write = Permission.To(AclAccess.Write, AclResource.Operator);
        return
        [
            new("/v1/operator/cluster", bind.Get(ApiScope.Server, read, static m => m._overview.ReadAsync)),
            new("/v1/operator/cluster/kubernetes", bind.Put(ApiScope.Server, write, static m => m._notes.WriteAsync))
            {
                BodyBytesMax = OperatorNotes.BytesMax,
            },
        ];
    }
}
