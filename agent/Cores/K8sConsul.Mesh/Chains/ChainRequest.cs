namespace K8sConsul.Mesh;

/// <param name="Datacenter">Where the calling proxy runs. Only targets elsewhere get a mesh gateway mode.</param>
public sealed record ChainRequest(string Service, string Datacenter, string TrustDomain)
{
    /// <summary>The datacenter of targets that name none. Empty means <see cref="Datacenter"/>.</summary>
    public string EvaluateInDatacenter { get; init; } = string.Empty;

    /// <summary>Set for a peer's service. No local entry applies to it, so its chain has one target.</summary>
    public string Peer { get; init; } = string.Empty;

    public ChainOverrides Overrides { get; init; } = new();
}
