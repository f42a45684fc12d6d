using k8s;
using k8s.Models;

namespace K8sConsul.Controllers.Caching;

/// <summary>Values for <see cref="Informer{T}.Reduce"/>. Every kind whose number grows with the cluster needs one.</summary>
public static class Projections
{
    private const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    /// <summary>Removes the two records of who wrote what, each of which can be larger than the rest of the object.</summary>
    public static T Trimmed<T>(T entity)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        entity.Metadata.ManagedFields = null;
        entity.Metadata.Annotations?.Remove(LastApplied);
        return entity;
    }

    /// <summary>What identifies a version of an object, its times, and these labels.</summary>
    public static V1ObjectMeta Identity(V1ObjectMeta whole, params string[] labels)
    {
        var kept = whole.Labels?.Where(label => labels.Contains(label.Key, StringComparer.Ordinal)).ToDictionary(StringComparer.Ordinal);
        return new V1ObjectMeta
        {
            Name = whole.Name,
            NamespaceProperty = whole.NamespaceProperty,
            Uid = whole.Uid,
            ResourceVersion = whole.ResourceVersion,
            CreationTimestamp = whole.CreationTimestamp,
            DeletionTimestamp = whole.DeletionTimestamp,
            Labels = kept is { Count: > 0 } ? kept : null,
        };
    }

    /// <summary>Keeps the ports, the endpoints as <see cref="PackedEndpoints"/>, and these labels.</summary>
    public static V1EndpointSlice Slice(V1EndpointSlice slice, params string[] labels) => new()
    {
        Metadata = Identity(slice.Metadata, labels),
        AddressType = slice.AddressType,
        Ports = slice.Ports,
        Endpoints = new PackedEndpoints(slice.Endpoints ?? []),
    };

    public static V1Node NodeAddresses(V1Node node) =>
        new() { Metadata = Identity(node.Metadata), Status = new V1NodeStatus { Addresses = node.Status?.Addresses } };
}
