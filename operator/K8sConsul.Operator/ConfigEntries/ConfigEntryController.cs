using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Election;
using K8sConsul.Controllers.Queueing;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Loops;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using Prometheus;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>Keeps Consul in line with the resources of consul-k8s's API group. It spans all watched namespaces.</summary>
/// <param name="namespaces">Null stands for all.</param>
/// <param name="clusters">All that the operator sees, including those of other installations.</param>
public sealed partial class ConfigEntryController(
    KubeApi api, IReadOnlyList<string?> namespaces, Func<IEnumerable<ConsulCluster>> clusters, TimeProvider time, ILoggerFactory loggers)
{
    private const int Workers = 4;

    /// <summary>Between comparisons without a change in Kubernetes. They repair drift and restores, and retry failures.</summary>
    private static readonly TimeSpan ResyncInterval = TimeSpan.FromSeconds(10);

    /// <summary>The queue's key for resources without a cluster.</summary>
    private static readonly ObjectKey Unassigned = new("", "");

    private static readonly Gauge Unsynced =
        Prometheus.Metrics.CreateGauge("k8sconsul_mesh_resources_unsynced", "Mesh resources whose Synced condition is False.", "consul_cluster");

    private readonly ILogger _logger = loggers.CreateLogger<ConfigEntryController>();

    public Func<MeshClaims> Claims { get; init; } = () => MeshClaims.None;

    /// <summary>Another clock for the timeouts of requests to Consul, for tests in which the controller runs fast.</summary>
    public TimeProvider? RequestTime { get; init; }

    /// <summary>Runs while this replica holds the Lease.</summary>
    public async Task RunAsync(LoopOwner loops, CancellationToken stop)
    {
        using var queue = new WorkQueue<ObjectKey>(time);
        using var consul = new ConsulGateway(loggers.CreateLogger<ConsulGateway>(), RequestTime ?? time);
        var cache = new ResourceCache(api, namespaces, changed => QueueClusterOf(queue, changed), time, loggers);
        var events = new EventRecorder(api, OperatorIdentity.Name, time, _logger);
        var reconciler = new ResourceReconciler(api, consul, cache, events, time, _logger);
        Task caching = loops.RunAsync(cache.Watches, stop);
        try
        {
            await cache.Ready.WaitAsync(stop);
            IEnumerable<Loop> workers = WorkerLoops.Of("mesh resources", Workers, token => WorkAsync(queue, reconciler, token));
            await loops.RunAsync(workers.Append(new Loop("resync of mesh resources", token => ResyncAsync(queue, token))), stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopped as requested.
        }

        await caching;
    }

    private async Task ResyncAsync(WorkQueue<ObjectKey> queue, CancellationToken stop)
    {
        while (true)
        {
            QueueClusters(queue);
            await Task.Delay(ResyncInterval, time, stop);

            // Not at once: the cluster may not be listed yet, and consul-k8s needs a moment to mark a new resource as its own.
            queue.Add(Unassigned);
        }
    }

    private void QueueClusters(WorkQueue<ObjectKey> queue)
    {
        foreach (ConsulCluster cluster in clusters().Where(IsManaged))
        {
            queue.Add(ObjectKey.Of(cluster));
        }
    }

    private void QueueClusterOf(WorkQueue<ObjectKey> queue, Declaration declaration)
    {
        if (ResourceRules.ClusterOf(declaration, clusters(), Claims()) is { } cluster && IsManaged(cluster))
        {
            queue.Add(ObjectKey.Of(cluster));
        }
    }

    private bool IsManaged(ConsulCluster cluster) =>
        (ResourceRules.TakesRegistrations(cluster) || ResourceRules.TakesPeerings(cluster))
        && !cluster.Spec.Paused && EntityClaims.OwnerOf(cluster.Metadata) == api.Namespace;

    private async Task WorkAsync(WorkQueue<ObjectKey> queue, ResourceReconciler reconciler, CancellationToken stop)
    {
        while (true)
        {
            ObjectKey key = await queue.TakeAsync(stop);
            try
            {
                queue.Succeeded(key, await ReconcileAsync(key, reconciler, stop));
            }
            catch (Exception failure)
            {
                stop.ThrowIfCancellationRequested();
                queue.Failed(key);
                LogFailure(key, failure.Message);
            }
        }
    }

    /// <returns>When to queue the key again at the latest, which removes the metric of a cluster that has gone.</returns>
    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, ResourceReconciler reconciler, CancellationToken stop)
    {
        ConsulCluster[] all = [.. clusters()];
        if (key == Unassigned)
        {
            await reconciler.ReportUnassignedAsync(all, Claims(), stop);
            return null;
        }

        if (Array.Find(all, one => ObjectKey.Of(one) == key && IsManaged(one)) is not { } cluster)
        {
            Unsynced.RemoveLabelled(key.ToString());
            return null;
        }

        Unsynced.WithLabels(key.ToString()).Set(await reconciler.ReconcileAsync(cluster, all, Claims(), stop));
        return 2 * ResyncInterval;
    }

    [LoggerMessage(162, LogLevel.Warning, "{Cluster}: mesh resources are not synced: {Reason}")]
    private partial void LogFailure(ObjectKey cluster, string reason);
}
