namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>Why something could not be seen.</summary>
public sealed record Gap(GapKind Kind, string Reason)
{
    /// <summary>What to do about it; null if the reader of the error knows nothing specific.</summary>
    public string? NextStep { get; init; }

    public static Gap BeforeReports { get; } = new(GapKind.Unsupported, "the agent or the leader is older than 2.2");

    public static Gap Relayed { get; } = new(GapKind.Unsupported, "not checked while the servers relay to HashiCorp's Consul");

    public static Gap OlderRelease(string who) => new(GapKind.Unsupported, $"not reported by {who} (release before 2.1)");

    public static Gap Denied(string permission) => new(GapKind.Denied, $"the token lacks {permission}");
}
