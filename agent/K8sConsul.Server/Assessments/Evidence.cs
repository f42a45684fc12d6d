namespace K8sConsul.Server.Assessments;

/// <summary>All that <see cref="FindingRules"/> judges: the reports of a datacenter, or of one agent.</summary>
/// <param name="LeaderAge">Since the leader was elected; null if that is not known.</param>
public sealed record Evidence(IReadOnlyList<NodeEvidence> Nodes, TimeSpan? LeaderAge)
{
    /// <summary>Whether the leader is so new that reports may still be missing.</summary>
    public bool IsSettling => LeaderAge < ReportSchedule.SettlingTime;
}
