using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Serving;

/// <summary>One of the places to which a rule may send an explained request.</summary>
[MeshRecord]
public sealed partial record ExplainedDestination
{
    /// <summary>In percent of the rule's requests. Several services behind one backend share it by their numbers of instances.</summary>
    [MeshField(Always = true)]
    public double Weight { get; init; }

    /// <summary>The service, and then its failover targets.</summary>
    public IReadOnlyList<string> Targets { get; init; } = [];

    /// <summary>As the service gets it.</summary>
    public string Host { get; init; } = string.Empty;

    /// <summary>As the service gets it, without the query.</summary>
    public string Path { get; init; } = string.Empty;

    /// <summary>Why these requests fail; empty if they are forwarded.</summary>
    public string Problem { get; init; } = string.Empty;
}
