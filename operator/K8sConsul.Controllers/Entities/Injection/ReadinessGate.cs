using k8s.Models;

namespace K8sConsul.Entities.Injection;

/// <summary>Keeps a pod unready until the catalog has it. The webhook adds the gate, and the registrator sets its condition.</summary>
public static class ReadinessGate
{
    public const string Annotation = "k8sconsul.io/readiness-gate";
    public const string ConditionType = "k8sconsul.io/registered";

    public static bool IsDeclared(V1Pod pod) => pod.Spec.ReadinessGates?.Any(gate => gate.ConditionType == ConditionType) == true;
}
