using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Configuration;

/// <summary>What an agent runs with: every value validated and derived. It never changes; a reload makes another one.</summary>
public sealed record RuntimeConfig
{
    /// <summary>Everything in memory, one server, quick timing.</summary>
    public required bool DevMode { get; init; }

    public required IdentityConfig Identity { get; init; }

    public required ServerConfig Server { get; init; }

    public required AddressConfig Addresses { get; init; }

    public required PortConfig Ports { get; init; }

    public required JoinConfig Join { get; init; }

    public required LeaveConfig Leave { get; init; }

    public required GossipConfig Gossip { get; init; }

    public required RaftConfig Raft { get; init; }

    public required AutopilotConfig Autopilot { get; init; }

    public required DnsConfig Dns { get; init; }

    public required HttpConfig Http { get; init; }

    public required UiConfig Ui { get; init; }

    public required TlsConfig Tls { get; init; }

    public required LimitsConfig Limits { get; init; }

    public required QueryConfig Queries { get; init; }

    public required CheckConfig Checks { get; init; }

    public required AclConfig Acl { get; init; }

    public required AuditConfig Audit { get; init; }

    public required MeshConfig Mesh { get; init; }

    public required LogConfig Log { get; init; }

    public required TelemetryConfig Telemetry { get; init; }

    public required CacheConfig Cache { get; init; }

    public required TimingConfig Timing { get; init; }

    /// <summary>Whether whoever may fire the event <c>_rexec</c> can run programs here, with <c>consul exec</c>.</summary>
    public required bool RunsRemoteJobs { get; init; }

    /// <summary>The agent reloads when a configuration file or a certificate changes.</summary>
    public required bool AutoReload { get; init; }

    /// <summary>A client agent follows services by subscriptions instead of blocking queries.</summary>
    public required bool UseStreamingBackend { get; init; }

    /// <summary>A server accepts such subscriptions.</summary>
    public required bool EnableStreaming { get; init; }

    /// <summary>From files, in their order; a file's single <c>service</c> comes after its <c>services</c>.</summary>
    public required IReadOnlyList<ServiceDefinition> ServiceDefinitions { get; init; }

    /// <summary>Node checks, and checks of services that are named by id.</summary>
    public required IReadOnlyList<CheckDefinition> CheckDefinitions { get; init; }

    /// <summary>Each as JSON, with the keys as they were given.</summary>
    public required IReadOnlyList<string> Watches { get; init; }
}

public sealed record IdentityConfig
{
    /// <summary>The host's name unless given; never empty.</summary>
    public required string NodeName { get; init; }

    /// <summary>As given; empty means that the agent keeps one in its data directory.</summary>
    public required string NodeId { get; init; }

    public required bool DisableHostNodeId { get; init; }

    public required IReadOnlyDictionary<string, string> NodeMeta { get; init; }

    /// <summary>In lower case.</summary>
    public required string Datacenter { get; init; }

    public required string PrimaryDatacenter { get; init; }

    /// <summary>Of the node's locality; empty if it has none.</summary>
    public string Region { get; init; } = string.Empty;

    /// <inheritdoc cref="Region"/>
    public string Zone { get; init; } = string.Empty;

    /// <summary>Empty only in development mode.</summary>
    public required string DataDirectory { get; init; }

    public required string PidFile { get; init; }
}

public sealed record ServerConfig
{
    /// <summary>A server, not a client.</summary>
    public required bool Enabled { get; init; }

    /// <summary>Elects itself alone.</summary>
    public required bool Bootstrap { get; init; }

    /// <summary>0, or 2 and more; 1 is <see cref="Bootstrap"/>.</summary>
    public required int BootstrapExpect { get; init; }

    public required bool RejoinAfterLeave { get; init; }

    /// <summary>The server replicates the log and serves reads, but is not promoted to a voter.</summary>
    public bool ReadReplica { get; init; }

    /// <summary>A server that has been down for longer refuses to start. Zero is no limit.</summary>
    public TimeSpan RejoinAgeMax { get; init; }

    /// <summary>The cluster does not begin to use a higher format version. Null is no limit.</summary>
    public FormatVersion? FormatVersionMax { get; init; }

    /// <summary>The host that joining machines get in place of the servers' own addresses; empty for none.</summary>
    public string JoinAddress { get; init; } = string.Empty;

    public required TimeSpan RpcHoldTimeout { get; init; }

    /// <summary>Other clusters may become peers of this one.</summary>
    public required bool Peering { get; init; }

    public ExternalChecksConfig ExternalChecks { get; init; } = new();

    public MigrationConfig Migration { get; init; } = new();

    public BackupConfig Backup { get; init; } = new();

    /// <summary>Config entries that the leader creates where they are missing.</summary>
    public IReadOnlyList<ConfigEntry> BootstrapEntries { get; init; } = [];
}

public sealed record LeaveConfig
{
    /// <summary>What SIGTERM does; clients leave unless told otherwise.</summary>
    public required bool OnTerminate { get; init; }

    /// <summary>What SIGINT does not do; servers skip it unless told otherwise.</summary>
    public required bool SkipOnInterrupt { get; init; }

    public required TimeSpan DrainTime { get; init; }
}

public sealed record JoinConfig
{
    /// <summary>Of <c>start_join</c>. Retried like <see cref="RetryLan"/>, and independently of it.</summary>
    public required IReadOnlyList<string> StartLan { get; init; }

    public required IReadOnlyList<string> StartWan { get; init; }

    public required IReadOnlyList<string> RetryLan { get; init; }

    public required IReadOnlyList<string> RetryWan { get; init; }

    public required TimeSpan RetryIntervalLan { get; init; }

    public required TimeSpan RetryIntervalWan { get; init; }

    /// <summary>0 tries for ever.</summary>
    public required int RetryMaxLan { get; init; }

    public required int RetryMaxWan { get; init; }

    /// <summary>The first pauses are shorter than the interval. Anyone who sets the interval or a limit relies on exact pauses.</summary>
    public required bool ShortPausesLan { get; init; }

    public required bool ShortPausesWan { get; init; }
}

/// <summary>Not for users to set: Consul's own periods, with other values in development mode.</summary>
public sealed record TimingConfig
{
    public required TimeSpan AntiEntropyInterval { get; init; }

    public required TimeSpan CheckDeregisterIntervalMin { get; init; }

    public required TimeSpan CheckReapInterval { get; init; }

    public required TimeSpan CoordinateIntervalMin { get; init; }

    /// <summary>Updates per second over the whole cluster.</summary>
    public required double CoordinateRateTarget { get; init; }

    public required int CoordinateUpdateBatchSize { get; init; }

    public required int CoordinateUpdateBatchesMax { get; init; }

    public required TimeSpan CoordinateUpdatePeriod { get; init; }

    public required TimeSpan ServerHealthInterval { get; init; }
}
