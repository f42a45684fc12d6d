using k8s.Models;

namespace K8sConsul.Operator.Objects;

internal static class MetadataExtensions
{
    public static string? Annotation(this V1ObjectMeta metadata, string name) =>
        metadata.Annotations?.TryGetValue(name, out string? value) == true ? value : null;

    public static string? Label(this V1ObjectMeta metadata, string name) =>
        metadata.Labels?.TryGetValue(name, out string? value) == true ? value : null;
}
