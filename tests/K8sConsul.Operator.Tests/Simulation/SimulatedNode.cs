using k8s.Models;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>A node of Kubernetes.</summary>
/// <param name="isVirtual">A node as Fargate makes them: it has a label and a taint, and runs no pod of a DaemonSet.</param>
internal sealed class SimulatedNode(string name, bool isVirtual = false)
{
    private const string ComputeType = "eks.amazonaws.com/compute-type";

    public string Name { get; } = name;

    public bool IsVirtual { get; } = isVirtual;

    /// <summary>Since when its kubelet is silent, with or without the node's power. Null: it reports.</summary>
    public DateTime? SilentSince { get; set; }

    /// <summary>The node controller has noticed the silence.</summary>
    public bool IsUnreachable { get; set; }

    /// <summary>Its pods keep running, but other workloads take all room that becomes free.</summary>
    public bool IsFull { get; set; }

    /// <summary>It was silent, full or unable to start an agent, and none has become ready on it since.</summary>
    /// <remarks>A failure there says nothing about a template.</remarks>
    public bool IsSuspect { get; set; }

    /// <summary>The operator has reconciled since the node became unreachable.</summary>
    public bool IsSeenUnreachable { get; set; }

    /// <summary>The operator was killed during the node's last outage, and never saw it as unreachable.</summary>
    public bool HadUnseenOutage { get; set; }

    /// <summary>For agents with a host path.</summary>
    public DataDirectory HostPath { get; } = new();

    public bool HasKubelet => !IsVirtual && SilentSince is null;

    public bool IsHealthy => HasKubelet && !IsFull;

    /// <summary>Whether the pod's node selector, required node affinity and tolerations allow this node.</summary>
    public bool Admits(V1PodSpec pod) =>
        Selects(pod) && (!IsVirtual || Tolerates(pod, ComputeType))
        && (!IsUnreachable || Tolerates(pod, "node.kubernetes.io/unreachable"));

    public bool Selects(V1PodSpec pod)
    {
        IList<V1NodeSelectorTerm>? terms = pod.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms;
        return pod.NodeSelector?.All(pair => Label(pair.Key) == pair.Value) != false
            && terms?.Any(term => term.MatchExpressions.All(Matches)) != false;
    }

    private static bool Tolerates(V1PodSpec pod, string taint) => pod.Tolerations?.Any(toleration =>
        toleration.Effect is null or "NoSchedule" && (toleration.Key is null || toleration.Key == taint)) == true;

    private bool Matches(V1NodeSelectorRequirement requirement) => (requirement.OperatorProperty, Label(requirement.Key)) switch
    {
        ("In", var value) => value is not null && requirement.Values.Contains(value),
        ("NotIn", var value) => value is null || !requirement.Values.Contains(value),
        ("Exists", var value) => value is not null,
        ("DoesNotExist", var value) => value is null,
        _ => throw new NotSupportedException(requirement.OperatorProperty),
    };

    private string? Label(string key) => key switch
    {
        "kubernetes.io/os" => "linux",
        ComputeType when IsVirtual => "fargate",
        _ => null,
    };
}
