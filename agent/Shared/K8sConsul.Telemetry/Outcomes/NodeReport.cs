namespace K8sConsul.Outcomes;

/// <summary>What an agent sends to the leader. Each report replaces the one before.</summary>
/// <param name="ClockUnixMs">The agent's wall clock when it sent the report.</param>
/// <param name="Agent">The agent's own jobs.</param>
public sealed record NodeReport(string Node, string NodeId, long ClockUnixMs, PartReport Agent)
{
    public IReadOnlyList<PartReport> Proxies { get; init => field = value ?? []; } = [];
}
