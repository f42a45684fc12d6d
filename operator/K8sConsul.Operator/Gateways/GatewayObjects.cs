using System.Globalization;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Gateways;

/// <summary>The Kubernetes objects of one gateway in spec.gateways. Pure.</summary>
internal sealed class GatewayObjects(ClusterLayout layout, GatewaySpec spec)
{
    /// <summary>Holds the gateway's name. The component label holds its kind.</summary>
    public const string GatewayLabel = "k8sconsul.io/gateway";

    /// <summary>The same as in consul-k8s, because users' config entries name these paths.</summary>
    private const string VolumesFolder = "/consul/userconfig";

    public GatewaySpec Spec => spec;

    public string Name => $"{layout.Name}-{spec.Name}";

    public string AccountName => MeshIdentities.Of(layout.Cluster).GatewayGrant(spec.Kind(), spec.Name).Account;

    /// <summary>Only sidecars call a terminating gateway, and they find its pods in the catalog.</summary>
    public bool HasService => spec is not TerminatingGatewaySpec;

    /// <summary>With one pod, a budget would block every drain of its node.</summary>
    public bool HasDisruptionBudget => spec.Replicas > 1;

    /// <summary>Selects the objects of all gateways of a cluster.</summary>
    public static Selection SelectionOf(ClusterLayout layout) => new($"{ClusterLayout.ClusterLabel}={layout.Name},{GatewayLabel}");

    private Dictionary<string, string> Selector =>
        new(layout.SelectorLabels(spec.Kind()), StringComparer.Ordinal) { [GatewayLabel] = spec.Name };

    /// <summary>The gateway that a Deployment was made for, with default settings. That is enough to name its objects.</summary>
    /// <returns>Null if the Deployment does not belong to the cluster.</returns>
    public static GatewayObjects? Of(ClusterLayout layout, V1Deployment live)
    {
        GatewaySpec? found = live.GetLabel(ClusterLayout.ComponentLabel) switch
        {
            GatewayKinds.Mesh => new MeshGatewaySpec(),
            GatewayKinds.Terminating => new TerminatingGatewaySpec(),
            GatewayKinds.Ingress => new IngressGatewaySpec(),
            _ => null,
        };
        if (found is null || live.GetController() is null || !Ownership.IsOwned(live, layout.Name, found.Kind()))
        {
            return null;
        }

        found.Name = live.GetLabel(GatewayLabel);
        var objects = new GatewayObjects(layout, found);
        return objects.Name == live.Name() ? objects : null;
    }

    public DesiredObject Account() =>
        new DesiredObject<V1ServiceAccount>(KubeResources.ServiceAccounts, new V1ServiceAccount { Metadata = Metadata(AccountName) });

    public DesiredObject<V1Deployment> Deployment(string image, string? agentIp)
    {
        V1ObjectMeta metadata = Metadata(Name);
        var pod = new GatewayPod(spec.Kind(), spec.Name, AccountName, image)
        {
            Cluster = layout,
            AgentIp = agentIp,
            Labels = metadata.Labels,
            Annotations = PodAnnotations(),
            Ports = [.. ContainerPorts(spec).Select(port => PodParts.Port(PortName(port), port))],
            Resources = spec.Resources ?? layout.Cluster.Spec.Mesh?.Resources,
            LogLevel = spec.LogLevel,
        };
        V1Deployment deployment = WithVolumes(pod).Deployment(metadata, Selector, spec.Replicas);
        V1PodSpec placed = deployment.Spec.Template.Spec;
        placed.NodeSelector = spec.NodeSelector;
        placed.Tolerations = spec.Tolerations;
        placed.Affinity = spec.Affinity;
        placed.TopologySpreadConstraints = spec.TopologySpreadConstraints;
        placed.PriorityClassName = spec.PriorityClassName;
        return new DesiredObject<V1Deployment>(KubeResources.Deployments, deployment);
    }

    public DesiredObject Service() => spec switch
    {
        MeshGatewaySpec { Service: var service } mesh =>
            Service(service.Type, service.Annotations, [ServicePort(service.Port, mesh.ContainerPort, service.NodePort)]),
        IngressGatewaySpec { Service: var service } => Service(
            service.Type,
            service.Annotations,
            [.. service.Ports.Select(one => ServicePort(one.Port, one.Port, one.NodePort))],
            service.Type == "ClusterIP" ? null : service.ExternalTrafficPolicy),
        _ => Service("ClusterIP", annotations: null, ports: []),
    };

