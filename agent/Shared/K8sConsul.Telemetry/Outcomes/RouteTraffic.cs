namespace K8sConsul.Outcomes;

/// <summary>The calls that took one route to one subset, as the callers counted them.</summary>
/// <param name="Source">The gateway whose route it is; empty for the sum of all callers of the destination.</param>
public sealed record RouteTraffic(string Source, string Destination, string Route, string Target, string Subset, TrafficStats Stats);
