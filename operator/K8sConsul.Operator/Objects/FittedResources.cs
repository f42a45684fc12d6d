using k8s.Models;

namespace K8sConsul.Operator.Objects;

/// <summary>The annotation in which a workload records how its pods were fitted to the quotas and limits of its namespace.</summary>
internal static class FittedResources
{
    public const string Annotation = "k8sconsul.io/fitted-resources";

    /// <summary>Identifies the template of a workload, as it was before it was fitted.</summary>
    public static string TemplateHashOf(V1ObjectMeta workload) => workload.Annotation(Annotation)?.Split(' ')[0] ?? "";
}
