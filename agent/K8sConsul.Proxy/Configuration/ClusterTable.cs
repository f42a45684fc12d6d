using System.Collections;

namespace K8sConsul.Proxy.Configuration;

/// <summary>The clusters of a configuration, by their queries, and which of those are watched before their first use. Immutable.</summary>
/// <remarks>Enumerating it compiles all groups, which costs as much as the mesh is large.</remarks>
internal sealed class ClusterTable : IEnumerable<ClusterConfig>
{
    private readonly ILookup<InstanceQuery, ClusterConfig> _declared;

    /// <summary>With those of their gateways.</summary>
    private readonly HashSet<InstanceQuery> _declaredQueries;
    private readonly bool _watchesAll;

    /// <param name="declared">The clusters that belong to no group. They are always watched.</param>
    /// <param name="eagerQueriesMax">Up to this many queries that could wait for their first use are watched anyway.</param>
    public ClusterTable(IReadOnlyCollection<ClusterConfig> declared, RouteIndex groups, int eagerQueriesMax)
    {
        _declared = declared.ToLookup(static cluster => cluster.Query);
        _declaredQueries = [.. declared.SelectMany(static cluster => cluster.Queries)];
        _watchesAll = groups.CanWaitCount - _declaredQueries.Count(groups.CanWait) <= eagerQueriesMax;
        Groups = groups;
    }

    public static ClusterTable Empty { get; } = new([], RouteIndex.Empty, eagerQueriesMax: 0);

    public RouteIndex Groups { get; }

    /// <summary>The <see cref="ClusterConfig.Query"/> of each cluster, once.</summary>
    public IEnumerable<InstanceQuery> Queries =>
        _declared.Select(static same => same.Key).Concat(Groups.Queries.Where(query => !_declared.Contains(query)));

    /// <summary>Whether the query is among the <see cref="ClusterConfig.Queries"/> of a cluster.</summary>
    public bool Has(InstanceQuery query) => _declaredQueries.Contains(query) || Groups.Has(query);

    /// <summary>Whether the query is watched without a call.</summary>
    public bool IsEager(InstanceQuery query) =>
        _declaredQueries.Contains(query) || (Groups.Has(query) && (_watchesAll || !Groups.CanWait(query)));

    /// <summary>Compiles the groups that have the query.</summary>
    public IEnumerable<ClusterConfig> Of(InstanceQuery query) =>
        _declared[query].Union(Groups.GroupsOf(query).SelectMany(static group => group.Clusters).Where(cluster => cluster.Query == query));

    /// <returns>At least the queries for which <see cref="Of"/>, <see cref="Has"/> or <see cref="IsEager"/> differs.</returns>
    public HashSet<InstanceQuery> ChangedSince(ClusterTable earlier)
    {
        if (earlier == this)
        {
            return [];
        }

        HashSet<InstanceQuery> changed = [.. _declaredQueries, .. earlier._declaredQueries, .. Groups.ChangedSince(earlier.Groups)];
        if (earlier._watchesAll != _watchesAll)
        {
            changed.UnionWith(Groups.Queries);
        }

        return changed;
    }

    public IEnumerator<ClusterConfig> GetEnumerator() => Queries.SelectMany(Of).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
