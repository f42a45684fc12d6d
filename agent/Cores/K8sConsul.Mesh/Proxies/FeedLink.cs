namespace K8sConsul.Mesh;

/// <summary>A service that a terminating gateway represents, with all that the gateway needs to serve it.</summary>
[MeshRecord]
public sealed partial record FeedLink
{
    /// <summary>From the gateway's entry. The name is always that of the service, also if the wildcard links it.</summary>
    public LinkedService Service { get; init; } = new();

    /// <summary>Why the service must not be served; empty if it may be.</summary>
    public string Error { get; init; } = string.Empty;

    public string Protocol { get; init; } = string.Empty;

    /// <summary>The service's defaults and resolver, and the intentions that apply to it.</summary>
    public IReadOnlyList<ConfigEntry> Entries { get; init; } = [];
}
