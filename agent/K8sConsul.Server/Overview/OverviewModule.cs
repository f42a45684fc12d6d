using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Clustering.Serving;
using K8sConsul.Raft;
using K8sConsul.Server.Acl;
using K8sConsul.Server.Backups;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Peering;
using K8sConsul.Server.Replicas;
using K8sConsul.Server.Reports;
using K8sConsul.State;

namespace K8sConsul.Server.Overview;

/// <summary>The overview of servers, members and recent elections, which is available without a leader too.</summary>
internal sealed class OverviewModule : IServerModule<OverviewModule>
{
    private readonly OverviewEndpoints _overview;
    private readonly OperatorNotes _notes;

    public OverviewModule(
        ServerContext server,
        ClusterParts cluster,
        AclModule acl,
        ConfigEntryModule entries,
        CaModule ca,
        PeeringModule peering,
        ReplicaModule replicas,
        BackupModule backups)
    {
        RaftHostOptions raft = server.Options.Raft;
        var roles = new RoleHistory(id => cluster.Directory.FindById(id.Value!)?.Name ?? id.ToString(), raft.Tick, server.Time);
        cluster.Raft.OnStateChange = roles.Add;
        var vitals = new VitalsReader(
            server.Options,
            cluster.Raft,
            () => acl.ReplicationErrors().Concat(entries.ReplicationErrors()),
            () => ca.VaultProblem,
            server.Time);
        Reporter = new ServerReporter(cluster.Raft, roles, ReadVitals) { RefreshVitalsAsync = vitals.RefreshAsync };
        var reports = new ReportFetcher(Reporter, raft.Self, cluster.Pool, server.Time);
        _notes = new OperatorNotes(server.Time);
        _overview = new OverviewEndpoints(
            cluster.Raft, server.Store, cluster.Directory, cluster.Gossip, reports, _notes, server.Options.ReadLimits, server.Time)
        {
            Strangers = cluster.Strangers,
            WideArea = cluster.WideArea,
            FormatVersionMax = server.Options.FormatVersionMax,
        };

        ServerVitals ReadVitals()
        {
            ServerVitals own = vitals.Read() with { Backups = backups.ReportSaves(), BackupCopies = backups.ReportCopies() };
            if (cluster.Raft.View.Role != RaftRole.Leader)
            {
                return own;
            }

            StateSnapshot state = server.Store.Current;
            FeatureReport gateways = GatewayFindings.Of(state, hasOtherDatacenters: cluster.WideArea.Names.Count > 1);
            return own with { Peerings = peering.Report(state), Gateways = gateways, Replicas = replicas.Monitor.Report() };
        }
    }

    public ServerReporter Reporter { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<OverviewModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Operator);
        Permission write = Permission.To(AclAccess.Write, AclResource.Operator);
        return
        [
            new(
                "/v1/operator/cluster",
                bind.Get(ApiScope.Server, read, static m => m._overview.ReadAsync).Needing(Need.Inspection)),
            new(
                "/v1/operator/cluster/kubernetes",
                bind.Put(ApiScope.Server, write, static m => m._notes.WriteAsync).StoringNothing().Needing(Need.Inspection))
            {
                BodyBytesMax = OperatorNotes.BytesMax,
            },
        ];
    }
}
