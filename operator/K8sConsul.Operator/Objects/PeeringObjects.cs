using System.Globalization;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <summary>How peers reach the HTTP API of the servers. Any server can answer them, so one Service is enough. Pure.</summary>
internal static class PeeringObjects
{
    public const int DedicatedPort = 8505;

    private const string PortName = "peering";

    public static bool HasDedicatedPort(ConsulClusterSpec spec) => spec.Peering is { Enabled: true, DedicatedPort: true };

    public static IEnumerable<V1ContainerPort> Ports(ConsulClusterSpec spec) =>
        HasDedicatedPort(spec) ? [PodParts.Port(PortName, DedicatedPort)] : [];

    public static string ServiceName(ClusterLayout layout) => layout.Name + "-peering";

    public static bool HasService(ConsulClusterSpec spec) => spec.Peering is { Enabled: true, Expose: not "PodIP" };

    public static DesiredObject Service(ClusterLayout layout)
    {
        PeeringSpec? peering = layout.Cluster.Spec.Peering;
        (string scheme, int port) = ApiOf(layout);

        // Until a server has the dedicated port, the Service has no endpoint. It must never fall back to the whole API.
        IntOrString target = HasDedicatedPort(layout.Cluster.Spec) ? PortName : scheme;
        return new DesiredObject<V1Service>(KubeResources.Services, new V1Service
        {
            Metadata = layout.Metadata(ServiceName(layout), "peering", peering?.Annotations),
            Spec = new V1ServiceSpec
            {
                Type = peering?.Expose,
                Selector = layout.SelectorLabels("server"),
                Ports = [new V1ServicePort { Name = scheme, Port = port, TargetPort = target, Protocol = "TCP" }],
            },
        });
    }

    /// <returns>The URLs that peers are given. There are none before a load balancer has an address.</returns>
    public static List<string> AddressesOf(ClusterLayout layout, V1Service? service, IEnumerable<V1Pod> servers)
    {
        PeeringSpec peering = layout.Cluster.Spec.Peering!;
        (string scheme, int port) = ApiOf(layout);
        if (peering.Addresses is { Count: > 0 } given)
        {
            return [.. given.Select(address => address.Contains("://", StringComparison.Ordinal) ? address : $"{scheme}://{address}")];
        }

        IEnumerable<string?> hosts = servers.Select(pod => pod.Status?.PodIP);
        if (peering.Expose == "NodePort")
        {
            port = service?.Spec.Ports.FirstOrDefault(one => one.Name == scheme)?.NodePort ?? 0;
            hosts = servers.Select(pod => pod.Status?.HostIP);
        }
        else if (peering.Expose == "LoadBalancer")
        {
            hosts = service?.Status?.LoadBalancer?.Ingress?.Select(ingress => ingress.Ip ?? ingress.Hostname) ?? [];
        }

        return [.. hosts.Where(host => !string.IsNullOrEmpty(host) && port > 0).Distinct(StringComparer.Ordinal).Select(UrlOf)];

        string UrlOf(string? host) => string.Create(
            CultureInfo.InvariantCulture, $"{scheme}://{(host!.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{port}");
    }

    /// <summary>The scheme is also the name of the API's port.</summary>
    private static (string Scheme, int Port) ApiOf(ClusterLayout layout)
    {
        string scheme = layout.Tls == TlsStage.Off ? "http" : "https";
        return HasDedicatedPort(layout.Cluster.Spec)
            ? (scheme, DedicatedPort)
            : (scheme, ClusterCertificates.ApiPorts(layout.ServersTls).First(port => port.Name == scheme).Number);
    }
}
