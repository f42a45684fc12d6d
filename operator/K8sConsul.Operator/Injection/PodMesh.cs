using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>Applies <see cref="MeshChoice"/> to a new pod. Pure.</summary>
internal static class PodMesh
{
    /// <exception cref="InjectionException">No cluster fits, or none comes first.</exception>
    public static ConsulCluster Choose(V1Pod pod, ConsulCluster[] covering, MeshClaims claims)
    {
        string named = pod.GetAnnotation(MeshAnnotations.Cluster) is { } name ? " " + name : "";
        MeshChoice choice = MeshChoice.Of(pod.Metadata, covering, claims);
        return choice.Clusters switch
        {
            [var only] => only,
            [] => throw new InjectionException(choice.WhyHeld
                ?? $"no ConsulCluster{named} has spec.mesh.enabled for the namespace {pod.Namespace()}, or its spec cannot be decoded"),
            var several => throw new InjectionException(
                $"several meshes include the namespace {pod.Namespace()}: limit their spec.mesh.namespaces, or set the annotation "
                + $"{MeshAnnotations.Cluster} to {string.Join(" or ", several.Select(MeshChoice.NameOf))}"),
        };
    }

    /// <summary>The injectByDefault of a later cluster must not put pods into the mesh that has their namespace.</summary>
    /// <param name="covering">The meshes that include the namespace. The request does not say whose webhook was called.</param>
    /// <returns>Null if the pod gets a proxy, as it does in doubt.</returns>
    public static string? WhyNotInjected(V1Pod pod, ConsulCluster[] covering, InjectionContext context)
    {
        if (covering.Length < 2 || PodInjector.IsWanted(pod) || pod.GetAnnotation(MeshAnnotations.Cluster) is not null
            || context.Namespace is not { } own || own.GetLabel(DefaultInjection.NamespaceLabel) == "true")
        {
            return null;
        }

        bool isSelected = WebhookConfiguration.KeepsSelector(context.Layout.Cluster)
            || context.Mesh.NamespaceSelector?.Selects(own.Metadata) != false;
        return context.Mesh.InjectByDefault == true && isSelected
            ? null
            : $"the pod gets no proxy: its namespace belongs to the ConsulCluster {context.Identities.Cluster}, "
                + "so the injectByDefault of another mesh does not apply";
    }
}
