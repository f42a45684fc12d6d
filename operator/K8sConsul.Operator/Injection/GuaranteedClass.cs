using k8s.Models;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Operator.Injection;

/// <summary>Tells whether a pod loses the QoS class Guaranteed, which needs equal requests and limits in every container. Pure.</summary>
/// <remarks>The user chooses the amounts: a limit of ours could kill a busy sidecar, and a request could fill a quota.</remarks>
internal static class GuaranteedClass
{
    public const string Warning = "the pod is no longer of the QoS class Guaranteed: give the sidecar equal requests and limits, "
        + $"with the annotations {MeshAnnotations.Prefix}sidecar-proxy-{{cpu,memory}}-{{request,limit}} or in spec.mesh.resources";

    /// <summary>Whether the pod has the class by its containers. With resources of the whole pod, the sidecar does not matter.</summary>
    public static bool DependsOnSidecar(V1Pod pod) =>
        !ResourcePolicy.HasPodResources(pod.Spec) && MeshPod.ContainersOf(pod).All(container => Allows(container.Resources));

    public static bool Allows(V1ResourceRequirements? resources) => Allows(resources, "cpu") && Allows(resources, "memory");

    /// <summary>A request that is absent defaults to the limit.</summary>
    private static bool Allows(V1ResourceRequirements? resources, string resource) =>
        ResourcePolicy.AmountOf(resources?.Limits, resource) is > 0 and var limit
        && (ResourcePolicy.AmountOf(resources?.Requests, resource) ?? limit) == limit;
}
