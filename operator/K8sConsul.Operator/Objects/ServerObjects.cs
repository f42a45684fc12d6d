using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <summary>The servers: a StatefulSet, one name for each of them and one for all, their configuration.</summary>
public static class ServerObjects
{
    /// <summary>On the StatefulSet: a copy of status.bootstrapped, which backup tools do not restore.</summary>
    public const string BootstrappedAnnotation = "k8sconsul.io/bootstrapped";

    /// <summary>On the PodDisruptionBudget: tells a <see cref="DrainHold"/> from a budget of 0 that the user has set.</summary>
    public const string HoldAnnotation = "k8sconsul.io/hold";

    /// <summary>
    /// A leader that is told to stop, by a drain of its node for example, lets another one lead first: nobody waits for an election.
    /// </summary>
    private const string HandOver = "if consul info | grep -q 'leader = true'; then consul operator raft transfer-leader; fi || true";

    public static string Fingerprint(ClusterLayout layout) =>
        AgentConfiguration.Fingerprint(AgentConfiguration.Server(layout, expected: null), layout.Cluster.Spec.Servers.Config);

    public static DesiredObject<V1ConfigMap> Configuration(ClusterLayout layout, int? expected)
    {
        ServersSpec servers = layout.Cluster.Spec.Servers;
        return new DesiredObject<V1ConfigMap>(KubeResources.ConfigMaps, new V1ConfigMap
        {
            Metadata = layout.Metadata(layout.ServersConfigName, "server"),
            Data = new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["server.json"] = AgentConfiguration.Text(AgentConfiguration.Server(layout, expected)),
                ["server.local.json"] = AgentConfiguration.Text(servers.Config ?? []),
            },
        });
    }

    public static DesiredObject Service(ClusterLayout layout)
    {
        // Servers that have no leader yet are in it: they are looked for to get one.
        return new DesiredObject<V1Service>(KubeResources.Services, new V1Service
        {
            Metadata = layout.Metadata(layout.ServersName, "server"),
            Spec = new V1ServiceSpec
            {
                ClusterIP = "None",
                PublishNotReadyAddresses = true,
                Selector = layout.SelectorLabels("server"),
                Ports =
                [
                    .. ClusterCertificates.ApiPorts(layout.ServersTls).Select(port => ServicePort(port.Name, port.Number)), ServicePort("server", 8300),
                    ServicePort("serflan-tcp", 8301), ServicePort("serflan-udp", 8301, "UDP"),
                    ServicePort("serfwan-tcp", 8302), ServicePort("serfwan-udp", 8302, "UDP"),
                    ServicePort("dns-tcp", 8600), ServicePort("dns-udp", 8600, "UDP"),
                ],
            },
        });
    }

    /// <summary>With fewer than three servers a budget would only block drains.</summary>
    public static bool NeedsDisruptionBudget(ServersSpec servers) => servers.Replicas >= 3 || servers.MaxUnavailable is not null;

    /// <summary>Keeps a drain of nodes from taking the quorum away.</summary>
    /// <param name="layout">Whose servers.</param>
    /// <param name="hold">Not null: it allows no eviction for now.</param>
    public static DesiredObject DisruptionBudget(ClusterLayout layout, DrainHold? hold)
    {
        var annotations = new Dictionary<string, string>(StringComparer.Ordinal);
        if (hold is not null)
        {
            annotations[HoldAnnotation] = "the quorum may not tolerate the loss of a server";
        }

        var selector = new V1LabelSelector { MatchLabels = layout.SelectorLabels("server") };
        if (hold is { Exempt.Count: > 0 })
        {
            selector.MatchExpressions =
                [new() { Key = "statefulset.kubernetes.io/pod-name", OperatorProperty = "NotIn", Values = [.. hold.Exempt] }];
        }

        return new DesiredObject<V1PodDisruptionBudget>(KubeResources.PodDisruptionBudgets, new V1PodDisruptionBudget
        {
            Metadata = layout.Metadata(layout.ServersName, "server", annotations),
            Spec = new V1PodDisruptionBudgetSpec
            {
                MaxUnavailable = hold is null ? layout.Cluster.Spec.Servers.MaxUnavailable ?? 1 : 0,
                Selector = selector,
            },
        });
    }

    /// <param name="layout">Whose servers.</param>
    /// <param name="image">What they run.</param>
    /// <param name="replicas">How many there are to be now; the plan decides that, one at a time.</param>
    /// <param name="existing">The StatefulSet as it is: some of its fields can never change.</param>
    /// <param name="recovery">The quorum recovery that is in progress, or null.</param>
    /// <param name="isBootstrapped">Whether the cluster has ever had a leader.</param>
    public static DesiredObject<V1StatefulSet> StatefulSet(
        ClusterLayout layout, string image, int replicas, V1StatefulSet? existing, Recovery? recovery = null, bool isBootstrapped = false)
    {
        V1PodTemplateSpec template = Template(layout, image);
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(KubeJson.Serialize(template))))[..16];
        recovery?.AddTo(template, hash);
        var annotations = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [Recovery.BaseTemplateAnnotation] = hash,
            [BootstrappedAnnotation] = isBootstrapped ? "true" : "false",
        };
        return new DesiredObject<V1StatefulSet>(KubeResources.StatefulSets, new V1StatefulSet
        {
            Metadata = layout.Metadata(layout.ServersName, "server", annotations),
            Spec = Spec(layout, template, replicas, existing),
        });
    }

    /// <param name="existing">The StatefulSet as it is: some of its fields can never change.</param>
    public static V1StatefulSetSpec Spec(ClusterLayout layout, V1PodTemplateSpec template, int? replicas, V1StatefulSet? existing) => new()
    {
        ServiceName = existing?.Spec.ServiceName ?? layout.ServersName,

        // All at once: servers wait for each other before they elect a leader.
        PodManagementPolicy = existing?.Spec.PodManagementPolicy ?? "Parallel",
        Replicas = replicas,
        Selector = existing?.Spec.Selector ?? new V1LabelSelector { MatchLabels = layout.SelectorLabels("server") },

        // The operator restarts pods itself: it knows who leads and whether the others can do without one.
        UpdateStrategy = new V1StatefulSetUpdateStrategy { Type = "OnDelete" },
        Template = template,
        VolumeClaimTemplates = existing?.Spec.VolumeClaimTemplates.Select(Claim).ToList()
            ?? [NewClaim(layout.Cluster, layout.Cluster.Spec.Servers.Storage)],
    };

    public static V1PodTemplateSpec Template(ClusterLayout layout, string image)
    {
        ServersSpec servers = layout.Cluster.Spec.Servers;
        var generated = new V1PodTemplateSpec
        {
            Metadata = PodParts.TemplateMetadata(layout, "server", servers, Fingerprint(layout), layout.ServersTls),
            Spec = Pod(layout, image),
        };
        V1PodTemplateSpec template = PodTemplateOverride.Apply(generated, servers.PodTemplate, "servers.podTemplate");
        V1PodSpec pod = template.Spec;
        pod.InitContainers = [.. layout.Gossip.InitContainers(PodParts.AgentOf(pod)), .. pod.InitContainers ?? []];
        return template;
    }

    private static V1PodSpec Pod(ClusterLayout layout, string image)
    {
        ConsulClusterSpec spec = layout.Cluster.Spec;
        ServersSpec servers = spec.Servers;
        var probes = PodProbes.OfServers(layout);
        return new V1PodSpec
        {
            ServiceAccountName = layout.ServersName,

            // A Service called "consul" would set variables such as CONSUL_PORT.
            EnableServiceLinks = false,

            // Long enough to hand the leadership over and to write what is under way.
            TerminationGracePeriodSeconds = 30,
            SecurityContext = PodParts.PodSecurityOf(spec),
            ImagePullSecrets = layout.ImagePullSecrets,
            NodeSelector = servers.NodeSelector,
            Tolerations = servers.Tolerations,
            PriorityClassName = servers.PriorityClassName,
            Affinity = servers.Affinity ?? Apart(layout),
            TopologySpreadConstraints = servers.TopologySpreadConstraints,
            Containers =
            [
                new V1Container
                {
                    Name = PodParts.AgentContainer,
                    Image = image,
                    ImagePullPolicy = spec.ImagePullPolicy,
                    SecurityContext = PodParts.ContainerSecurity,
                    Args =
                    [
                        "agent", "-config-dir=/consul/operator", "-advertise=$(POD_IP)",
                        .. WanObjects.Arguments(layout.Wan), .. servers.ExtraArgs ?? [],
                    ],
                    Env = [.. PodParts.Environment(layout, servers, [PodParts.ShutdownDelay]), .. WanObjects.Variables(layout.Wan)],
                    Ports =
                    [
                        .. ClusterCertificates.ApiPorts(layout.ServersTls).Select(port => PodParts.Port(port.Name, port.Number)), PodParts.Port("server", 8300),
                        PodParts.Port("serflan-tcp", 8301), PodParts.Port("serflan-udp", 8301, "UDP"),
                        PodParts.Port("serfwan-tcp", 8302), PodParts.Port("serfwan-udp", 8302, "UDP"),
                        PodParts.Port("dns-tcp", 8600), PodParts.Port("dns-udp", 8600, "UDP"),
                        .. PeeringObjects.Ports(spec),
                    ],
                    StartupProbe = probes.Startup,
                    LivenessProbe = probes.Liveness,
                    ReadinessProbe = probes.Readiness,
                    Lifecycle = new V1Lifecycle { PreStop = new V1LifecycleHandler { Exec = new V1ExecAction { Command = ["sh", "-c", HandOver] } } },
                    TerminationMessagePolicy = PodParts.ReportsLastLogLines,
                    Resources = servers.Resources,
                    VolumeMounts =
                    [
                        .. PodParts.Mounts, .. ClusterCertificates.Mounts(layout.ServersTls), .. WanObjects.Mounts(layout.Wan),
                        .. MeshCaSettings.Mounts(spec.Mesh?.Ca), .. MigrationSettings.Mounts(layout),
                    ],
                },
            ],
            Volumes =
            [
                .. PodParts.Volumes(layout.ServersConfigName), .. ClusterCertificates.Volumes(layout.ServersTls, layout.ServerCertificateSecretName),
                .. WanObjects.Volumes(layout), .. MeshCaSettings.Volumes(spec.Mesh?.Ca), .. MigrationSettings.Volumes(layout),
            ],
        };
    }

    /// <summary>On different nodes and zones where there are such; a cluster of one node has all servers on it.</summary>
    private static V1Affinity Apart(ClusterLayout layout)
    {
        V1WeightedPodAffinityTerm Term(string topology, int weight) => new()
        {
            Weight = weight,
            PodAffinityTerm = new V1PodAffinityTerm
            {
                TopologyKey = topology,
                LabelSelector = new V1LabelSelector { MatchLabels = layout.SelectorLabels("server") },
            },
        };
        return new V1Affinity
        {
            PodAntiAffinity = new V1PodAntiAffinity
            {
                PreferredDuringSchedulingIgnoredDuringExecution = [Term("kubernetes.io/hostname", 100), Term("topology.kubernetes.io/zone", 50)],
            },
        };
    }

    private static V1PersistentVolumeClaim NewClaim(ConsulCluster cluster, StorageSpec storage) => new()
    {
        Metadata = new InheritedLabels(cluster).AddTo(new V1ObjectMeta { Name = "data" }),
        Spec = new V1PersistentVolumeClaimSpec
        {
            AccessModes = ["ReadWriteOnce"],
            StorageClassName = string.IsNullOrEmpty(storage.StorageClassName) ? null : storage.StorageClassName,
            Resources = new V1VolumeResourceRequirements
            {
                Requests = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["storage"] = storage.Size },
            },
        },
    };

    /// <summary>A template of the live StatefulSet without what the API server added, which an apply may not send.</summary>
    private static V1PersistentVolumeClaim Claim(V1PersistentVolumeClaim existing) => new()
    {
        ApiVersion = existing.ApiVersion,
        Kind = existing.Kind,
        Metadata = new V1ObjectMeta { Name = existing.Metadata.Name, Labels = existing.Metadata.Labels, Annotations = existing.Metadata.Annotations },
        Spec = existing.Spec,
    };

    private static V1ServicePort ServicePort(string name, int port, string protocol = "TCP") =>
        new() { Name = name, Port = port, TargetPort = name, Protocol = protocol };
}
