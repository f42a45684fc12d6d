namespace K8sConsul.Mesh;

/// <summary>Where a proxy or an instance runs. Either part can be empty.</summary>
[MeshRecord]
public sealed partial record FeedLocality
{
    public string Region { get; init; } = string.Empty;

    public string Zone { get; init; } = string.Empty;
}
