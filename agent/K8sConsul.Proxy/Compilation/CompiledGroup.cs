using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Compilation;

/// <summary>A group whose clusters are compiled at once, because they are small or always in use.</summary>
internal sealed class CompiledGroup : RouteGroup
{
    public CompiledGroup(ClusterConfig[] clusters, IEnumerable<InstanceQuery> needed, IEnumerable<string> warnings)
    {
        Clusters = clusters;
        Queries = [.. clusters.Select(static cluster => cluster.Query).Distinct()];
        NeededQueries = [.. needed.Distinct()];
        Warnings = [.. warnings.Distinct(StringComparer.Ordinal)];
    }

    public override IReadOnlyCollection<ClusterConfig> Clusters { get; }
}
