using System.Collections.Immutable;
using System.Net;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Configuration;

/// <summary>The addresses that a transparent proxy sends to upstreams. Immutable.</summary>
/// <remarks>
/// The address of a Kubernetes Service counts together with its port. Any other virtual address counts with every port: that of
/// <c>NAME.virtual.consul</c>, and a tagged address <c>virtual</c> for which no instance has registered a <see cref="PortMapping"/>.
/// </remarks>
internal sealed class DestinationTable(ImmutableDictionary<IPAddress, AddressRoutes> addresses, EgressTable egress)
{
    /// <summary>The addresses outside of the mesh. They count only if no upstream has the address.</summary>
    public EgressTable Egress => egress;

    /// <summary>Compiles the routes of the address at their first use, from what the table holds.</summary>
    /// <returns>Null if it is no upstream's address.</returns>
    public Destination? Find(IPEndPoint dialed) => addresses.TryGetValue(dialed.Address, out AddressRoutes? routes)
        ? routes.AtAnyPort ?? routes.ByPort.GetValueOrDefault(dialed.Port)
        : null;

    /// <summary>Compiles the included addresses, and lists their destinations in a fixed order.</summary>
    public IEnumerable<(string Address, Destination Destination)> List(Predicate<RouteGroup> includes)
    {
        foreach ((IPAddress address, AddressRoutes routes) in addresses.Where(pair => includes(pair.Value))
            .OrderBy(static pair => pair.Value.AtAnyPort is null).ThenBy(static pair => pair.Key.ToString(), StringComparer.Ordinal))
        {
            if (routes.AtAnyPort is { } anyPort)
            {
                yield return (address.ToString(), anyPort);
            }

            foreach ((int port, Destination destination) in routes.ByPort)
            {
                yield return (new IPEndPoint(address, port).ToString(), destination);
            }
        }
    }
}
