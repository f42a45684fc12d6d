using k8s.Models;

namespace K8sConsul.Operator.Objects;

/// <summary>What each of our pods tells the scheduler and the cluster autoscaler. Pure.</summary>
/// <remarks>The chart's pods get the same from <c>_placement.tpl</c>.</remarks>
internal static class PodPlacement
{
    /// <summary>The scheduler does not know the operating system of an image, and a Windows node need not have a taint.</summary>
    public const string OperatingSystemLabel = "kubernetes.io/os";

    /// <summary>Volume names, separated by commas without spaces. A pod with another local volume keeps its node from removal.</summary>
    public const string ScratchVolumesAnnotation = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";

    /// <summary>Only our own volumes are known to be dispensable. An agent gets its data again from the servers.</summary>
    private static readonly string[] _scratchVolumes = ["data", "local", "temporary"];

    /// <summary>Adds to the user's selector and annotation, and replaces nothing in them.</summary>
    /// <param name="template">It is changed in place. Its maps are copied, because they may belong to a resource's spec.</param>
    public static void AddTo(V1PodTemplateSpec template)
    {
        Dictionary<string, string> selector = template.Spec.NodeSelector?.ToDictionary(StringComparer.Ordinal) ?? [];
        selector.TryAdd(OperatingSystemLabel, "linux");
        template.Spec.NodeSelector = selector;

        // A backup or a restore would be lost halfway, so it keeps its node until it ends.
        if (template.Spec.RestartPolicy != "Never")
        {
            MarkScratchVolumes(template);
        }
    }

    private static void MarkScratchVolumes(V1PodTemplateSpec template)
    {
        string[] scratch =
        [
            .. (template.Spec.Volumes ?? []).Where(static volume => volume.EmptyDir is not null)
                .Select(static volume => volume.Name).Intersect(_scratchVolumes, StringComparer.Ordinal),
        ];
        if (scratch.Length == 0)
        {
            return;
        }

        Dictionary<string, string> annotations = template.Metadata.Annotations?.ToDictionary(StringComparer.Ordinal) ?? [];
        string[] given = annotations.GetValueOrDefault(ScratchVolumesAnnotation, "").Split(',', StringSplitOptions.RemoveEmptyEntries);
        annotations[ScratchVolumesAnnotation] = string.Join(',', given.Union(scratch, StringComparer.Ordinal));
        template.Metadata.Annotations = annotations;
    }
}
