namespace K8sConsul.Outcomes;

/// <summary>The traffic of all services, or the details of one.</summary>
/// <param name="Settling">Whether the leader is in its first minute, so that reports may be missing.</param>
public sealed record TrafficSummary(
    bool Settling,
    IReadOnlyList<ServiceTraffic> Services,
    IReadOnlyList<EdgeTraffic> Edges,
    IReadOnlyList<RouteTraffic> Routes,
    IReadOnlyList<GatewayInstance> Instances,
    IReadOnlyList<PartFinding> Findings);
