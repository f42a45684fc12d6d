using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Threading.Channels;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Loops;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Gateways.Terminating;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Control;

/// <summary>Watches one proxy's configuration, certificates and upstream instances, and publishes them as snapshots.</summary>
internal sealed class ServiceWatcher : IProxyWatcher
{
    private readonly FeedFollower _feed;
    private readonly LockoutDetector _lockout;
    private readonly AgentSession _session;
    private readonly JobBoard _jobs;
    private readonly LinkWatcher _links;
    private readonly GatewayHostWatcher _gatewayHosts;
    private readonly AgentWatch _configWatch;
    private readonly AgentWatch _rootsWatch;
    private readonly AgentWatch _leafWatch;
    private readonly ConcurrentDictionary<InstanceQuery, bool> _demanded = new();
    private readonly Channel<bool> _queriesChanged = Channel.CreateBounded<bool>(1);

    // Guards the fields below, and keeps snapshots in order.
    private readonly Lock _lock = new();
    private readonly HashSet<InstanceQuery> _watched = [];
    private volatile ProxyConfig? _config;
    private ConnectRoots? _roots;
    private ConnectLeaf? _leaf;
    private Credentials? _credentials;
    private ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> _instances = [];
    private ImmutableDictionary<InstanceQuery, NoInstanceReason> _absences = [];

    /// <summary>The queries that a new configuration has changed, and that <see cref="_watched"/> does not reflect yet.</summary>
    private HashSet<InstanceQuery> _reconfigured = [];

    /// <summary>The instances of the last snapshot, and the queries that have changed since.</summary>
    private ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> _published = [];
    private HashSet<InstanceQuery> _unpublished = [];

    /// <param name="waits">Whether the first read of the configuration is repeated if it fails. Later ones always are.</param>
    public ServiceWatcher(ProxySource source, AgentSession session, JobBoard jobs, bool waits, Action<ProxySnapshot> publish)
    {
        _feed = new FeedFollower(source, session);
        _lockout = new LockoutDetector(session, () => Change(static () => { }));
        _session = session;
        _jobs = jobs;
        _gatewayHosts = new GatewayHostWatcher(session.Runtime, publish);
        _links = new LinkWatcher(session, _gatewayHosts.Update);
        _configWatch = new AgentWatch("configuration", session)
        {
            Attempted = ReportAgent,
            Job = jobs.Job(JobKinds.ProxyConfig, "configuration"),
            Lockout = _lockout,
            IsFatal = failure => !waits && _config is null && failure is not ConsulException { StatusCode: >= 500 },
        };
        _rootsWatch = new AgentWatch("roots", session) { Attempted = ReportAgent, Job = jobs.Job(JobKinds.ProxyCertificate, "roots") };
        _leafWatch = new AgentWatch("leaf", session) { Attempted = ReportAgent, Job = jobs.Job(JobKinds.ProxyCertificate, "leaf") };
    }

    public PartReport? Identity => _config is { } config ? new PartReport(config.Kind, config.Service, config.ProxyId) : null;

    public string? Error => _configWatch.Error ?? _feed.RegistrationError ?? _rootsWatch.Error ?? _leafWatch.Error;

    public string? NotReady => _lockout.IsLockedOut ? "no valid token, so intentions cannot be read" : null;

    public async Task RunAsync(CancellationToken stop)
    {
        LoopOwner loops = _session.Runtime.Loops;
        await using var certificates = new KeyedTasks<string>(loops, "certificates", WatchCertificatesAsync);
        await using var links = new KeyedTasks<string>(loops, "linked services", (_, token) => _links.RunAsync(token));
        using var resolving = new CancellationTokenSource();
        Task gatewayHosts = _gatewayHosts.RunAsync(resolving.Token);
        Task instances = loops.RunAsync(new Loop("instances", WatchInstancesAsync), resolving.Token);
        string? hash = null;
        try
        {
            await _configWatch.RunAsync(ReadConfigAsync, stop);
        }
        finally
        {
            await resolving.CancelAsync();
            await Task.WhenAll(instances, gatewayHosts);
        }

        async Task ReadConfigAsync(ConsulClient client, bool isFresh, CancellationToken cancellationToken)
        {
            ProxyFeed feed = await _feed.NextAsync(client, isFresh, cancellationToken);
            if (feed.Hash != hash)
            {
                ProxyConfig config = await LongWork.RunAsync(() => Configure(feed), CancellationToken.None);
                _queriesChanged.Writer.TryWrite(true);
                await certificates.SetAsync([config.Service]);
                await links.SetAsync(LinkTable.Of(config) is null ? [] : [config.Service]);
                hash = feed.Hash;
            }
        }
    }

    public void ReloadFiles() => _links.ReloadFiles();

    private ProxyConfig Configure(ProxyFeed feed)
    {
        ProxyConfig config = _feed.Source.Compile(feed);
        Change(() =>
        {
            _reconfigured.UnionWith(config.Clusters.ChangedSince(_config?.Clusters ?? ClusterTable.Empty));
            _config = config;
        });
        return config;
    }

