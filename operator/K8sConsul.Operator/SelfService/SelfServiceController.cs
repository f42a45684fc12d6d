using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Election;
using K8sConsul.Controllers.Queueing;
using K8sConsul.Entities;
using K8sConsul.Loops;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Execution;
using Prometheus;

namespace K8sConsul.Operator.SelfService;

/// <summary>Keeps Consul in line with the resources for ACLs, keys and queries. It spans all watched namespaces.</summary>
/// <param name="namespaces">Null stands for all.</param>
/// <param name="clusters">All that the operator sees, including those of other installations.</param>
public sealed partial class SelfServiceController(
    KubeApi api, IReadOnlyList<string?> namespaces, Func<IEnumerable<ConsulCluster>> clusters, TimeProvider time, ILoggerFactory loggers)
{
    private const int Workers = 4;

    /// <summary>Between comparisons without a change of a resource. They apply new grants, and repair drift and restores.</summary>
    private static readonly TimeSpan ResyncInterval = TimeSpan.FromSeconds(10);

    /// <summary>For a cluster without resources, in which only a restore can bring back objects.</summary>
    private static readonly TimeSpan UnusedInterval = TimeSpan.FromMinutes(1);

    /// <summary>The queue's key for finding new clusters, and resources without a cluster.</summary>
    private static readonly ObjectKey Survey = new("", "");

    private static readonly Gauge Unsynced = Prometheus.Metrics.CreateGauge(
        "k8sconsul_resources_unsynced", "Resources for ACLs, keys and queries whose Synced condition is False.", "consul_cluster");

    private readonly ILogger _logger = loggers.CreateLogger<SelfServiceController>();

    /// <summary>The generation of each managed cluster at the last survey.</summary>
    private HashSet<(string Uid, long? Generation)> _surveyed = [];

    /// <summary>The namespaces whose clusters are completely listed. Null stands for all.</summary>
    public Func<IEnumerable<string?>> ListedScopes { get; init; } = () => [null];

    /// <summary>Another clock for the timeouts of requests to Consul, for tests in which the controller runs fast.</summary>
    public TimeProvider? RequestTime { get; init; }

    /// <summary>Runs while this replica holds the Lease.</summary>
    public async Task RunAsync(LoopOwner loops, CancellationToken cancellationToken)
    {
        using var queue = new WorkQueue<ObjectKey>(time);
        using var consul = new ConsulGateway(loggers.CreateLogger<ConsulGateway>(), RequestTime ?? time);
        IWatchedKind[] kinds = [.. namespaces.SelectMany(scope => KindsIn(scope, changed => EnqueueClusterOf(queue, changed)))];
        var reconciler = new SelfServiceReconciler(api, consul, kinds, time, _logger);
        Task caching = loops.RunAsync(kinds.Select(kind => new Loop($"watch of {kind.Kind}", kind.RunAsync)), cancellationToken);
        try
        {
            await Task.WhenAll(kinds.Select(kind => kind.Ready)).WaitAsync(cancellationToken);
            Enqueue(queue, Managed());

            // Not at once, because the clusters may not be listed yet.
            queue.AddAfter(Survey, ResyncInterval);
            IEnumerable<Loop> workers = WorkerLoops.Of("ACLs, keys and queries", Workers, token => WorkAsync(queue, reconciler, token));
            await loops.RunAsync(workers, cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Stopped as requested.
        }

        await caching;
    }

    private static void Enqueue(WorkQueue<ObjectKey> queue, IEnumerable<ConsulCluster> changed)
    {
        foreach (ConsulCluster cluster in changed)
        {
            queue.Add(ObjectKey.Of(cluster));
        }
    }

    private void EnqueueClusterOf(WorkQueue<ObjectKey> queue, IConsulResource resource)
    {
        if (ClusterChoice.Of(resource, clusters()) is { } cluster && IsManaged(cluster))
        {
            queue.Add(ObjectKey.Of(cluster));
        }
    }

    private IWatchedKind[] KindsIn(string? scope, Action<IConsulResource> changed)
    {
        return
        [
            Watch(ConsulPolicy.Resource), Watch(ConsulRole.Resource), Watch(ConsulToken.Resource),
            Watch(ConsulBinding.Resource), Watch(ConsulKeys.Resource), Watch(ConsulQuery.Resource),
        ];

        IWatchedKind Watch<T>(KubeResource<T> resource)
            where T : class, IConsulResource
        {
            var informer = new OptionalInformer<T>(api, resource, scope, changed, time, loggers.CreateLogger(resource.Plural));
            return new WatchedKind<T>(api, resource, informer);
        }
    }

    private IEnumerable<ConsulCluster> Managed() => clusters().Where(IsManaged);

    private bool IsManaged(ConsulCluster cluster) =>
        cluster is { Spec.Paused: false, Metadata.DeletionTimestamp: null } && EntityClaims.OwnerOf(cluster.Metadata) == api.Namespace;

    private async Task WorkAsync(WorkQueue<ObjectKey> queue, SelfServiceReconciler reconciler, CancellationToken cancellationToken)
    {
        while (true)
        {
            ObjectKey key = await queue.TakeAsync(cancellationToken);
            try
            {
                queue.Succeeded(key, key == Survey
                    ? await SurveyAsync(queue, reconciler, cancellationToken)
                    : await ReconcileAsync(key, reconciler, cancellationToken));
            }
            catch (Exception failure)
            {
                cancellationToken.ThrowIfCancellationRequested();
                queue.Failed(key);
                queue.AddAfter(key, ResyncInterval);
                LogFailure(key, failure.Message);
            }
        }
    }

    private async Task<TimeSpan?> SurveyAsync(
        WorkQueue<ObjectKey> queue, SelfServiceReconciler reconciler, CancellationToken cancellationToken)
    {
        ConsulCluster[] managed = [.. Managed()];
        Enqueue(queue, managed.Where(cluster => !_surveyed.Contains((cluster.Metadata.Uid, cluster.Metadata.Generation))));
        _surveyed = [.. managed.Select(cluster => (cluster.Metadata.Uid, cluster.Metadata.Generation))];

        // The scopes come first, so that the clusters of each are among those that are read next.
        string?[] listedScopes = [.. ListedScopes()];
        await reconciler.ReconcileUnassignedAsync([.. clusters()], listedScopes, cancellationToken);
        return ResyncInterval;
    }

    /// <returns>When to reconcile the cluster again at the latest.</returns>
    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, SelfServiceReconciler reconciler, CancellationToken cancellationToken)
    {
        ConsulCluster[] all = [.. clusters()];
        if (Array.Find(all, one => ObjectKey.Of(one) == key && IsManaged(one)) is not { } cluster)
        {
            Unsynced.RemoveLabelled(key.ToString());
            reconciler.Forget(key);
            return null;
        }

        (int resources, int unsynced) = await reconciler.ReconcileAsync(cluster, all, cancellationToken);
        Unsynced.WithLabels(key.ToString()).Set(unsynced);
        return resources > 0 ? ResyncInterval : UnusedInterval;
    }

    [LoggerMessage(171, LogLevel.Warning, "{Cluster}: resources for ACLs, keys and queries are not synced: {Reason}")]
    private partial void LogFailure(ObjectKey cluster, string reason);
}
