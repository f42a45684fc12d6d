using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Tells a cluster that an older mesh comes first in some of its namespaces, as <see cref="MeshChoice"/> has it. Pure.</summary>
internal static class MeshOverlap
{
    /// <summary>A cluster has this condition only while it is true.</summary>
    public const string Condition = "MeshOverlap";

    /// <param name="clusters">Those of this installation.</param>
    public static Problem? Of(ConsulCluster cluster, IEnumerable<ConsulCluster> clusters)
    {
        if (!WebhookConfiguration.Injects(cluster))
        {
            return null;
        }

        string own = MeshChoice.NameOf(cluster);
        IEnumerable<ConsulCluster> rivals = clusters.Where(other => WebhookConfiguration.Injects(other) && MeshChoice.NameOf(other) != own
            && other.Metadata.CreationTimestamp <= cluster.Metadata.CreationTimestamp && Overlap(cluster.Spec.Mesh!, other.Spec.Mesh!));
        if (MeshChoice.Among(rivals, _ => false) is not [var first, ..])
        {
            return null;
        }

        string effect = first.Metadata.CreationTimestamp == cluster.Metadata.CreationTimestamp ? "join neither" : "join that one";
        return new Problem(
            Condition,
            $"the mesh of the ConsulCluster {MeshChoice.NameOf(first)} includes namespaces of this mesh. New workloads, Gateways and "
            + $"resources there {effect}: limit spec.mesh.namespaces, or give them the annotation {MeshAnnotations.Cluster}: {own}");
    }

    private static bool Overlap(MeshSpec one, MeshSpec other) =>
        (one.Namespaces ?? other.Namespaces)?.Any(name => one.Covers(name) && other.Covers(name)) ?? true;
}
