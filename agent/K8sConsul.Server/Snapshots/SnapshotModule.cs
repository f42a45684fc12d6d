using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Clustering.Serving;
using K8sConsul.Server.Modules;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Snapshots;

/// <summary>Saves and restores the whole state as an archive.</summary>
internal sealed class SnapshotModule(ServerContext server, ClusterParts cluster) : IServerModule<SnapshotModule>, IDisposable
{
    private readonly SnapshotEndpoints _snapshots = new(
        cluster.Raft,
        server.Formats,
        new(server.Loggers.CreateLogger<ArchiveImport>()),
        server.Options.Memory,
        server.Time,
        server.Metrics.Raft)
    {
        FindRelease23 = cluster.FindRelease23,
    };

    public SnapshotEndpoints Endpoints => _snapshots;

    public static IEnumerable<ApiRoute> Routes(RouteBinder<SnapshotModule> bind)
    {
        // The state holds every secret, so even reading it needs the right to manage ACLs.
        Permission manage = Permission.To(AclAccess.Write, AclResource.Acl);
        return
        [
            new(
                "/v1/snapshot",
                bind.Get(ApiScope.Server, manage, static m => m._snapshots.SaveAsync).Needing(SnapshotEndpoints.NeedOfSave),
                bind.Put(ApiScope.Leader, manage, static m => m._snapshots.RestoreAsync)
                    .WithoutExamples("its body is an archive").Needing(Need.LeaderRepair))
            {
                BodyBytesMax = SnapshotEndpoints.StateBytesMax,
                StreamsBody = true,
            },
        ];
    }

    public void Dispose() => _snapshots.Dispose();
}
