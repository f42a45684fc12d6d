using K8sConsul.Server.Acl.Endpoints;
using K8sConsul.Server.Autopilot;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Coordinates;
using K8sConsul.Server.Kv;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Peering;
using K8sConsul.Server.PreparedQueries;
using K8sConsul.Server.RaftPeers;
using K8sConsul.Server.Sessions;
using K8sConsul.Server.Snapshots;
using K8sConsul.Server.Summaries;
using K8sConsul.Server.Transactions;
using K8sConsul.Server.Usage;

namespace K8sConsul.Server;

/// <summary>Who handles the calls of <see cref="ClusterRoutes"/> on a server.</summary>
internal sealed record ClusterEndpoints(
    KvEndpoints Kv,
    SessionEndpoints Sessions,
    CatalogEndpoints Catalog,
    HealthEndpoints Health,
    SummaryEndpoints Summaries,
    NodeDumpEndpoints NodeDumps,
    TxnEndpoints Txn,
    CoordinateEndpoints Coordinates,
    StatusEndpoints Status,
    OperatorEndpoints Operator,
    UsageEndpoints Usage,
    AutopilotEndpoints Autopilot,
    OverviewEndpoints Overview,
    OperatorNotes OperatorNotes,
    SnapshotEndpoints Snapshots,
    AclEndpoints Acl,
    CaModule Ca,
    PreparedQueryEndpoints Queries,
    PeeringEndpoints Peerings,
    PeerExchange Peers,
    ConfigEntryModule ConfigEntries,
    MeshCatalogModule MeshCatalog);

/// <summary>Limits of bodies, which the configuration sets.</summary>
/// <param name="KvValueBytesMax"><c>limits.kv_max_value_size</c>.</param>
/// <param name="TxnBytesMax"><c>limits.txn_max_req_len</c>.</param>
public sealed record ClusterLimits(long KvValueBytesMax, long TxnBytesMax);
