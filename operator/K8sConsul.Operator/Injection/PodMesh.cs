using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>Applies <see cref="MeshChoice"/> to a new pod. It has joined the mesh in which its service account already has pods.</summary>
internal static class PodMesh
{
    /// <summary>Marks a pod that has chosen its cluster by the annotation. Other pods of its account do not follow it.</summary>
    public const string NamedAnnotation = "k8sconsul.io/mesh-cluster-named";

    public static ConsulCluster[] Fitting(V1Pod pod, IEnumerable<ConsulCluster> clusters) =>
    [
        .. clusters.Where(WebhookConfiguration.Injects)
            .Where(cluster => cluster.Spec.Mesh!.Covers(pod.Namespace()) && MeshChoice.Allows(pod.Metadata, MeshChoice.NameOf(cluster))),
    ];

    /// <summary>Selects the pods that <see cref="Choose"/> needs from the pod's namespace.</summary>
    public static Selection SiblingsOf(V1Pod pod) => new(
        $"{MeshAnnotations.Status}={MeshAnnotations.Injected}",
        $"spec.serviceAccountName={MeshPod.AccountOf(pod)},status.phase!=Succeeded,status.phase!=Failed");

    /// <exception cref="InjectionException">No cluster fits, or none comes first.</exception>
    public static ConsulCluster Choose(V1Pod pod, ConsulCluster[] fitting, IEnumerable<V1Pod> siblings)
    {
        HashSet<string?> joined = [.. siblings.Where(it => it.GetAnnotation(NamedAnnotation) is null).Select(MeshPod.ClusterOf)];
        string named = pod.GetAnnotation(MeshAnnotations.Cluster) is { } name ? " " + name : "";
        return MeshChoice.Among(fitting, cluster => joined.Contains(MeshChoice.NameOf(cluster))) switch
        {
            [var only] => only,
            [] => throw new InjectionException(
                $"no ConsulCluster{named} has spec.mesh.enabled for the namespace {pod.Namespace()}, or its spec cannot be decoded"),
            var several => throw new InjectionException(
                $"several meshes include the namespace {pod.Namespace()}: limit their spec.mesh.namespaces, or set the annotation "
                + $"{MeshAnnotations.Cluster} to {string.Join(" or ", several.Select(MeshChoice.NameOf))}"),
        };
    }
}
