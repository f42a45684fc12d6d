namespace K8sConsul.Operator.ConfigEntries;

/// <summary>The reason and message of a resource's Synced condition.</summary>
/// <param name="WasWritten">This reconcile changed Consul.</param>
public sealed record SyncResult(string Reason, string Message, bool WasWritten = false)
{
    public const string Synced = "Synced";
    public const string ConsulError = "ConsulAgentError";

    /// <summary>Null for other kinds than peerings, and while the state is unknown.</summary>
    public PeeringCondition? Peering { get; init; }

    /// <summary>The message of the condition RuleWarning. Without one, the condition is absent.</summary>
    public string Warning { get; init; } = "";

    public bool IsSynced => Reason == Synced;
}
