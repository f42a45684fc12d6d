namespace K8sConsul.Outcomes;

/// <summary>The calls to a service. Both sides count the same calls, so the two views must not be added up.</summary>
/// <param name="Stats">As its own proxies counted them; null if they report none.</param>
/// <param name="SeenByCallers">Also has the calls that never arrived. It is null if it would add nothing, because no call failed.</param>
public sealed record ServiceTraffic(string Name, TrafficStats? Stats, TrafficStats? SeenByCallers);
