using K8sConsul.Server.AgentCertificates;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Endpoints;
using K8sConsul.Server.Endpoints.Acl;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Peering;
using K8sConsul.Server.PreparedQueries;

namespace K8sConsul.Server.Api;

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
