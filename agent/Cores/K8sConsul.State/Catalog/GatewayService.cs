using K8sConsul.Mesh;

namespace K8sConsul.State.Records;

/// <summary>A service that a gateway serves. Derived from the gateway's config entry at each read.</summary>
public sealed record GatewayService(ConfigEntry Gateway, string Service, bool FromWildcard)
{
    /// <summary>Of an ingress gateway.</summary>
    public IngressListener? Listener { get; init; }

    /// <inheritdoc cref="Listener"/>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>Of a terminating gateway.</summary>
    public LinkedService? Link { get; init; }
}
