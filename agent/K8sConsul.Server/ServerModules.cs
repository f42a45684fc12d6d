using K8sConsul.Api;
using K8sConsul.Server.Acl;
using K8sConsul.Server.Assessments;
using K8sConsul.Server.Autopilot;
using K8sConsul.Server.Backups;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Coordinates;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.ExternalChecks;
using K8sConsul.Server.FormatVersioning;
using K8sConsul.Server.Joining;
using K8sConsul.Server.Kv;
using K8sConsul.Server.KvChanges;
using K8sConsul.Server.KvHistory;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Peering;
using K8sConsul.Server.PreparedQueries;
using K8sConsul.Server.RaftPeers;
using K8sConsul.Server.Relaying;
using K8sConsul.Server.Replicas;
using K8sConsul.Server.Replication;
using K8sConsul.Server.Sessions;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Snapshots;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Summaries;
using K8sConsul.Server.Timelines;
using K8sConsul.Server.Transactions;
using K8sConsul.Server.Usage;

namespace K8sConsul.Server;

/// <summary>The list of a server's features.</summary>
public static class ServerModules
{
    /// <summary>The routes of all features, without handlers. A client agent needs their methods and limits at its HTTP port.</summary>
    public static IEnumerable<ApiRoute> RoutesForClients(RouteSettings settings)
    {
        using var modules = new ModuleList(settings, parts: null);
        AddAll(modules);
        return modules.Routes;
    }

    internal static ModuleList Create(ServerContext server, ClusterParts cluster)
    {
        var modules = new ModuleList(server.Options.Routes, (server, cluster));
        AddAll(modules);
        return modules;
    }

    /// <summary>A module may use those above it.</summary>
    private static void AddAll(ModuleList modules)
    {
        modules.Add((server, cluster) => new AclModule(server, cluster));
        modules.Add((server, cluster) => new SessionModule(server));
        modules.Add((server, cluster) => new KvModule(server, cluster.Gate, cluster.Locks.IsDelayed));
        modules.Add((server, cluster) => new KvHistoryModule(server, cluster, modules.Get<KvModule>()));
        modules.Add((server, cluster) => new KvChangeModule(server, cluster));
        modules.Add((server, cluster) => new ExternalCheckModule(server));
        modules.Add((server, cluster) => new CatalogModule(server, cluster.WideArea, cluster.Gossip, modules.Get<ExternalCheckModule>()));
        modules.Add((server, cluster) => new TxnModule(server, cluster, modules.Get<KvModule>(), modules.Get<CatalogModule>()));
        modules.Add((server, cluster) => new CoordinateModule(server, cluster.WideArea));
        modules.Add((server, cluster) => new AutopilotModule(server, cluster));
        modules.Add((server, cluster) => new RaftPeerModule(cluster, modules.Get<AutopilotModule>()));
        modules.Add((server, cluster) => new FormatModule(server));
        modules.Add((server, cluster) => new JoinModule(server, cluster));
        modules.Add((server, cluster) => new UsageModule(server, cluster, RemoteApi(server, cluster, peerRead: null)));
        modules.Add((server, cluster) => new SnapshotModule(server, cluster));
        modules.Add((server, cluster) => new BackupModule(server, cluster, modules.Get<SnapshotModule>()));
        modules.Add((server, cluster) => new RelayModule(server, cluster, modules.Get<SnapshotModule>()));
        modules.Add((server, cluster) => new PeeringModule(server, cluster, RouterOf(server, modules.Get<CatalogModule>())));
        modules.Add((server, cluster) => new PreparedQueryModule(
            server, cluster, RemoteApi(server, cluster, modules.Get<PeeringModule>().Read)));
        modules.Add((server, cluster) => new CaModule(
            server, cluster.Dispatcher.InvokeAsync, cluster.Gate.FindAuthorizerAsync, () => cluster.Gossip.Lan().All));
        modules.Add((server, cluster) => new ConfigEntryModule(server, modules.Get<CaModule>().Endpoints.EnsureInitializedAsync));
        modules.Add((server, cluster) => new ReplicationModule(
            server, cluster, modules.Get<AclModule>(), modules.Get<ConfigEntryModule>()));
        modules.Add((server, cluster) => new ReplicaModule(server, cluster));
        modules.Add((server, cluster) => new OverviewModule(
            server,
            cluster,
            modules.Get<AclModule>(),
            modules.Get<ConfigEntryModule>(),
            modules.Get<CaModule>(),
            modules.Get<PeeringModule>(),
            modules.Get<ReplicaModule>(),
            modules.Get<BackupModule>()));
        modules.Add((server, cluster) => new FindingModule(server, cluster));
        modules.Add((server, cluster) => new MeshCatalogModule(server));
        modules.Add((server, cluster) => new TimelineModule(server, cluster.Raft));
        modules.Add((server, cluster) => new SummaryModule(
            server,
            new FailureTimes(server.Store, () => cluster.Raft.Freshness, server.Time),
            new StartingServices(server.Store, () => cluster.Raft.Freshness, server.Time),
            modules.Get<TimelineModule>().Timeline));
        modules.Add((server, cluster) => new SubscriptionModule(server, cluster, modules.Get<MeshCatalogModule>().Topics));
    }

    /// <summary>For a module that sends requests to other datacenters or to peers. Those need the routes, but no local handlers.</summary>
    private static ServerApi RemoteApi(ServerContext server, ClusterParts cluster, ApiOperation? peerRead) =>
        new(cluster.Dispatcher, new ApiRouter(RoutesForClients(server.Options.Routes)), peerRead);

    private static ApiRouter RouterOf(ServerContext server, CatalogModule catalog) =>
        new(CatalogModule.Routes(new RouteBinder<CatalogModule>(catalog, server.Options.Routes)));
}
