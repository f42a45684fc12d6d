using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.ConfigEntries;

namespace K8sConsul.Operator.SelfService;

/// <summary>Which cluster a resource belongs to. Pure.</summary>
public static class ClusterChoice
{
    /// <returns>Null unless exactly one fits.</returns>
    public static ConsulCluster? Of(IConsulResource resource, IEnumerable<ConsulCluster> clusters) =>
        Candidates(resource, clusters) is [var only] ? only : null;

    /// <summary>Whether the resource's cluster may exist unseen, because it is not listed yet or another operator watches it.</summary>
    /// <param name="resource">Its status names the cluster.</param>
    /// <param name="listedScopes">The namespaces whose clusters are completely listed. Null stands for all.</param>
    public static bool IsOutOfSight(IConsulResource resource, IEnumerable<string?> listedScopes) =>
        resource.Status?.Cluster?.Split('/') is [var inNamespace, _] && !listedScopes.Any(scope => scope is null || scope == inNamespace);

    public static SyncResult WhyNone(IConsulResource resource, IEnumerable<ConsulCluster> clusters)
    {
        if (Candidates(resource, clusters) is { Length: > 0 } several)
        {
            return new SyncResult("AmbiguousCluster", "set spec.cluster to one of " + string.Join(", ", several.Select(NameOf)));
        }

        string named = (resource.Spec.Cluster ?? resource.Status?.Cluster) is { } name ? $" named {name}" : "";
        return new SyncResult("NoCluster", $"no ConsulCluster{named} runs in this namespace or lists it in spec.access");
    }

    /// <summary>A resource stays with its cluster. Otherwise whoever creates a second cluster could take it over or disable it.</summary>
    private static ConsulCluster[] Candidates(IConsulResource resource, IEnumerable<ConsulCluster> clusters)
    {
        string? previous = resource.Status?.Cluster;
        string? wanted = resource.Spec.Cluster ?? previous;
        ConsulCluster[] named =
        [
            .. clusters.Where(cluster => cluster.Metadata.DeletionTimestamp is null)
                .Where(cluster => wanted is null || wanted == cluster.Metadata.Name || wanted == NameOf(cluster)),
        ];
        return Array.Find(named, cluster => NameOf(cluster) == previous) is { } same
            ? [same]
            : Array.FindAll(named, cluster => new AccessGrant(cluster, resource.Metadata.NamespaceProperty).Exists);
    }

    private static string NameOf(ConsulCluster cluster) => ObjectKey.Of(cluster).ToString();
}
