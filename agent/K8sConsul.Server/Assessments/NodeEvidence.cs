using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>What is known about one agent and its proxies.</summary>
/// <param name="Parts">The agent comes first. One that is silent or does not report has a placeholder that says so.</param>
/// <param name="Age">Since the report arrived.</param>
/// <param name="ClockOffset">How far the agent's clock is ahead of that of the judging agent; null without a report.</param>
public sealed record NodeEvidence(string Node, IReadOnlyList<PartReport> Parts, TimeSpan Age = default, TimeSpan? ClockOffset = null);
