using K8sConsul.Mesh;
using K8sConsul.Mesh.ApiEntries;

namespace K8sConsul.State.Records;

/// <summary>A service that a gateway serves. Derived from the gateway's config entry at each read.</summary>
public sealed record GatewayService(ConfigEntry Gateway, string Service, bool FromWildcard)
{
    /// <summary>Of an ingress gateway. Of an API gateway it has only the port and the protocol.</summary>
    public IngressListener? Listener { get; init; }

    /// <inheritdoc cref="Listener"/>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>Of a terminating gateway.</summary>
    public LinkedService? Link { get; init; }

    /// <summary>Ordered by service and port.</summary>
    internal static GatewayService[] Of(ApiGatewayEntries gateway)
    {
        IEnumerable<GatewayService> links =
            from listener in gateway.Listeners
            from route in gateway.RoutesOn(listener)
            from service in route.Services.Concat(listener.AuthServices())
            from host in route.HostnamesOn(gateway.Entry.Name, listener)
            group host.Length > 0 ? host : MeshNames.Wildcard by (service, listener.Port, Protocol: listener.ProtocolOrDefault()) into hosts
            select new GatewayService(gateway.Entry, hosts.Key.service, FromWildcard: false)
            {
                Listener = new IngressListener { Port = hosts.Key.Port, Protocol = hosts.Key.Protocol },
                Hosts = [.. hosts.Distinct(StringComparer.Ordinal)],
            };
        return [.. links.OrderBy(static link => link.Service, StringComparer.OrdinalIgnoreCase).ThenBy(static link => link.Listener!.Port)];
    }
}
