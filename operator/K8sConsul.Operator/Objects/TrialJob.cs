using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Objects;

/// <summary>The Job in which the program of a new pod template checks its own configuration. Pure.</summary>
/// <remarks>Its pod has the template's mounts and environment, but no data and no port. No Service selects it.</remarks>
/// <param name="workload">The name of the StatefulSet or the DaemonSet.</param>
internal sealed class TrialJob(ClusterLayout layout, string workload)
{
    public const string Component = "trial";

    /// <summary>On the Job: the hash of the template that it tries.</summary>
    public const string TemplateAnnotation = "k8sconsul.io/tried-template";

    /// <summary>EX_CONFIG of sysexits.h. Any other exit code but 0 says nothing about the configuration.</summary>
    public const int RefusedExitCode = 78;

    /// <summary>It gets the agent's flags. Images before 2.4 can check only files, so they give no verdict with other flags.</summary>
    private const string Script = """
        data=${CONSUL_DATA_DIR:-/consul/data} config=${CONSUL_CONFIG_DIR:-/consul/config}
        if consul agent -h 2>&1 | grep -q '^ *-validate'; then
          consul agent -validate -data-dir="$data" -config-dir="$config" "$@" || exit 78
          exit 0
        fi
        for flag; do
          shift
          case $flag in
            -config-dir=* | -config-file=*) set -- "$@" "${flag#*=}" ;;
            -advertise=* | -advertise-wan=* | -node=*) ;;
            *) echo "this image cannot check extraArgs"; exit 69 ;;
          esac
        done
        printf '{"data_dir": "%s", "advertise_addr": "%s"}' "$data" "$POD_IP" >"$data/flags.json" || exit 69
        consul validate -quiet "$config" "$@" "$data/flags.json" || exit 78
        """;

    /// <summary>Of the Job and of its ConfigMap.</summary>
    public string Name => $"{workload}-{Component}";

    /// <summary>The Job and its ConfigMap, for deleting them.</summary>
    public IEnumerable<DesiredObject> Objects =>
        [new DesiredObject<V1Job>(KubeResources.Jobs, new V1Job { Metadata = layout.Metadata(Name, Component) }), Configuration(new())];

    /// <returns>Why a trial would not see what the real pod sees, or null.</returns>
    public static string? WhyImpossible(V1PodSpec pod)
    {
        V1Container agent = PodParts.AgentOf(pod);
        if (agent is not { Command: null, Args: ["agent", ..] })
        {
            return "podTemplate replaces the agent's command";
        }

        IEnumerable<string> ofOthers = pod.Containers.Where(static other => other.Name is not (PodParts.AgentContainer or "registrator"))
            .SelectMany(static other => other.VolumeMounts ?? []).Where(static mount => mount.ReadOnlyProperty != true)
            .Select(static mount => mount.Name);
        IEnumerable<string> stored = VolumesOf(pod)
            .Where(static volume => volume is { PersistentVolumeClaim: not null } or { HostPath: not null })
            .Select(static volume => volume.Name);
        IEnumerable<string> mounted = (agent.VolumeMounts ?? []).Select(static mount => mount.Name);
        return mounted.Intersect(ofOthers.Concat(stored), StringComparer.Ordinal).FirstOrDefault() is { } name
            ? $"the content of the volume {name} depends on the pod or its node"
            : null;
    }

    public DesiredObject<V1ConfigMap> Configuration(V1ConfigMap tried) =>
        new(KubeResources.ConfigMaps, tried with { Metadata = layout.Metadata(Name, Component) });

    /// <param name="configMap">The name under which the template mounts its configuration.</param>
    public DesiredObject<V1Job> Job(V1PodTemplateSpec template, string hash, string configMap)
    {
        var labels = new Dictionary<string, string>(template.Metadata.Labels, StringComparer.Ordinal)
        {
            [ClusterLayout.ComponentLabel] = Component,
        };
        labels.Remove(ClusterLayout.DnsLabel);
        var annotations = new Dictionary<string, string>(StringComparer.Ordinal) { [TemplateAnnotation] = hash };
        return new DesiredObject<V1Job>(KubeResources.Jobs, new V1Job
        {
            Metadata = layout.Metadata(Name, Component, annotations),
            Spec = new V1JobSpec
            {
                // The kubelet repeats a trial that fails, so a corrected Secret or a late image needs no new one.
                BackoffLimit = int.MaxValue,
                Template = new() { Metadata = template.Metadata with { Labels = labels }, Spec = PodOf(template.Spec, configMap) },
            },
        });
    }

    private static IEnumerable<V1Volume> VolumesOf(V1PodSpec pod) => (pod.Volumes ?? []).Where(static volume => volume.Name != "data");

    private V1PodSpec PodOf(V1PodSpec pod, string configMap) => pod with
    {
        RestartPolicy = "OnFailure",
        TerminationGracePeriodSeconds = 1,
        Containers = [ContainerOf(PodParts.AgentOf(pod))],
        Volumes =
        [
            new V1Volume { Name = "data", EmptyDir = new V1EmptyDirVolumeSource() },
            .. VolumesOf(pod)
                .Select(it => it.ConfigMap?.Name == configMap ? it with { ConfigMap = it.ConfigMap with { Name = Name } } : it),
        ],

        // It preempts no pod, and need not keep away from the servers.
        PriorityClassName = null,
        Affinity = pod.Affinity?.NodeAffinity is { } nodes ? new V1Affinity { NodeAffinity = nodes } : null,
        TopologySpreadConstraints = null,

        // Agents tolerate every taint by default, and the scheduler would prefer a node that is empty because it is down.
        Tolerations = pod.Tolerations is [{ Key: null or "" }] ? layout.Cluster.Spec.Servers.Tolerations : pod.Tolerations,
    };

    private V1Container ContainerOf(V1Container agent) => agent with
    {
        // The image's entrypoint first writes the configuration of the environment to files.
        Args = ["sh", "-c", Script, "sh", .. agent.Args.Skip(1)],
        Env = [.. (agent.Env ?? []).Select(VariableOf)],
        Ports = null,
        StartupProbe = null,
        LivenessProbe = null,
        ReadinessProbe = null,
        Lifecycle = null,
        TerminationMessagePolicy = PodParts.ReportsLastLogLines,
    };

    /// <summary>A server may choose its files by the name of its pod.</summary>
    private V1EnvVar VariableOf(V1EnvVar variable) =>
        workload == layout.ServersName && variable.ValueFrom?.FieldRef?.FieldPath == "metadata.name"
            ? PodParts.Variable(variable.Name, layout.ServerName(0))
            : variable;
}
