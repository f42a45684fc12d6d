using System.Net;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Go;
using K8sConsul.Loops;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Rpc;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Settings;

/// <summary>The settings that a server gets from its agent. Defaults are Consul's; names in brackets are its configuration keys.</summary>
public sealed record ConsulServerOptions
{
    public required string NodeName { get; init; }

    public required string NodeId { get; init; }

    public required string Datacenter { get; init; }

    /// <summary>Where the RPC port listens (<c>bind_addr</c>, <c>ports.server</c>).</summary>
    public required IPEndPoint RpcBind { get; init; }

    /// <summary>The address at which other servers reach the RPC port (<c>advertise_addr</c>).</summary>
    public required IPEndPoint RpcAdvertise { get; init; }

    /// <summary>The directory for the Raft log and snapshots; null keeps everything in memory (<c>-dev</c>).</summary>
    public string? DataDirectory { get; init; }

    public required RaftHostOptions Raft { get; init; }

    /// <summary>The budget that the server shares with the rest of its agent.</summary>
    public required MemoryBudget Memory { get; init; }

    /// <summary>The board on which the whole agent counts the outcomes of its jobs.</summary>
    public JobBoard Jobs { get; init; } = JobBoard.Unread();

    /// <summary>The owner of all background loops of the agent.</summary>
    public required LoopOwner Loops { get; init; }

    /// <summary>Become a cluster of one when there is no log yet.</summary>
    public bool Bootstrap { get; init; }

    /// <summary>With <see cref="Bootstrap"/>, the server first looks for a cluster at its LAN join addresses.</summary>
    public bool HasJoinAddresses { get; init; }

    /// <summary>Servers to wait for before the first election; 0 waits to be added to a cluster.</summary>
    public int BootstrapExpect { get; init; }

    /// <summary>The cluster does not begin to use a higher format version (<c>max_format_version</c>); null for no limit.</summary>
    public FormatVersion? FormatVersionMax { get; init; }

    /// <summary>How long a failed node stays in the catalog, unless it has asked for another time.</summary>
    public TimeSpan ReconnectTimeout { get; init; } = TimeSpan.FromHours(72);

    /// <summary>How long requests wait for a leader (<c>performance.rpc_hold_timeout</c>).</summary>
    public TimeSpan RpcHoldTimeout { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>How long a new connection may take to send its first bytes (<c>limits.rpc_handshake_timeout</c>).</summary>
    public TimeSpan RpcHandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the current limit of connections from one address (<c>limits.rpc_max_conns_per_client</c>); 0 is no limit.
    /// </summary>
    public Func<int> RpcConnectionsPerClientMax { get; init; } = () => 100;

    /// <summary>When this is null, RPC does not use TLS.</summary>
    public IRpcTls? RpcTls { get; init; }

    /// <summary>Returns the validity of the TLS certificates that the agent uses now.</summary>
    public Func<IReadOnlyList<CertificateValidity>> Certificates { get; init; } = static () => [];

    /// <summary>Sign certificates for client agents (<c>auto_encrypt.allow_tls</c>); needs <see cref="RpcTls"/>.</summary>
    public bool SignsForClients { get; init; }

    /// <summary>Returns what joining machines get. A reload can change it.</summary>
    public Func<JoinSettings> Joining { get; init; } = static () => JoinSettings.None;

    /// <summary>A host that leads to the RPC and LAN gossip ports of the servers (<c>join_address</c>); empty for none.</summary>
    public string JoinAddress { get; init; } = string.Empty;

    /// <summary>Other clusters may become peers of this one (<c>peering.enabled</c>).</summary>
    public bool HasPeering { get; init; } = true;

    /// <summary>Whether the agent has an audit log (<c>audit</c>). <c>consul status</c> compares the servers in this.</summary>
    public bool IsAuditing { get; init; }

    /// <summary>Client agents may subscribe (<c>rpc.enable_streaming</c>).</summary>
    public bool EnableStreaming { get; init; } = true;

    /// <summary>
    /// Returns the config entries to create if they are missing (<c>config_entries.bootstrap</c>). A reload can change them.
    /// </summary>
    public Func<IReadOnlyList<ConfigEntry>> BootstrapEntries { get; init; } = static () => [];

    /// <summary>Returns how other clusters currently reach the HTTP API of the servers, or null if they cannot.</summary>
    public Func<PublicApi?> PublicApi { get; init; } = static () => null;

    public ReadLimits ReadLimits { get; init; } = new(TimeSpan.FromSeconds(300), TimeSpan.FromSeconds(600));

    public GoDuration SessionTtlMin { get; init; } = new(10_000_000_000);

    /// <summary>When this is null, requests have no rate limit.</summary>
    public RequestThrottle? Throttle { get; init; }

    public RouteSettings Routes { get; init; } = new();

    public AclOptions Acl { get; init; } = new();

    public MeshOptions Mesh { get; init; } = new();

    /// <summary>When this is null, the checks of nodes without an agent are only stored.</summary>
    public ExternalCheckOptions? ExternalChecks { get; init; }

    /// <summary>When this is null, the server saves no backups.</summary>
    public BackupOptions? Backup { get; init; }

    /// <summary>When this is null, the server cannot relay.</summary>
    public MigrationOptions? Migration { get; init; }

    /// <summary>How long coordinate updates are batched before they are stored.</summary>
    public TimeSpan CoordinatePeriod { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The autopilot configuration that a cluster's first leader stores (<c>autopilot</c>). Later changes go through the API.
    /// </summary>
    public AutopilotRecord Autopilot { get; init; } = new();
}
