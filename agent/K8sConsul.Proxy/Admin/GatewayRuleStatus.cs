using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Admin;

/// <summary>One target of one rule of an API gateway. The rules of a host are in the order in which they are tried.</summary>
[MeshRecord]
public sealed partial record GatewayRuleStatus
{
    public string Listener { get; init; } = string.Empty;

    public string Host { get; init; } = string.Empty;

    public string Route { get; init; } = string.Empty;

    public HttpMatch Match { get; init; } = new();

    /// <summary>Their kinds, including those from its listener.</summary>
    public IReadOnlyList<string> Guards { get; init; } = [];

    /// <summary>In percent.</summary>
    [MeshField(Always = true)]
    public double Weight { get; init; }

    /// <summary>The upstream, the redirect or the error.</summary>
    public string Action { get; init; } = string.Empty;
}
