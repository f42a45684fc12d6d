using System.Collections.ObjectModel;

namespace K8sConsul.Mesh;

/// <summary>What a mesh gateway routes to.</summary>
[MeshRecord]
public sealed partial record FeedMeshGateway
{
    /// <summary>The services of its own datacenter that are in the mesh, and that its token may read.</summary>
    public IReadOnlyList<FeedGatewayService> Services { get; init; } = [];

    /// <summary>The other datacenters.</summary>
    public IReadOnlyList<string> Datacenters { get; init; } = [];
}

/// <summary>A service behind a mesh gateway, with the parts of its resolver that callers cannot apply themselves.</summary>
[MeshRecord]
public sealed partial record FeedGatewayService
{
    public string Name { get; init; } = string.Empty;

    public IReadOnlyDictionary<string, ResolverSubset> Subsets { get; init; } = ReadOnlyDictionary<string, ResolverSubset>.Empty;

    public LoadBalancerConfig? LoadBalancer { get; init; }
}
