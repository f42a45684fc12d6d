using K8sConsul.Mesh;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Admin;

/// <summary>What an API gateway would do with a request. The steps that it does not reach leave their members empty.</summary>
[MeshRecord]
public sealed partial record Explanation
{
    public string Listener { get; init; } = string.Empty;

    public string Route { get; init; } = string.Empty;

    /// <inheritdoc cref="GatewayRule.Index"/>
    public int? Rule { get; init; }

    public IReadOnlyList<GuardVerdict> Guards { get; init; } = [];

    /// <summary>They are also listed if a guard refuses the request.</summary>
    public IReadOnlyList<ExplainedDestination> Destinations { get; init; } = [];

    /// <summary>Of the gateway's own response; zero if it forwards the request.</summary>
    [MeshField(Always = true)]
    public int Status { get; init; }

    public string Cause { get; init; } = string.Empty;

    /// <summary>Of a redirect.</summary>
    public string Location { get; init; } = string.Empty;
}
