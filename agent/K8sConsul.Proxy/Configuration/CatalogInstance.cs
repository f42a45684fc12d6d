using System.Net;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Configuration;

/// <summary>An instance as the catalog lists it.</summary>
/// <param name="Weight">Zero if it is critical.</param>
internal sealed record CatalogInstance(InstanceAddress Address, int Weight = 1, bool IsPassing = true, bool DialedDirectly = false)
{
    /// <summary>Where its proxy delivers unless it is asked for another port.</summary>
    public int ServicePort { get; init; }

    public IReadOnlyList<PortMapping> Mappings { get; init; } = [];

    /// <summary>The tagged address <c>virtual</c>, which is all that a registrator of 2.0 says about Services.</summary>
    public IPAddress? ClusterIp { get; init; }

    public string? KubeNode { get; init; }

    /// <summary>Its pod is terminating and still serves. Neither a failure of its node nor maintenance rules it out.</summary>
    public bool IsLastResort { get; init; }

    /// <summary>The address is that of mesh gateways, which relay each connection to one of many instances.</summary>
    public bool IsGateway { get; init; }

    /// <summary>Tells apart the mesh gateways of a datacenter, which may share their address.</summary>
    public string? GatewayId { get; init; }

    /// <summary>Of a peer's gateway: the number of healthy instances of the service, which the peer does not list.</summary>
    public int InstancesBehind { get; init; }

    /// <summary>Its own, or else that of its node.</summary>
    public FeedLocality? Locality { get; init; }

    /// <summary>Asks only for a port that is not the service's own, because a proxy of 2.0 cannot be asked.</summary>
    public InstanceAddress AddressFor(PortMapping mapping) =>
        Address with { TargetPort = mapping.TargetPort == ServicePort ? null : mapping.TargetPort };
}
