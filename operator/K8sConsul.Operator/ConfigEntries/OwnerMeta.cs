using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>The metadata that ties an object in Consul to its resource. It lets the operator clean up without a finalizer.</summary>
internal static class OwnerMeta
{
    /// <summary>The UID of the ConsulCluster. Objects from another cluster's snapshot stay: their resources may be yet to come.</summary>
    public const string ClusterKey = "k8s-cluster-uid";

    private const string ResourceKey = "k8s-resource";

    public static Dictionary<string, string> Of(Declaration declaration, ConsulCluster cluster) => new(StringComparer.Ordinal)
    {
        ["external-source"] = "kubernetes",
        [ClusterKey] = cluster.Metadata.Uid,
        [ResourceKey] = declaration.Key.ToString(),
    };

    /// <summary>Whether the object was written for this resource, possibly by the cluster from whose snapshot it was restored.</summary>
    public static bool Names(IReadOnlyDictionary<string, string>? meta, Declaration declaration) =>
        meta?.GetValueOrDefault(ResourceKey) == declaration.Key.ToString();

    /// <returns>Null unless the object was written for this cluster.</returns>
    public static ObjectKey? OwnerOf(IReadOnlyDictionary<string, string>? meta, ConsulCluster cluster) =>
        meta is null || meta.GetValueOrDefault(ClusterKey) != cluster.Metadata.Uid ? null
        : meta.GetValueOrDefault(ResourceKey)?.Split('/') switch
        {
            [{ Length: > 0 } name] => new ObjectKey("", name),
            [var inNamespace, { Length: > 0 } name] => new ObjectKey(inNamespace, name),
            _ => null,
        };
}
