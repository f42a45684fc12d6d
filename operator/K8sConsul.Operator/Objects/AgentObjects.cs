using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <summary>The agents of the nodes, with the registrator beside them.</summary>
public static class AgentObjects
{
    private static V1EnvVar RegistratorWait => PodParts.Variable("K8SCONSUL_REGISTRATOR_WAIT", "30s");

    public static string Fingerprint(ClusterLayout layout) =>
        AgentConfiguration.Fingerprint(AgentConfiguration.Agent(layout), layout.Cluster.Spec.Agents.Config);

    public static DesiredObject<V1ConfigMap> Configuration(ClusterLayout layout)
    {
        AgentsSpec agents = layout.Cluster.Spec.Agents;
        return new DesiredObject<V1ConfigMap>(KubeResources.ConfigMaps, new V1ConfigMap
        {
            Metadata = layout.Metadata(layout.AgentsConfigName, "client"),
            Data = new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["client.json"] = AgentConfiguration.Text(AgentConfiguration.Agent(layout)),
                ["client.local.json"] = AgentConfiguration.Text(agents.Config ?? []),
            },
        });
    }

    public static DesiredObject<V1DaemonSet> DaemonSet(ClusterLayout layout, string image, V1DaemonSet? existing)
    {
        return new DesiredObject<V1DaemonSet>(KubeResources.DaemonSets, new V1DaemonSet
        {
            Metadata = layout.Metadata(layout.AgentsName, "client"),
            Spec = Spec(layout, Template(layout, image), existing, rollout: null),
        });
    }

    public static V1DaemonSetSpec Spec(ClusterLayout layout, V1PodTemplateSpec template, V1DaemonSet? existing, Rollout? rollout)
    {
        bool hasCanary = rollout is { Reach: Reach.One };
        IntOrString? pace = hasCanary ? 1 : layout.Cluster.Spec.Agents.MaxUnavailable;
        V1DaemonSetUpdateStrategy? strategy = pace is null ? null : new() { RollingUpdate = new() { MaxUnavailable = pace } };
        if (rollout is { IsPaused: true })
        {
            strategy = new V1DaemonSetUpdateStrategy { Type = "OnDelete", RollingUpdate = strategy?.RollingUpdate };
        }

        return new V1DaemonSetSpec
        {
            Selector = existing?.Spec.Selector ?? new V1LabelSelector { MatchLabels = layout.SelectorLabels("client") },
            Template = template,
            MinReadySeconds = hasCanary ? rollout!.MinReadySeconds : null,
            UpdateStrategy = strategy,
        };
    }

    public static V1PodTemplateSpec Template(ClusterLayout layout, string image)
    {
        AgentsSpec agents = layout.Cluster.Spec.Agents;
        var generated = new V1PodTemplateSpec
        {
            Metadata = PodParts.TemplateMetadata(layout, "client", agents, Fingerprint(layout), layout.AgentsTls),
            Spec = Pod(layout, image),
        };
        V1PodTemplateSpec template = PodTemplateOverride.Apply(generated, agents.PodTemplate, "agents.podTemplate");
        V1PodSpec pod = template.Spec;
        V1Container agent = PodParts.AgentOf(pod);
        V1Container[] keyring = HasHostPath(pod) ? [layout.Gossip.KeyringFollower(agent)] : [];
        pod.InitContainers = [.. HostPathOwner(pod), .. keyring, .. layout.Gossip.InitContainers(agent), .. pod.InitContainers ?? []];
        return template;
    }

    private static bool HasHostPath(V1PodSpec pod) => pod.Volumes?.Any(volume => volume is { Name: "data", HostPath: not null }) == true;

    /// <summary>The kubelet creates a host path for root, and does not apply fsGroup to it.</summary>
    private static IEnumerable<V1Container> HostPathOwner(V1PodSpec pod)
    {
        V1Container agent = PodParts.AgentOf(pod);
        long? user = agent.SecurityContext?.RunAsUser ?? pod.SecurityContext?.RunAsUser;
        if (user is null || !HasHostPath(pod))
        {
            yield break;
        }

        // Only an empty directory of root's: a mistyped path such as /var/lib keeps its owner.
        string script = $"""
            if [ `stat -c %u /consul/data` = 0 ] && ! ls -A /consul/data | grep -qvx lost+found; then chown {user} /consul/data; fi
            """;
        yield return PodParts.InitContainer("chown-data", agent, script) with
        {
            SecurityContext = PodParts.ContainerSecurity with
            {
                RunAsUser = 0,
                RunAsNonRoot = false,
                Capabilities = new V1Capabilities { Drop = ["ALL"], Add = ["CHOWN"] },
            },
        };
    }

    private static V1PodSpec Pod(ClusterLayout layout, string image)
    {
        ConsulClusterSpec spec = layout.Cluster.Spec;
        AgentsSpec agents = spec.Agents;
        List<V1Container> containers = [Agent(layout, image)];
        if (spec.Registrator.Enabled)
        {
            containers.Add(Registrator(layout, image));
        }

        V1Volume data = new() { Name = "data" };
        if (string.IsNullOrEmpty(agents.DataDirectoryHostPath))
        {
            data.EmptyDir = new V1EmptyDirVolumeSource();
        }
        else
        {
            data.HostPath = new V1HostPathVolumeSource { Path = agents.DataDirectoryHostPath, Type = "DirectoryOrCreate" };
        }

        return new V1PodSpec
        {
            ServiceAccountName = layout.AgentsName,

            // A Service called "consul" would set variables such as CONSUL_PORT.
            EnableServiceLinks = false,
            TerminationGracePeriodSeconds = 20,

            // On OpenShift a host path needs a security context constraint that assigns no user.
            SecurityContext = data.HostPath is null ? PodParts.PodSecurityOf(spec) : PodParts.PodSecurity,
            ImagePullSecrets = layout.ImagePullSecrets,

            // Pods on a node without an agent are not registered, so by default every node that can run the image gets one.
            NodeSelector = agents.NodeSelector ?? new Dictionary<string, string>(StringComparer.Ordinal) { ["kubernetes.io/os"] = "linux" },
            Tolerations = agents.Tolerations ?? [new V1Toleration { OperatorProperty = "Exists" }],
            Affinity = NoVirtualNodes(),
            PriorityClassName = agents.PriorityClassName,
            Containers = containers,
            Volumes = [data, .. PodParts.Volumes(layout.AgentsConfigName), .. ClusterCertificates.Volumes(layout.AgentsTls, layout.AgentCertificateSecretName)],
        };
    }

    /// <summary>Fargate and the virtual nodes of AKS run no pods of a DaemonSet, and agents tolerate their taints.</summary>
    private static V1Affinity NoVirtualNodes()
    {
        var term = new V1NodeSelectorTerm
        {
            MatchExpressions =
            [
                new V1NodeSelectorRequirement { Key = "eks.amazonaws.com/compute-type", OperatorProperty = "NotIn", Values = ["fargate"] },
                new V1NodeSelectorRequirement { Key = "type", OperatorProperty = "NotIn", Values = ["virtual-kubelet"] },
            ],
        };
        var required = new V1NodeSelector { NodeSelectorTerms = [term] };
        return new V1Affinity { NodeAffinity = new V1NodeAffinity { RequiredDuringSchedulingIgnoredDuringExecution = required } };
    }

    private static V1Container Agent(ClusterLayout layout, string image)
    {
        ConsulClusterSpec spec = layout.Cluster.Spec;
        var probes = PodProbes.OfAgents(layout);
        V1ContainerPort[] api = [.. ClusterCertificates.ApiPorts(layout.AgentsTls).Select(port => PodParts.Port(port.Name, port.Number))];
        if (spec.Agents.HostPort)
        {
            foreach (V1ContainerPort port in api)
            {
                port.HostPort = port.ContainerPort;
            }
        }

        return new V1Container
        {
            Name = PodParts.AgentContainer,
            Image = image,
            ImagePullPolicy = spec.ImagePullPolicy,
            SecurityContext = PodParts.ContainerSecurity,
            Args = ["agent", "-config-dir=/consul/operator", "-advertise=$(POD_IP)", "-node=$(NODE_NAME)", .. spec.Agents.ExtraArgs ?? []],
            Env = PodParts.Environment(layout, spec.Agents, RestartVariables(layout)),
            Ports =
            [
                .. api, PodParts.Port("serflan-tcp", 8301), PodParts.Port("serflan-udp", 8301, "UDP"),
                PodParts.Port("dns-tcp", 8600), PodParts.Port("dns-udp", 8600, "UDP"),
            ],
            StartupProbe = probes.Startup,
            LivenessProbe = probes.Liveness,
            ReadinessProbe = probes.Readiness,
            TerminationMessagePolicy = PodParts.ReportsLastLogLines,
            Resources = spec.Agents.Resources,
            VolumeMounts = [.. PodParts.Mounts, .. ClusterCertificates.Mounts(layout.AgentsTls)],
        };
    }

    /// <summary>Keep DNS working while an agent restarts or the servers are down. Unlike flags, variables are harmless to older images.</summary>
    private static IEnumerable<V1EnvVar> RestartVariables(ClusterLayout layout) =>
    [
        PodParts.Variable("K8SCONSUL_NODE_ID_SEED", $"{layout.Namespace}/{layout.Name}/$(NODE_NAME)"),
        PodParts.Variable("K8SCONSUL_RESTART_GRACE", "30s"),
        PodParts.Variable("K8SCONSUL_DNS_RESERVE", "true"),
        PodParts.ShutdownDelay,
        .. layout.Cluster.Spec.Registrator.Enabled ? [RegistratorWait] : Array.Empty<V1EnvVar>(),
    ];

    private static List<string> RegistratorArguments(ClusterLayout layout)
    {
        RegistratorSpec registrator = layout.Cluster.Spec.Registrator;
        List<string> arguments = [];
        if (layout.Platform.Namespaces is { } namespaces)
        {
            arguments.AddRange("-namespaces=" + string.Join(',', namespaces), $"-cluster-id={layout.Namespace}.{layout.Name}");
        }

        if (registrator.Rules is { } rules)
        {
            arguments.Add($"-rules=[{string.Join(',', rules.Select(rule => KubeJson.Serialize(rule)))}]");
        }

        if (layout.Mesh is { } mesh)
        {
            arguments.Add("-mesh=" + mesh.ToJson());
        }

        return [.. arguments, .. registrator.Args ?? []];
    }

    private static V1Container Registrator(ClusterLayout layout, string image) => new()
    {
        Name = "registrator",
        Image = image,
        ImagePullPolicy = layout.Cluster.Spec.ImagePullPolicy,
        SecurityContext = PodParts.ContainerSecurity,
        Command = ["consul-registrator", "pods", "-listen=:8504", .. RegistratorArguments(layout)],
        Env =
        [
            PodParts.FromField("NODE_NAME", "spec.nodeName"),
            .. AccessPlan.OfAgents(layout.Access) == AccessMode.On ? [PodParts.FromSecret("CONSUL_HTTP_TOKEN", layout.AclSecretName, ClusterTokens.Registrator)] : Array.Empty<V1EnvVar>(),
            .. PodParts.Tracing(layout),
            PodParts.ShutdownDelay,
            RegistratorWait,
        ],
        Ports = [PodParts.Port("metrics", 8504)],
        StartupProbe = PodProbes.RegistratorStartup,
        LivenessProbe = new V1Probe { HttpGet = new V1HTTPGetAction { Path = "/livez", Port = "metrics" }, InitialDelaySeconds = 10, PeriodSeconds = 10, FailureThreshold = 6 },
        Resources = layout.Cluster.Spec.Registrator.Resources,
        VolumeMounts = [PodParts.Mount("temporary", "/tmp")],
    };
}
