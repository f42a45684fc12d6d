namespace K8sConsul.Outcomes;

/// <summary>What one instance of a gateway says about its listeners and certificates.</summary>
public sealed record GatewayInstance(string Node, string ProxyId, IReadOnlyList<PartFact> Facts);
