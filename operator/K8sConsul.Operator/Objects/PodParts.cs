using System.Globalization;
using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <summary>What the pods of servers and agents have in common.</summary>
internal static class PodParts
{
    /// <summary>The annotation that restarts the pods when it changes; on the ConsulCluster it is the user's wish.</summary>
    public const string RestartAnnotation = "k8sconsul.io/restart";

    public const string ConfigAnnotation = "k8sconsul.io/config";

    public const string AgentContainer = "consul";

    public const string LocalConfigVariable = "CONSUL_LOCAL_CONFIG";

    /// <summary>Only the pod's user and group can read such a file.</summary>
    public const int SecretFileMode = 0b100_100_000;

    /// <summary>A termination message policy: the status of a container that has failed holds the end of its log.</summary>
    public const string ReportsLastLogLines = "FallbackToLogsOnError";

    /// <summary>A terminating pod keeps answering until Services have stopped routing to it.</summary>
    public static V1EnvVar ShutdownDelay => Variable("K8SCONSUL_SHUTDOWN_DELAY", "5s");

    /// <summary>The restricted Pod Security standard: the image's user, and nothing that a process may not have.</summary>
    public static V1PodSecurityContext PodSecurity => new()
    {
        RunAsNonRoot = true,
        RunAsUser = 100,
        RunAsGroup = 1000,
        FsGroup = 1000,
        SeccompProfile = new V1SeccompProfile { Type = "RuntimeDefault" },
    };

    public static V1SecurityContext ContainerSecurity => new()
    {
        AllowPrivilegeEscalation = false,
        ReadOnlyRootFilesystem = true,
        Capabilities = new V1Capabilities { Drop = ["ALL"] },
    };

    /// <summary>OpenShift assigns IDs from the namespace's range, and rejects others.</summary>
    public static V1PodSecurityContext PodSecurityOf(ConsulClusterSpec spec) =>
        spec.OpenShift == true ? PodSecurity with { RunAsUser = null, RunAsGroup = null, FsGroup = null } : PodSecurity;

    /// <summary>Runs a script on the data volume. It has the agent's resources, so it fits every quota that the agent fits.</summary>
    public static V1Container InitContainer(string name, V1Container agent, string script) => new()
    {
        Name = name,
        Image = agent.Image,
        ImagePullPolicy = agent.ImagePullPolicy,
        SecurityContext = agent.SecurityContext,
        Resources = agent.Resources,
        Command = ["sh", "-c", script],
        VolumeMounts = [Mount("data", "/consul/data")],
    };

    public static V1Container AgentOf(V1PodSpec pod) => pod.Containers.First(container => container.Name == AgentContainer);

    public static V1EnvVar? VariableOf(V1PodSpec pod, string name) => AgentOf(pod).Env?.FirstOrDefault(variable => variable.Name == name);

    public static string LocalConfigurationOf(V1PodSpec pod) => VariableOf(pod, LocalConfigVariable)?.Value ?? "";

    /// <param name="tls">What these pods are told about it.</param>
    public static V1ObjectMeta TemplateMetadata(ClusterLayout layout, string component, PodsSpec pods, string fingerprint, PodTls tls)
    {
        Dictionary<string, string> labels = layout.Labels(component);
        labels[ClusterLayout.DnsLabel] = "true";
        Merge(labels, pods.Labels);
        var annotations = new Dictionary<string, string>(StringComparer.Ordinal) { [ConfigAnnotation] = fingerprint };
        if (layout.Cluster.Metadata.Annotations?.TryGetValue(RestartAnnotation, out string? restart) == true)
        {
            annotations[RestartAnnotation] = restart;
        }

        AccessMode access = component == "server" ? AccessPlan.OfServers(layout.Access) : AccessPlan.OfAgents(layout.Access);
        if (access != AccessMode.Off)
        {
            annotations[ClusterTokens.ModeAnnotation] = access.ToString();
        }

        if (tls.Stage != TlsStage.Off)
        {
            annotations[ClusterCertificates.StageAnnotation] = tls.Stage.ToString();
        }

        if (component == "server" && layout.Wan is { } wan)
        {
            annotations[WanObjects.RevisionAnnotation] = wan.Revision;
        }

        if (component == "server" && layout.JoinAddress is { } joinAddress)
        {
            labels[MachineObjects.Label] = "true";
            annotations[MachineObjects.AddressAnnotation] = joinAddress;
        }

        if (component == "server" && layout.Cluster.Spec.Migration is not null)
        {
            annotations[MigrationSettings.Annotation] = "true";
        }

        if (tls.Stage != TlsStage.Off && layout.TrustRevision is { } trust)
        {
            annotations[ClusterCertificates.TrustAnnotation] = trust;
        }

        if (component == "client" && layout.Mesh is { } mesh)
        {
            annotations[MeshObjects.IdentitiesAnnotation] = mesh.ToJson();
        }

        if (layout.Cluster.Spec.Metrics.Enabled)
        {
            annotations["prometheus.io/scrape"] = "true";
            annotations["prometheus.io/path"] = "/v1/agent/metrics";
            annotations["prometheus.io/port"] = ClusterCertificates.ApiPorts(tls)[0].Number.ToString(CultureInfo.InvariantCulture);
            if (tls.IsHttpsOnly)
            {
                annotations["prometheus.io/scheme"] = "https";
            }
        }

        Merge(annotations, pods.Annotations);
        return new V1ObjectMeta { Labels = labels, Annotations = annotations };
    }

