using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Keeps the live clusters of a service in line with its snapshots. It visits only the queries that a snapshot changes.</summary>
/// <remarks>
/// A cluster is live once it is called or its query is watched. So all clusters of a query with instances are live, and a call to the
/// address of one of those instances finds it, whichever route has caused the watch.
/// </remarks>
internal sealed class ClusterSet
{
    private readonly ServiceContext _service;

    // Orders a first use and an update: either the update sees the new cluster, or the first use sees the new configuration.
    private readonly Lock _lock = new();
    private ProxySnapshot? _snapshot;

    public ClusterSet(ServiceContext service)
    {
        _service = service;
        Current = new ClusterLookup(ClusterTable.Empty, [], this);
    }

    public ClusterLookup Current { get; private set; }

    /// <summary>Keeps the clusters that stay, so that a change does not close unrelated connections. For one caller at a time.</summary>
    public void Update(ProxySnapshot snapshot)
    {
        var before = _snapshot?.Instances ?? [];
        HashSet<InstanceQuery> answered = snapshot.ChangedSince(before);
        HashSet<InstanceQuery> rebuilt = snapshot.Config.Clusters.ChangedSince(Current.Table);
        rebuilt.UnionWith(answered.Where(query => !before.ContainsKey(query)));

        // A socket thread may wait for the lock, so the groups are compiled before it is taken.
        var compiled = rebuilt.Where(query => IsInUse(query, snapshot))
            .ToDictionary(static query => query, query => snapshot.Config.Clusters.Of(query).ToArray());
        List<Cluster> removed;
        lock (_lock)
        {
            _snapshot = snapshot;
            removed = Rebuild(rebuilt, compiled, snapshot);
        }

        removed.ForEach(Retire);

        IEnumerable<Cluster> affected = answered.Union(rebuilt).SelectMany(Current.Of);
        if (answered.Any(static query => query.ListsMeshGateways))
        {
            affected = affected.Union(Current.All.Where(static cluster => cluster.Config.Gateways is not null));
        }

        foreach (Cluster cluster in affected)
        {
            Load(cluster, snapshot);
        }
    }

    /// <summary>Ends the set. Requests that hold one of its clusters still complete.</summary>
    public void Retire()
    {
        ClusterLookup last;
        lock (_lock)
        {
            last = Current;
            Current = new ClusterLookup(ClusterTable.Empty, [], this);
        }

        last.All.ToList().ForEach(Retire);
    }

    /// <summary>The first use of a cluster. Its call then asks for the instances.</summary>
    /// <param name="asking">That of the configuration which has the cluster.</param>
    public Cluster Add(ClusterConfig config, ClusterLookup asking)
    {
        ProxySnapshot snapshot;
        lock (_lock)
        {
            if (Current.Find(config) is { } known)
            {
                return known;
            }

            if (asking == Current || Current.Table.Of(config.Query).Contains(config))
            {
                Cluster added = Create(config);
                Current.Live = Current.Live.SetItem(config.Query, [.. Current.Of(config.Query), added]);
                return added;
            }

            snapshot = _snapshot!;
        }

        // The call began under a configuration that has been replaced by one without this cluster.
        var outdated = new Cluster(config, _service);
        Load(outdated, snapshot);
        outdated.RetirePools();
        return outdated;
    }

    private static void Load(Cluster cluster, ProxySnapshot snapshot)
    {
        if (snapshot.Instances.TryGetValue(cluster.Config.Query, out IReadOnlyList<CatalogInstance>? instances)
            && GatewayChoice.Of(cluster.Config, snapshot.Instances) is { } gateways)
        {
            cluster.Update(instances, gateways);
        }
    }

    private static void Retire(Cluster cluster)
    {
        cluster.RetirePools();
        cluster.Metrics.Release();
    }

    private Cluster Create(ClusterConfig config)
    {
        var cluster = new Cluster(config, _service);
        cluster.Metrics.Hold();
        return cluster;
    }

    private bool IsInUse(InstanceQuery query, ProxySnapshot snapshot) =>
        Current.Live.ContainsKey(query) || snapshot.Instances.ContainsKey(query) || snapshot.Config.Clusters.IsEager(query);

    /// <param name="compiled">Lacks the queries whose first use has come in between.</param>
    /// <returns>The clusters that the configuration no longer has.</returns>
    private List<Cluster> Rebuild(
        HashSet<InstanceQuery> queries, Dictionary<InstanceQuery, ClusterConfig[]> compiled, ProxySnapshot snapshot)
    {
        ClusterTable table = snapshot.Config.Clusters;
        List<Cluster> removed = [];
        var live = Current.Live.ToBuilder();
        foreach (InstanceQuery query in queries.Where(query => IsInUse(query, snapshot)))
        {
            var old = Current.Of(query).ToDictionary(static cluster => cluster.Config);
            IEnumerable<ClusterConfig> configs = compiled.GetValueOrDefault(query) ?? table.Of(query);
            Cluster[] clusters = [.. configs.Select(config => old.Remove(config, out Cluster? kept) ? kept : Create(config))];
            removed.AddRange(old.Values);
            if (clusters.Length > 0)
            {
                live[query] = clusters;
            }
            else
            {
                live.Remove(query);
            }
        }

        if (table == Current.Table)
        {
            Current.Live = live.ToImmutable();
        }
        else
        {
            Current = new ClusterLookup(table, live.ToImmutable(), this);
        }

        return removed;
    }
}
