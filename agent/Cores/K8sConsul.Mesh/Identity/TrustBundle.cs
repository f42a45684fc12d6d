namespace K8sConsul.Mesh;

/// <summary>What a cluster tells a peer about its mesh. Clusters of different releases exchange it, so members are only added.</summary>
[MeshRecord]
public sealed partial record TrustBundle
{
    /// <summary>Empty if the sender has no mesh.</summary>
    public string TrustDomain { get; init; } = string.Empty;

    /// <summary>PEM: the active root, and earlier ones whose leaves may still be in use.</summary>
    public string Roots { get; init; } = string.Empty;

    /// <summary>What the sender calls the receiver.</summary>
    public string PeerName { get; init; } = string.Empty;

    public bool HasMeshGateway { get; init; }
}
