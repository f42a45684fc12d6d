namespace K8sConsul.Mesh;

/// <summary>The other services to which the routers, splitters and resolvers of a mesh backend may lead.</summary>
/// <remarks>
/// All routes of a gateway share its identity, so intentions cannot tell them apart. Without this limit, the owner of one backend could
/// redirect its requests to every service that allows the gateway.
/// </remarks>
[MeshRecord]
public sealed partial record GatewayReach
{
    /// <summary>On Kubernetes, it begins the suffix of a service's name that stands for the namespace.</summary>
    private const string Separator = "--";

    /// <summary>Each permits the services with that suffix, such as <c>--shop</c>. The empty one permits those without a suffix.</summary>
    public IReadOnlyList<string> Suffixes { get; init; } = [];

    /// <summary>The services that belong to another namespace than their suffix says.</summary>
    public IReadOnlyList<string> Excluded { get; init; } = [];

    /// <summary>These are permitted whatever their suffix is. The services of peers are permitted only in this way.</summary>
    public IReadOnlyList<ReachableService> Services { get; init; } = [];

    /// <param name="service">Its name, which is the same in all datacenters.</param>
    /// <param name="peer">Empty for this cluster.</param>
    public bool Permits(string service, string peer)
    {
        if (Services.Any(one => one.Name == service && one.Peer == peer))
        {
            return true;
        }

        int start = service.IndexOf(Separator, StringComparison.Ordinal);
        string suffix = start < 0 ? string.Empty : service[start..];

        // The catalog ignores case.
        return peer.Length == 0 && Suffixes.Contains(suffix, StringComparer.Ordinal)
            && !Excluded.Contains(service, StringComparer.OrdinalIgnoreCase);
    }
}

[MeshRecord]
public sealed partial record ReachableService
{
    public string Name { get; init; } = string.Empty;

    /// <summary>Empty for this cluster.</summary>
    public string Peer { get; init; } = string.Empty;
}
