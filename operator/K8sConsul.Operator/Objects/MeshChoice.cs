using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Operator.Objects;

/// <summary>Which cluster a pod, a Gateway or a mesh resource belongs to, if several fit. Pure.</summary>
/// <remarks>Whoever creates a second cluster, or widens one, must neither take over nor disable what runs in another.</remarks>
internal static class MeshChoice
{
    /// <summary>An object stays in the cluster that it has joined. A new one goes to the oldest.</summary>
    /// <param name="fitting">The clusters that take the object, and that its annotation allows.</param>
    /// <param name="hasJoined">It is called only if there is a choice.</param>
    /// <returns>Several only if they were created in the same second. A guess could leave a deny rule in the wrong mesh.</returns>
    public static ConsulCluster[] Among(IEnumerable<ConsulCluster> fitting, Predicate<ConsulCluster> hasJoined)
    {
        ConsulCluster[] all = [.. fitting];
        if (all.Length <= 1)
        {
            return all;
        }

        ConsulCluster[] preferred = Array.FindAll(all, hasJoined) is [_, ..] joined ? joined : all;
        DateTime? oldest = preferred.Min(cluster => cluster.Metadata.CreationTimestamp);
        return [.. preferred.Where(cluster => cluster.Metadata.CreationTimestamp == oldest).OrderBy(cluster => ObjectKey.Of(cluster))];
    }

    /// <summary>NAMESPACE/NAME, as in <see cref="MeshAnnotations.Cluster"/>.</summary>
    public static string NameOf(ConsulCluster cluster) => ObjectKey.Of(cluster).ToString();

    /// <summary>Whether an object has no <see cref="MeshAnnotations.Cluster"/>, or one with this cluster's full or short name.</summary>
    /// <param name="cluster">NAMESPACE/NAME.</param>
    public static bool Allows(V1ObjectMeta metadata, string cluster) =>
        metadata.Annotation(MeshAnnotations.Cluster) is not { } named || named == cluster || named == cluster.Split('/')[^1];
}