    private async Task WatchInstancesAsync(CancellationToken stop)
    {
        await using var watcher = new InstanceWatcher(_session, _jobs, SetInstances);

        // After a restart, the queries of the former watcher go on. Only this loop changes the set.
        await watcher.ChangeAsync([.. _watched], []);
        while (await _queriesChanged.Reader.WaitToReadAsync(stop) && _queriesChanged.Reader.TryRead(out _))
        {
            (List<InstanceQuery> added, List<InstanceQuery> removed) = UpdateWatched();
            await watcher.ChangeAsync(added, removed);
        }
    }

    /// <summary>A query stays watched while a route has it: its cluster is loaded, and would not ask again.</summary>
    private (List<InstanceQuery> Added, List<InstanceQuery> Removed) UpdateWatched()
    {
        lock (_lock)
        {
            ClusterTable clusters = _config!.Clusters;
            InstanceQuery[] demanded = [.. _demanded.Keys.Where(query => _demanded.TryRemove(query, out _))];
            List<InstanceQuery> added =
            [
                .. _reconfigured.Where(clusters.IsEager).Concat(demanded.Where(clusters.Has))
                    .Where(query => !query.IsFixed && _watched.Add(query)),
            ];
            List<InstanceQuery> removed = [.. _reconfigured.Where(query => !clusters.Has(query) && _watched.Remove(query))];
            _reconfigured = [];
            _instances = _instances.RemoveRange(removed);
            _absences = _absences.RemoveRange(removed);
            _unpublished.UnionWith(removed);
            return (added, removed);
        }
    }

    /// <summary>Takes no lock, because requests call it.</summary>
    private void Demand(InstanceQuery query)
    {
        _demanded[query] = true;
        _queriesChanged.Writer.TryWrite(true);
    }

    private Task WatchCertificatesAsync(string service, CancellationToken stop) => LinkedTasks.RunAsync(
        [
            token => WatchAsync(_rootsWatch, ConnectApi.Roots, roots => SetCertificates(roots, _leaf), token),
            token => WatchAsync(_leafWatch, options => ConnectApi.Leaf(service, options), leaf => SetCertificates(_roots, leaf), token),
        ],
        stop);

    private Task WatchAsync<T>(AgentWatch watch, Func<QueryOptions, ConsulRequest<T>> request, Action<T> apply, CancellationToken stop)
    {
        ulong index = 0;
        return watch.RunAsync(
            async (client, isFresh, cancellationToken) =>
            {
                var options = new QueryOptions { WaitIndex = isFresh ? 0 : Math.Max(index, 1), WaitTime = _session.WaitTime };
                (T value, QueryMeta meta) = await client.SendAsync(request(options), cancellationToken);
                if (isFresh || meta.LastIndex != index)
                {
                    Change(() => apply(value));
                }

                index = meta.LastIndex;
            },
            stop);
    }

    private void SetCertificates(ConnectRoots? roots, ConnectLeaf? leaf)
    {
        if (roots is { Roots: null or [] })
        {
            throw new ConsulException("the CA has no root yet");
        }

        if (roots is not null && leaf is not null)
        {
            _credentials = new Credentials(roots, leaf);
            _session.Runtime.Logger.CertificatesLoaded(leaf.Service, leaf.SerialNumber, leaf.ValidBefore, roots.Roots.Count);
        }

        (_roots, _leaf) = (roots, leaf);
    }

    /// <summary>A failed query keeps its instances. Without any it counts as empty, so that failover and readiness proceed.</summary>
    private void SetInstances(IReadOnlyList<InstanceUpdate> updates) => Change(() =>
    {
        foreach (InstanceUpdate update in updates.Where(update => _watched.Contains(update.Query)))
        {
            InstanceQuery query = update.Query;
            _instances = _instances.SetItem(query, update.Instances ?? _instances.GetValueOrDefault(query) ?? []);
            _absences = _instances[query].Count == 0 ? _absences.SetItem(query, update.Absence) : _absences.Remove(query);
            _unpublished.Add(query);
        }
    });

    private void Change(Action change)
    {
        lock (_lock)
        {
            change();
            if (_config is not null && _credentials is not null && _leaf?.Service == _config.Service)
            {
                var snapshot = new ProxySnapshot(_config, _credentials, _instances)
                {
                    Absences = _absences,
                    Changes = new InstanceChanges(_published, _instances, _unpublished),
                    Demand = Demand,
                    RefusesCallers = _lockout.IsLockedOut && _feed.Source.IsCheckedByAgent,
                };
                _published = _instances;
                _unpublished = [];
                _links.Update(snapshot, _roots!);
            }
        }
    }

    private void ReportAgent()
    {
        lock (_lock)
        {
            if (_config is not null)
            {
                _session.Runtime.Metrics.AgentUp.WithLabels(_config.Service).Set(Error is null ? 1 : 0);
            }
        }
    }
}
