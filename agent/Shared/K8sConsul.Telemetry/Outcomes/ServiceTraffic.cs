namespace K8sConsul.Outcomes;

/// <summary>The calls that a service received, as its own proxies counted them.</summary>
public sealed record ServiceTraffic(string Name, TrafficStats Stats);