    /// <param name="defaults">Variables that the user's own replace.</param>
    public static List<V1EnvVar> Environment(ClusterLayout layout, PodsSpec pods, IEnumerable<V1EnvVar> defaults)
    {
        bool isServer = pods is ServersSpec;
        AccessMode access = isServer ? AccessPlan.OfServers(layout.Access) : AccessPlan.OfAgents(layout.Access);

        // All of them, needed or not: Kubernetes puts into a variable only those that stand before it, and one that is added to a running cluster
        // stands behind the others.
        List<V1EnvVar> variables =
        [
            FromField("POD_IP", "status.podIP"),
            FromField("NODE_NAME", "spec.nodeName"),
            layout.Gossip.Variable,
            .. ClusterTokens.Of(layout, access, isServer),
            .. ExternalChecks.Variables(isServer ? layout.Cluster.Spec.ExternalChecks : null),
            .. MeshCaSettings.Variables(isServer ? layout.Cluster.Spec.Mesh?.Ca : null),
        ];

        // By the environment into a file: a secret in the arguments would show in the node's list of processes.
        List<string> secrets = [.. layout.Gossip.Configuration];
        if (access != AccessMode.Off)
        {
            secrets.Add(ClusterTokens.Configuration(access, isServer, layout.Primary is not null));
        }

        if (secrets.Count > 0)
        {
            variables.Add(new V1EnvVar { Name = LocalConfigVariable, Value = $"{{{string.Join(", ", secrets)}}}" });
        }

        variables.AddRange(Tracing(layout).Concat(defaults).Where(variable => pods.Env?.ContainsKey(variable.Name) != true));
        foreach ((string name, string value) in (pods.Env ?? new Dictionary<string, string>(StringComparer.Ordinal)).OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            variables.Add(new V1EnvVar { Name = name, Value = value });
        }

        return variables;
    }

    /// <summary>For every program of the cluster.</summary>
    public static IEnumerable<V1EnvVar> Tracing(ClusterLayout layout) =>
        layout.Cluster.Spec.Tracing is { Endpoint: { Length: > 0 } endpoint } ? [new V1EnvVar { Name = "OTEL_EXPORTER_OTLP_ENDPOINT", Value = endpoint }] : [];

    /// <summary>Kubernetes expands $(NAME) in commands and variables.</summary>
    public static string Literal(string text) => text.Replace("$", "$$", StringComparison.Ordinal);

    public static V1EnvVar Variable(string name, string value) => new() { Name = name, Value = value };

    public static V1EnvVar FromField(string name, string field) =>
        new() { Name = name, ValueFrom = new V1EnvVarSource { FieldRef = new V1ObjectFieldSelector { FieldPath = field } } };

    /// <param name="isOptional">Without the secret, or its key, the variable is not set.</param>
    public static V1EnvVar FromSecret(string name, string secret, string key, bool isOptional = false) =>
        new() { Name = name, ValueFrom = new V1EnvVarSource { SecretKeyRef = new V1SecretKeySelector { Name = secret, Key = key, Optional = isOptional ? true : null } } };

    public static V1ContainerPort Port(string name, int number, string protocol = "TCP") => new() { Name = name, ContainerPort = number, Protocol = protocol };

    public static V1VolumeMount Mount(string name, string path) => new() { Name = name, MountPath = path };

    public static List<V1Volume> Volumes(string configMap) =>
    [
        new V1Volume { Name = "config", ConfigMap = new V1ConfigMapVolumeSource { Name = configMap } },
        new V1Volume { Name = "local", EmptyDir = new V1EmptyDirVolumeSource { Medium = "Memory" } },
        new V1Volume { Name = "temporary", EmptyDir = new V1EmptyDirVolumeSource() },
    ];

    public static List<V1VolumeMount> Mounts =>
    [
        Mount("data", "/consul/data"),
        Mount("local", "/consul/config"),
        Mount("config", "/consul/operator"),
        Mount("temporary", "/tmp"),
    ];

    private static void Merge(Dictionary<string, string> target, IDictionary<string, string>? more)
    {
        foreach ((string name, string value) in more ?? new Dictionary<string, string>(StringComparer.Ordinal))
        {
            target.TryAdd(name, value);
        }
    }
}
