using k8s.Models;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Operator.Injection;

/// <summary>Keeps a pod in the QoS class Guaranteed, which needs equal requests and limits in every container. Pure.</summary>
internal static class GuaranteedClass
{
    public const string Warning = "the pod is no longer of the QoS class Guaranteed: remove its annotations "
        + $"{MeshAnnotations.Prefix}sidecar-proxy-*-request, or set equal limits";

    /// <summary>Whether the pod has the class by its containers. With resources of the whole pod, the sidecar does not matter.</summary>
    public static bool DependsOnSidecar(V1Pod pod) =>
        pod.Spec.Resources is not ({ Requests.Count: > 0 } or { Limits.Count: > 0 })
        && MeshPod.ContainersOf(pod).All(container => Allows(container.Resources));

    public static bool Allows(V1ResourceRequirements? resources) => Allows(resources, "cpu") && Allows(resources, "memory");

    /// <summary>The sidecar requests its limit. A limit as low as the usual request would throttle or kill it.</summary>
    /// <param name="defaults">Those of the cluster.</param>
    /// <param name="annotated">What the pod asks for. If it names a request, it has chosen its class itself.</param>
    public static Amounts DefaultsFor(string resource, Amounts defaults, Amounts annotated)
    {
        if (annotated.Request is not null)
        {
            return defaults;
        }

        decimal amount = annotated.Limit ?? defaults.Limit ?? Math.Max(ResourcePolicy.NeededOf(resource).Limit ?? 0, defaults.Request ?? 0);
        return new Amounts(amount, amount);
    }

    /// <summary>A request that is absent defaults to the limit.</summary>
    private static bool Allows(V1ResourceRequirements? resources, string resource) =>
        ResourcePolicy.AmountOf(resources?.Limits, resource) is > 0 and var limit
        && (ResourcePolicy.AmountOf(resources?.Requests, resource) ?? limit) == limit;
}
