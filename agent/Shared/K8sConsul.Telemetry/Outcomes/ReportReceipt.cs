namespace K8sConsul.Outcomes;

/// <summary>The leader's response to a <see cref="NodeReport"/>.</summary>
/// <param name="IntervalSeconds">When it wants the next one.</param>
/// <param name="LeaderSeconds">For how long it has been the leader.</param>
public sealed record ReportReceipt(int IntervalSeconds = 0, int LeaderSeconds = 0);
