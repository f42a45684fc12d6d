using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Serving;

/// <summary>What one guard says about an explained request.</summary>
[MeshRecord]
public sealed partial record GuardVerdict
{
    /// <summary>One of the <see cref="GuardKinds"/>.</summary>
    public string Kind { get; init; } = string.Empty;

    /// <summary>The rule or the listener that has it.</summary>
    public string Owner { get; init; } = string.Empty;

    /// <summary>Of its refusal; zero if the request passes.</summary>
    public int Status { get; init; }

    public string Cause { get; init; } = string.Empty;
}
