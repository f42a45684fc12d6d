namespace K8sConsul.Mesh;

/// <summary>A guard that asks another service about each request, at either a path or a path prefix.</summary>
[MeshRecord]
public sealed partial record GatewayExternalAuth
{
    /// <summary>The service that decides. In a model, it is a name from <see cref="GatewayModel.Backends"/>.</summary>
    public string Service { get; init; } = string.Empty;

    /// <summary>The service gets a GET for this path and query, with the request's URL in headers. Any 2xx status admits.</summary>
    public string Path { get; init; } = string.Empty;

    /// <summary>The service gets the request's method, and its path behind this prefix. Only the status 200 admits.</summary>
    public string PathPrefix { get; init; } = string.Empty;

    /// <summary>Where a client is sent if the service responds with 401. Its parameter <c>rd</c> gets the request's URL.</summary>
    [MeshField("SignInURL")]
    public string SignInUrl { get; init; } = string.Empty;

    /// <summary>Further headers of the request that the service gets.</summary>
    public IReadOnlyList<string> RequestHeaders { get; init; } = [];

    /// <summary>The headers of the service's response that the backend gets in place of the client's. <c>*</c> stands for all.</summary>
    public IReadOnlyList<string> ResponseHeaders { get; init; } = [];

    /// <summary>Zero means 5 seconds.</summary>
    [MeshField(AsText = true)]
    public TimeSpan Timeout { get; init; }

    /// <summary>Whether the two put the same question to the same service.</summary>
    public bool AsksLike(GatewayExternalAuth other) => (Service, Path, PathPrefix) == (other.Service, other.Path, other.PathPrefix);
}
