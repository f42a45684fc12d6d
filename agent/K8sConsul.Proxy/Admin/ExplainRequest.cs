using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Admin;

/// <summary>A request that an API gateway is asked to explain. It is the body of a POST, because its headers may be large.</summary>
[MeshRecord]
public sealed partial record ExplainRequest
{
    public const string Path = "/explain";

    public string Method { get; init; } = string.Empty;

    /// <summary>Its port and scheme choose the listeners. Its path and query are taken as they are spelled.</summary>
    [MeshField("URL")]
    public string Url { get; init; } = string.Empty;

    /// <summary>Each as <c>Name: value</c>.</summary>
    public IReadOnlyList<string> Headers { get; init; } = [];

    /// <summary>The IP address from which it comes.</summary>
    public string Client { get; init; } = string.Empty;
}
