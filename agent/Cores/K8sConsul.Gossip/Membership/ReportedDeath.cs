using K8sConsul.Gossip.Wire;

namespace K8sConsul.Gossip;

/// <summary>A report of a member's death or leave, which waits for that member's refutation.</summary>
internal sealed class ReportedDeath(Dead report, TimerEntry deadline)
{
    public Dead Report { get; set; } = report;

    public TimerEntry Deadline { get; } = deadline;

    /// <summary>How often we have sent the report to the member.</summary>
    public int TimesSent { get; set; }
}
