namespace K8sConsul.Operator.Planning;

/// <summary>Which side of a migration from HashiCorp's Consul has the data.</summary>
public enum MigrationPhase
{
    /// <summary>The servers have a leader, but do not say. With ACLs, they need the source to check the operator's token.</summary>
    Unknown,

    /// <summary>The servers have data of their own, and have never relayed.</summary>
    NeverRelayed,

    /// <summary>HashiCorp's servers have the data, or a switch in either direction is in progress.</summary>
    Relaying,

    Switched,
}

/// <summary>What a server that knows a leader reports about a migration.</summary>
public sealed record ObservedMigration(MigrationPhase Phase)
{
    /// <summary>Why requests to the source fail, at one address or at all of them. Null: none fails.</summary>
    public string? SourceError { get; init; }

    /// <summary>Whether a switch was ever begun, so that the servers' volumes may have the only copy of the data.</summary>
    public bool MayHaveData { get; init; }

    /// <summary>The number of live client agents that still run HashiCorp's Consul.</summary>
    public int RemainingClients { get; init; }
}
