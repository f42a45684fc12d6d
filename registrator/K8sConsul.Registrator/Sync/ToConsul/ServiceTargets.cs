using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Registrator.Sync.ToConsul;

/// <summary>An address at which a Service is reached.</summary>
/// <param name="IsReady">Null if Kubernetes does not know, as for a load balancer.</param>
/// <param name="Endpoint">What is behind the address, if it is one endpoint.</param>
internal sealed record Target(string Address, int Port, bool? IsReady = null, V1Endpoint? Endpoint = null);

/// <summary>Finds the addresses of one Service by its type. Pure.</summary>
/// <param name="port">The chosen port of the Service; null if it has none.</param>
/// <param name="fixedPort">A number from the annotation, which is registered as it is.</param>
internal sealed class ServiceTargets(V1Service service, V1ServicePort? port, int? fixedPort, KubeState state, SyncSettings settings)
{
    private int ServicePort => fixedPort ?? port?.Port ?? 0;

    /// <summary>Each address once. It is ready if any endpoint behind it is: slices can overlap, and pods can share a node.</summary>
    public IEnumerable<Target> Find() =>
        Candidates().OrderByDescending(target => target.IsReady).DistinctBy(target => (target.Address, target.Port));

    private IEnumerable<Target> Candidates() => service.Spec switch
    {
        { ExternalIPs: { Count: > 0 } addresses } => addresses.Select(address => new Target(address, ServicePort)),
        { Type: "LoadBalancer" } when !settings.SyncLoadBalancerEndpoints => LoadBalancers(),
        { Type: "NodePort" } => NodePorts(),
        _ => Ingresses() is { Count: > 0 } hosts ? hosts : Endpoints(),
    };

    private IEnumerable<Target> LoadBalancers() =>
        from ingress in service.Status?.LoadBalancer?.Ingress ?? []
        let address = ingress.Ip ?? ingress.Hostname
        where !string.IsNullOrEmpty(address)
        select new Target(address, ServicePort);

    private IEnumerable<Target> NodePorts() =>
        from target in Endpoints()
        let address = NodeAddress(target.Endpoint?.NodeName)
        where address is not null
        select new Target(address, fixedPort ?? port?.NodePort ?? 0, target.IsReady);

    /// <summary>The API defines an absent ready condition as ready, and gives only an endpoint's first address a meaning.</summary>
    private IEnumerable<Target> Endpoints() =>
        from slice in state.Slices[ObjectKey.Of(service)]
        let number = fixedPort ?? TargetPort(slice)
        where number is not null
        from endpoint in slice.Endpoints ?? []
        where endpoint.Addresses is { Count: > 0 }
        select new Target(endpoint.Addresses[0], number.Value, endpoint.Conditions?.Ready ?? true, endpoint);

    /// <summary>By name, because a slice need not list its ports in the Service's order. Null if its pods lack the port.</summary>
    private int? TargetPort(V1EndpointSlice slice) =>
        port is null ? 0 : slice.Ports?.FirstOrDefault(candidate => (candidate.Name ?? "") == (port.Name ?? ""))?.Port;

    private List<Target> Ingresses() =>
    [
        .. from route in state.Routes[ObjectKey.Of(service)]
           from address in IngressAddresses(route.Ingress, route.Host)
           where !string.IsNullOrEmpty(address) && !address.StartsWith('*')
           select new Target(address, HasTls(route.Ingress, route.Host) ? 443 : 80, Endpoints().Any(target => target.IsReady == true)),
    ];

    private IEnumerable<string> IngressAddresses(V1Ingress ingress, string? host) => settings.UseIngressLoadBalancer
        ? (ingress.Status?.LoadBalancer?.Ingress ?? []).Select(one => one.Ip ?? one.Hostname)
        : [host ?? ""];

    private static bool HasTls(V1Ingress ingress, string? host)
    {
        string wildcard = "*." + host?.Split('.', 2)[^1];
        return (ingress.Spec.Tls ?? []).Any(tls => tls.Hosts is not { Count: > 0 } || tls.Hosts.Any(one => one == host || one == wildcard));
    }

    private string? NodeAddress(string? name)
    {
        V1Node? node = state.Nodes.GetValueOrDefault(name ?? "");
        return settings.NodePortSyncType switch
        {
            NodePortSyncType.ExternalOnly => First("ExternalIP"),
            NodePortSyncType.InternalOnly => First("InternalIP"),
            _ => First("ExternalIP") ?? First("InternalIP"),
        };

        string? First(string type) => node?.Status?.Addresses?.FirstOrDefault(address => address.Type == type)?.Address;
    }
}
