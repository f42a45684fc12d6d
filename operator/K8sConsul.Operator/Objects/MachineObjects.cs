using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Objects;

/// <summary>How machines outside of Kubernetes find the servers, whose own addresses change with each restart. Pure.</summary>
internal static class MachineObjects
{
    /// <summary>On the servers that accept machines. Only these get connections from the Service.</summary>
    public const string Label = "k8sconsul.io/accepts-machines";

    /// <summary>On the same pods and their template: the address that they put into join tokens.</summary>
    public const string AddressAnnotation = "k8sconsul.io/join-address";

    public static string ServiceName(ClusterLayout layout) => layout.Name + "-machines";

    /// <summary>It has no UDP, which some load balancers cannot mix with TCP. A join uses TCP, and gossip goes to the pods.</summary>
    public static DesiredObject Service(ClusterLayout layout)
    {
        MachinesSpec? machines = layout.Cluster.Spec.Machines;
        Dictionary<string, string> selector = layout.SelectorLabels("server");
        selector[Label] = "true";
        return new DesiredObject<V1Service>(KubeResources.Services, new V1Service
        {
            Metadata = layout.Metadata(ServiceName(layout), "machines", machines?.Annotations),
            Spec = new V1ServiceSpec
            {
                Type = machines?.Expose,
                Selector = selector,
                Ports = [Port("server", 8300), Port("serflan-tcp", 8301)],
            },
        });

        static V1ServicePort Port(string name, int number) => new() { Name = name, Port = number, TargetPort = name, Protocol = "TCP" };
    }

    /// <returns>Null while the Service has none.</returns>
    public static string? AddressOf(MachinesSpec machines, V1Service? service)
    {
        if (machines.Address is not null)
        {
            return machines.Address;
        }

        if (machines.Expose == "ClusterIP")
        {
            return service?.Spec.ClusterIP;
        }

        // A load balancer that has a name may change its IP addresses.
        V1LoadBalancerIngress? ingress = service?.Status?.LoadBalancer?.Ingress?.FirstOrDefault();
        return string.IsNullOrEmpty(ingress?.Hostname) ? ingress?.Ip : ingress.Hostname;
    }

    /// <summary>Adds to the servers' configuration.</summary>
    public static void Configure(JsonObject file, ClusterLayout layout)
    {
        if (layout.JoinAddress is { } address)
        {
            file["auto_encrypt"] = new JsonObject { ["allow_tls"] = true };
            file["join_address"] = address;
        }
    }
}
