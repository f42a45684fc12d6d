namespace K8sConsul.Mesh;

/// <summary>A peered cluster that a proxy calls, or that may call it.</summary>
[MeshRecord]
public sealed partial record FeedPeer
{
    /// <summary>The name of the peering, as intentions and upstreams have it.</summary>
    public string Name { get; init; } = string.Empty;

    public string TrustDomain { get; init; } = string.Empty;

    /// <summary>PEM. These roots vouch for <see cref="TrustDomain"/> and nothing else.</summary>
    public string Roots { get; init; } = string.Empty;

    /// <summary>What the peer calls this cluster. Its mesh gateways expect that in the TLS server name.</summary>
    public string NameAtPeer { get; init; } = string.Empty;

    /// <summary>Of the services that this proxy serves, those that are exported to the peer.</summary>
    public IReadOnlyList<string> Exports { get; init; } = [];
}
