namespace K8sConsul.Outcomes;

/// <summary>The calls from one service to another, as the caller counted them. If it reports none, the callee's count is used.</summary>
public sealed record EdgeTraffic(string Source, string Destination, TrafficStats Stats);
