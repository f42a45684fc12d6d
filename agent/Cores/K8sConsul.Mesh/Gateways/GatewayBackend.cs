namespace K8sConsul.Mesh;

/// <summary>Where an API gateway sends requests. A gateway responds with status 500 for a kind that it does not know.</summary>
[MeshRecord]
public sealed partial record GatewayBackend
{
    /// <summary>The <see cref="Endpoints"/> are called in plain text, or with <see cref="Tls"/>.</summary>
    public const string Fixed = "fixed";

    /// <summary>The <see cref="Services"/> are called with mutual TLS through their discovery chains, and never in plain text.</summary>
    public const string Mesh = "mesh";

    /// <summary>The healthy instances of a catalog service are called in plain text. The user must have asked for that.</summary>
    public const string Catalog = "catalog";

    /// <summary>Unique in the model. It stays the same when the endpoints change, and is the destination in metrics.</summary>
    public string Name { get; init; } = string.Empty;

    public string Kind { get; init; } = string.Empty;

    /// <summary>A backend that is called in plain text takes HTTP/2 without an upgrade.</summary>
    public bool UsesHttp2 { get; init; }

    /// <summary>Each is an IP address with a port.</summary>
    public IReadOnlyList<string> Endpoints { get; init; } = [];

    /// <summary>Names in the catalog. There are several only if a Kubernetes Service selects the pods of several identities.</summary>
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>For a Kubernetes Service in the mesh: the text of the frontend that selects its instances.</summary>
    public string Frontend { get; init; } = string.Empty;

    /// <summary>The peer that exports the mesh service; empty for this cluster.</summary>
    public string Peer { get; init; } = string.Empty;

    /// <summary>Null if the discovery chains may lead anywhere, as on machines, where routes need <c>mesh:write</c>.</summary>
    public GatewayReach? Reach { get; init; }

    /// <summary>Null for plain text. A <see cref="Mesh"/> backend that has it is invalid.</summary>
    [Since(FormatVersion.Release22)]
    public GatewayBackendTls? Tls { get; init; }

    /// <summary>The services whose routers apply to its requests.</summary>
    public IReadOnlyList<string> RoutedServices() => Kind == Mesh && Peer.Length == 0 ? Services : [];
}