    public DesiredObject DisruptionBudget() => new DesiredObject<V1PodDisruptionBudget>(KubeResources.PodDisruptionBudgets, new()
    {
        Metadata = Metadata(Name),
        Spec = new V1PodDisruptionBudgetSpec { MaxUnavailable = 1, Selector = new V1LabelSelector { MatchLabels = Selector } },
    });

    public static IEnumerable<int> ContainerPorts(GatewaySpec gateway) => gateway switch
    {
        MeshGatewaySpec mesh => [mesh.ContainerPort],
        IngressGatewaySpec ingress => ingress.Service.Ports.Select(one => one.Port),
        _ => [MeshPod.GatewayPort],
    };

    public static string MountPathOf(GatewayVolumeSpec volume) => $"{VolumesFolder}/{volume.Name}";

    private static string PortName(int port) => "gateway-" + port.ToString(CultureInfo.InvariantCulture);

    private static V1ServicePort ServicePort(int port, int target, int? nodePort) =>
        new() { Name = PortName(port), Port = port, TargetPort = target, NodePort = nodePort, Protocol = "TCP" };

    private DesiredObject<V1Service> Service(
        string type, IDictionary<string, string>? annotations, List<V1ServicePort> ports, string? trafficPolicy = null)
    {
        // The pods are in the catalog already.
        Dictionary<string, string> all = annotations?.ToDictionary(StringComparer.Ordinal) ?? [];
        all.TryAdd(MeshAnnotations.Prefix + "service-sync", "false");
        return new(KubeResources.Services, new V1Service
        {
            Metadata = Metadata(Name, all),
            Spec = new V1ServiceSpec { Type = type, Selector = Selector, Ports = ports, ExternalTrafficPolicy = trafficPolicy },
        });
    }

    private V1ObjectMeta Metadata(string name, IDictionary<string, string>? annotations = null)
    {
        V1ObjectMeta metadata = layout.Metadata(name, spec.Kind(), annotations);
        metadata.Labels[GatewayLabel] = spec.Name;
        return metadata;
    }

    private Dictionary<string, string> PodAnnotations()
    {
        Dictionary<string, string> annotations = spec.Annotations?.ToDictionary(StringComparer.Ordinal) ?? [];
        if (layout.Cluster.GetAnnotation(PodParts.RestartAnnotation) is { } restart)
        {
            annotations[PodParts.RestartAnnotation] = restart;
        }

        // The registrator reads the address from the Service, so that a new address restarts no pod.
        if (spec is MeshGatewaySpec { WanAddress: var wan })
        {
            annotations[MeshAnnotations.Prefix + GatewayAnnotations.KubeService] = Name;
            annotations[MeshAnnotations.Prefix + GatewayAnnotations.WanSource] = wan.Source;
            annotations[MeshAnnotations.Prefix + GatewayAnnotations.WanPort] = wan.Port.ToString(CultureInfo.InvariantCulture);
            annotations[MeshAnnotations.Prefix + GatewayAnnotations.WanStatic] = wan.Static ?? "";
        }

        return annotations;
    }

    /// <summary>Whole volumes are mounted, because the kubelet does not update a file that is mounted by subPath.</summary>
    private GatewayPod WithVolumes(GatewayPod pod)
    {
        if (spec is not TerminatingGatewaySpec { Volumes: [_, ..] volumes })
        {
            return pod;
        }

        return pod with
        {
            ExtraArguments = ["-tls-dir=" + VolumesFolder],
            Volumes = [.. volumes.Select(VolumeOf)],
            Mounts =
            [
                .. volumes.Select((volume, index) =>
                    new V1VolumeMount { Name = VolumeName(index), MountPath = MountPathOf(volume), ReadOnlyProperty = true }),
            ],
        };
    }

    private static string VolumeName(int index) => "userconfig-" + index.ToString(CultureInfo.InvariantCulture);

    private static V1Volume VolumeOf(GatewayVolumeSpec volume, int index) => volume.Type == "secret"
        ? new V1Volume { Name = VolumeName(index), Secret = new() { SecretName = volume.Name, Items = volume.Items } }
        : new V1Volume { Name = VolumeName(index), ConfigMap = new() { Name = volume.Name, Items = volume.Items } };
}
