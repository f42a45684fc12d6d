using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Operator.Objects;

/// <summary>A namespace belongs to the mesh that included it first, with its pods, Gateways and mesh resources. Pure.</summary>
/// <remarks>
/// Whoever creates a second cluster, or widens one, must neither take over nor disable what runs in another. If the order is not known,
/// no cluster is chosen: a guess could leave a deny rule in another mesh than its pods.
/// </remarks>
/// <param name="Clusters">One if the choice is clear.</param>
/// <param name="WhyHeld">Not null if the namespace waits for a cluster that is gone. There are no clusters then.</param>
internal sealed record MeshChoice(ConsulCluster[] Clusters, string? WhyHeld = null)
{
    /// <param name="metadata">That of the object. Its annotation takes precedence.</param>
    /// <param name="covering">The meshes that include its namespace.</param>
    public static MeshChoice Of(V1ObjectMeta metadata, IEnumerable<ConsulCluster> covering, MeshClaims claims)
    {
        ConsulCluster[] fitting = [.. covering.Where(it => Allows(metadata, NameOf(it))).OrderBy(it => ObjectKey.Of(it))];
        if (fitting is [])
        {
            return new MeshChoice(fitting);
        }

        // A short name in the annotation may fit several clusters, as in a drill. The order decides among these too.
        MeshClaim[] relevant = [.. claims.All.Where(claim => claim.Covers(metadata.NamespaceProperty) && Allows(metadata, claim.Cluster))];
        int first = fitting.Min(RankOf);
        if (Array.Find(relevant, claim => claim.Rank < first && !claim.HasLapsed) is { } holder)
        {
            return new MeshChoice(
                [],
                $"the namespace {metadata.NamespaceProperty} belongs to the mesh of the ConsulCluster {holder.Cluster}, which is gone. "
                + $"Apply that cluster again. After {MeshClaims.HoldMinutes} minutes, the next mesh takes over unless it is paused");
        }

        bool isDisputed = Array.Exists(
            relevant, claim => claim.HasLapsed && claim.Rank == first && Array.Exists(fitting, it => NameOf(it) == claim.Cluster));
        return new MeshChoice(isDisputed ? fitting : Array.FindAll(fitting, cluster => RankOf(cluster) == first));

        // What is not recorded yet is newer than all that is.
        int RankOf(ConsulCluster cluster) =>
            relevant.Where(claim => claim.Cluster == NameOf(cluster)).Select(claim => claim.Rank).DefaultIfEmpty(int.MaxValue).Min();
    }

    public static bool HasMesh(ConsulCluster cluster) => cluster is { Spec.Mesh.Enabled: true, Metadata.DeletionTimestamp: null };

    public static ConsulCluster[] Covering(string inNamespace, IEnumerable<ConsulCluster> clusters) =>
        [.. clusters.Where(cluster => HasMesh(cluster) && cluster.Spec.Mesh!.Covers(inNamespace))];

    /// <summary>NAMESPACE/NAME, as in <see cref="MeshAnnotations.Cluster"/>.</summary>
    public static string NameOf(ConsulCluster cluster) => ObjectKey.Of(cluster).ToString();

    /// <summary>Whether an object has no <see cref="MeshAnnotations.Cluster"/>, or one with this cluster's full or short name.</summary>
    /// <param name="cluster">NAMESPACE/NAME.</param>
    public static bool Allows(V1ObjectMeta metadata, string cluster) =>
        metadata.Annotation(MeshAnnotations.Cluster) is not { } named || named == cluster || named == cluster.Split('/')[^1];
}
