namespace K8sConsul.Agent.Configuration;

public sealed record RaftConfig
{
    public required int ProtocolVersion { get; init; }

    /// <summary>Of the serf and RPC protocols.</summary>
    public required int ConsulProtocolVersion { get; init; }

    /// <summary>1 to 10; the three timeouts are already multiplied by it.</summary>
    public required int Multiplier { get; init; }

    public required TimeSpan HeartbeatTimeout { get; init; }

    public required TimeSpan ElectionTimeout { get; init; }

    public required TimeSpan LeaderLeaseTimeout { get; init; }

    /// <summary>Entries after which a snapshot is taken.</summary>
    public required int SnapshotThreshold { get; init; }

    public required TimeSpan SnapshotInterval { get; init; }

    public required int TrailingLogs { get; init; }

    public bool PreVoteDisabled { get; init; }
}

/// <summary>What the first leader starts autopilot with; later the operator's API decides.</summary>
public sealed record AutopilotConfig
{
    public required bool CleanupDeadServers { get; init; }

    public required TimeSpan LastContactThreshold { get; init; }

    public required int TrailingLogsMax { get; init; }

    public required uint QuorumMin { get; init; }

    public required TimeSpan ServerStabilizationTime { get; init; }
}

public sealed record AclConfig
{
    public required bool Enabled { get; init; }

    public required string DefaultPolicy { get; init; }

    public required string DownPolicy { get; init; }

    /// <summary>Sent with the agent's own requests; empty means none.</summary>
    public required string DefaultToken { get; init; }

    public required string AgentToken { get; init; }

    /// <summary>Full rights on the agent itself, with or without servers (<c>tokens.agent_recovery</c>).</summary>
    public string RecoveryToken { get; init; } = string.Empty;

    /// <summary>Of services in configuration files that name none.</summary>
    public string ConfigFileToken { get; init; } = string.Empty;

    public string DnsToken { get; init; } = string.Empty;

    /// <summary>Exists from the first leader on, with all rights.</summary>
    public string InitialManagementToken { get; init; } = string.Empty;

    /// <summary>With which the primary datacenter is asked for copies.</summary>
    public string ReplicationToken { get; init; } = string.Empty;

    /// <summary>Keep a copy of the primary datacenter's tokens (<c>enable_token_replication</c>).</summary>
    public bool ReplicatesTokens { get; init; }

    /// <summary>How long a client remembers what a token grants.</summary>
    public TimeSpan TokenTtl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Tokens set by the API outlive the process (<c>enable_token_persistence</c>).</summary>
    public bool KeepsTokens { get; init; }

    /// <summary><c>enable_key_list_policy</c>.</summary>
    public bool EnableKeyListPolicy { get; init; }

    public bool AllowsByDefault => DefaultPolicy is "allow";
}
