using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Admin;

/// <summary>A certificate that an API gateway shows to its clients.</summary>
[MeshRecord]
public sealed partial record ListenerCertificateStatus
{
    public string Name { get; init; } = string.Empty;

    /// <summary>Of the last one that was loaded.</summary>
    public DateTimeOffset Expires { get; init; }

    /// <summary>Why it cannot be loaded at present.</summary>
    public string Problem { get; init; } = string.Empty;
}
