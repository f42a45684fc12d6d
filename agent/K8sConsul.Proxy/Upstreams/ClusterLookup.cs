using System.Collections.Immutable;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>
/// Gives the handlers of one configuration their clusters. It keeps its last ones when the configuration is replaced, so that the calls
/// which have begun under it complete.
/// </summary>
internal sealed class ClusterLookup(ClusterTable table, ImmutableDictionary<InstanceQuery, Cluster[]> live, ClusterSet owner)
{
    private volatile ImmutableDictionary<InstanceQuery, Cluster[]> _live = live;

    public ClusterTable Table => table;

    /// <summary>Only the <see cref="ClusterSet"/> sets it.</summary>
    public ImmutableDictionary<InstanceQuery, Cluster[]> Live
    {
        get => _live;
        set => _live = value;
    }

    /// <summary>Lacks the clusters that have neither instances nor calls, unless their queries are watched from the start.</summary>
    public IEnumerable<Cluster> All => _live.Values.SelectMany(static clusters => clusters);

    /// <summary>Whether each cluster of the configuration has its instances.</summary>
    public bool IsLoaded =>
        table.Queries.All(query => Of(query) is { Length: > 0 } clusters && Array.TrueForAll(clusters, static it => it.IsLoaded));

    /// <summary>Creates the cluster at its first use.</summary>
    public Cluster this[ClusterConfig config] => Find(config) ?? owner.Add(config, this);

    public Cluster[] Of(InstanceQuery query) => _live.GetValueOrDefault(query) ?? [];

    public Cluster? Find(ClusterConfig config) => Array.Find(Of(config.Query), cluster => cluster.Config == config);
}
