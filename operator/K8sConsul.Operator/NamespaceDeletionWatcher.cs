using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Operator;

/// <summary>Deletes the clusters of terminating namespaces as soon as the operator's own namespace terminates.</summary>
/// <remarks>
/// Kubernetes deletes the operator's pod without waiting for the clusters, whose finalizers would then block the namespace forever.
/// The namespace controller starts five seconds after the deletion, and the finalizers run in that time.
/// </remarks>
public sealed partial class NamespaceDeletionWatcher(
    KubeApi api, Func<IEnumerable<ConsulCluster>> clusters, TimeProvider time, ILogger logger)
{
    /// <summary>A poll is a request only with namespaced RBAC: a Role can grant "get" on its own Namespace, but not "watch".</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken stop)
    {
        string? lastFailure = null;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await CheckAsync(stop);
                lastFailure = null;
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                if (failure.Message != lastFailure)
                {
                    LogFailure(failure.Message);
                }

                lastFailure = failure.Message;
            }

            await Task.Delay(PollInterval, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async Task CheckAsync(CancellationToken cancellation)
    {
        V1ObjectMeta[] live = [.. clusters().Select(cluster => cluster.Metadata).Where(cluster => cluster.DeletionTimestamp is null)];
        if (live.Length == 0 || !await IsTerminatingAsync(api.Namespace, cancellation))
        {
            return;
        }

        List<Exception> failures = [];
        foreach (V1ObjectMeta cluster in live)
        {
            try
            {
                if (await IsTerminatingAsync(cluster.NamespaceProperty, cancellation))
                {
                    await api.DeleteAsync(ConsulCluster.Resource, cluster.NamespaceProperty, cluster.Name, cancellation, cluster.Uid);
                }
            }
            catch (Exception failure) when (!cancellation.IsCancellationRequested)
            {
                failures.Add(failure);
            }
        }

        if (failures.Count > 0)
        {
            throw new AggregateException("some clusters were not deleted", failures);
        }
    }

    private async Task<bool> IsTerminatingAsync(string name, CancellationToken cancellation) =>
        await api.Cache.GetAsync(KubeResources.Namespaces, null, name, cancellation) is { Metadata.DeletionTimestamp: not null };

    [LoggerMessage(105, LogLevel.Warning, "cannot handle a deletion of the operator's namespace: {Reason}")]
    private partial void LogFailure(string reason);
}
