using k8s.Models;

namespace K8sConsul.Entities.Injection;

/// <summary>Which pods get a proxy without asking for one. The webhook acts on this, and the registrator reports a pod that it missed.</summary>
public static class DefaultInjection
{
    /// <summary>"true" or "false" overrides <see cref="MeshSpec.InjectByDefault"/>.</summary>
    public const string NamespaceLabel = "k8sconsul.io/connect-inject";

    public const string MirrorPodAnnotation = "kubernetes.io/config.mirror";

    /// <summary>The pods of every version of the chart have <see cref="ChartName"/> in this label, also after a rollback.</summary>
    public const string ChartLabel = "app.kubernetes.io/name";
    public const string ChartName = "k8s-consul";

    /// <summary>
    /// Servers and agents have the first label, and the Jobs of backups and restores the second. The third is that of cert-manager's
    /// HTTP-01 solvers, which have no account of their own, and must be reachable from outside of the mesh.
    /// </summary>
    public static IReadOnlyList<string> ExemptLabels { get; } =
        ["k8sconsul.io/cluster", "k8sconsul.io/snapshots-of", "acme.cert-manager.io/http01-solver"];

    public static bool Covers(V1Pod pod) =>
        pod.Spec.HostNetwork != true && pod.Spec.Os?.Name != "windows" && pod.GetAnnotation(MirrorPodAnnotation) is null
        && pod.GetLabel(ChartLabel) != ChartName && ExemptLabels.All(label => pod.GetLabel(label) is null);
}
