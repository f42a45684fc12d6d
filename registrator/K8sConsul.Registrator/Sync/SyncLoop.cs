using System.Net;
using System.Text.Json;
using k8s;
using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Hosting;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace K8sConsul.Registrator.Sync;

/// <summary>What both directions need of their process.</summary>
internal sealed record SyncContext(
    SyncSettings Settings, KubeApi Kube, ConsulClientOptions Consul, TimeProvider Time, ILogger Logger, JobBoard Jobs, LoopOwner Loops);

/// <summary>Runs the reconciles of one direction: after a change, with backoff after a failure, and at the resync interval.</summary>
/// <param name="direction">For logs and metrics.</param>
/// <param name="batchDelay">The least time between two reconciles.</param>
internal sealed partial class SyncLoop(SyncContext context, string direction, TimeSpan batchDelay)
{
    private const int ConcurrentRequestsMax = 8;

    private static readonly TimeSpan BlockingWait = TimeSpan.FromMinutes(1);

    private readonly Counter.Child _writes =
        Prometheus.Metrics.CreateCounter("service_sync_writes_total", "Changes that were written.", "direction").WithLabels(direction);

    private readonly Counter.Child _failures =
        Prometheus.Metrics.CreateCounter("service_sync_failures_total", "Requests that failed.", "direction").WithLabels(direction);

    private readonly Gauge.Child _lastSuccess = Prometheus.Metrics
        .CreateGauge("service_sync_last_success_timestamp_seconds", "When a reconcile last ended without a failure.", "direction")
        .WithLabels(direction);

    private readonly WakeSignal _wake = new();
    private readonly List<Loop> _watches = [];
    private readonly List<Task> _firstLists = [];
    private readonly List<Func<string?>> _watchFailures = [];

    /// <summary>The last error of the present reconcile that is not caused by one invalid service.</summary>
    private volatile string? _error;

    /// <summary>Why the cached objects may be out of date; null while all are followed.</summary>
    private string? WatchFailure => _watchFailures.Select(static failure => failure()).FirstOrDefault(static error => error is not null);

    /// <summary>A request failed; it may succeed later.</summary>
    public static bool IsRequestFailure(Exception failure) =>
        failure is ConsulException or KubeApiException or HttpRequestException or IOException or TimeoutException;

    public static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, CancellationToken, ValueTask> request, CancellationToken stop) =>
        Parallel.ForEachAsync(
            items, new ParallelOptions { MaxDegreeOfParallelism = ConcurrentRequestsMax, CancellationToken = stop }, request);

    /// <summary>Caches the objects of a kind, and reconciles when one changes. Call it before <see cref="RunAsync"/>.</summary>
    /// <param name="reduce">Returns what to keep of an object.</param>
    /// <param name="note">Gets each change first, and returns whether it needs a reconcile. Null: all do.</param>
    public Informer<T> Watch<T>(KubeResource<T> resource, string? inNamespace, Func<T, T> reduce, Func<ObjectChange<T>, bool>? note = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var source = new KubeSource<T>(context.Kube, resource, inNamespace, Selection.All, Random.Shared);
        var informer = new Informer<T>(source, context.Time, context.Logger)
        {
            Reduce = reduce,
            Changed = change =>
            {
                if (note?.Invoke(change) != false)
                {
                    _wake.Wake();
                }
            },
            UnreadableChanged = _ => _wake.Wake(),
        };
        _watches.Add(informer.Loop);
        _firstLists.Add(informer.Synced);
        _watchFailures.Add(() => informer.Failure);
        return informer;
    }

    /// <summary>Reconciles when the index of a blocking query changes. Call it before <see cref="RunAsync"/>.</summary>
    public void WatchConsul<T>(Func<QueryOptions, ConsulRequest<T>> query) =>
        _watches.Add(new Loop("watch of Consul", stop => FollowAsync(query, stop)));

    /// <param name="reconcile">Returns false if some of its writes failed.</param>
    public Task RunAsync(Func<ReloadableClient, CancellationToken, Task<bool>> reconcile, CancellationToken stop) =>
        context.Loops.RunAsync([.. _watches, new Loop($"sync {direction}", token => RepeatAsync(reconcile, token))], stop);

    /// <summary>Whether a failure concerns only one service or object. If a server does not respond, the others would fail too.</summary>
    public static bool IsOfItem(Exception failure) => failure switch
    {
        ConsulException { StatusCode: not 0 } or KubeApiException => true,
        ConsulException { InnerException: JsonException or InvalidDataException } => true,
        _ => failure is not OperationCanceledException && !IsRequestFailure(failure),
    };

    /// <summary>Reports the failure of one service or object.</summary>
    public void ReportItem(string action, Exception failure)
    {
        Report(action, failure);
        if (!IsInvalid(failure))
        {
            _error = $"cannot {action}: {failure.Message}";
        }
    }

    /// <summary>Sends independent writes. One that is refused does not stop the others; a server that does not respond does.</summary>
    /// <returns>Whether all succeeded.</returns>
    public async Task<bool> WriteAsync<T>(
        string verb, IEnumerable<T> items, Func<T, string> nameOf, Func<T, CancellationToken, Task> write, CancellationToken stop)
    {
        bool isComplete = true;
        await ForEachAsync(items, WriteOneAsync, stop).ConfigureAwait(false);
        return isComplete;

        async ValueTask WriteOneAsync(T item, CancellationToken cancellation)
        {
            string name = nameOf(item);
            try
            {
                await write(item, cancellation).ConfigureAwait(false);
                _writes.Inc();
                LogWritten(context.Logger, direction, verb, name);
            }
            catch (Exception refusal) when (IsOfItem(refusal))
            {
                isComplete = false;
                ReportItem($"{verb} {name}", refusal);
            }
        }
    }

    private static bool IsInvalid(Exception refusal) =>
        refusal is ConsulException { StatusCode: 400 } or KubeApiException { Code: HttpStatusCode.UnprocessableEntity };

    private async Task RepeatAsync(Func<ReloadableClient, CancellationToken, Task<bool>> reconcile, CancellationToken stop)
    {
        context.Jobs.Probe(JobKinds.ServiceSyncSource, () => LoopHealth.Failing(context.Loops) ?? WatchFailure, direction);
        Job reconciles = context.Jobs.Job(JobKinds.ServiceSync, direction);

        // An incomplete cache would look like deleted objects, and a restart would deregister everything.
        await Task.WhenAll(_firstLists).WaitAsync(stop).ConfigureAwait(false);
        using var consul = new ReloadableClient(context.Consul, context.Time);
        var backoff = new ExponentialBackoff(batchDelay, context.Settings.ResyncInterval);
        int failures = 0;
        while (true)
        {
            bool isComplete = false;
            _error = null;
            try
            {
                using JobWork work = reconciles.Begin();
                isComplete = await reconcile(consul, stop).ConfigureAwait(false);
            }
            catch (Exception failure) when (IsRequestFailure(failure))
            {
                Report("reconcile", failure);
                _error = failure.Message;
            }

            reconciles.Record(_error);
            if (isComplete && WatchFailure is null)
            {
                _lastSuccess.Set(context.Time.GetUtcNow().ToUnixTimeSeconds());
            }

            if (isComplete)
            {
                failures = 0;
            }
            else
            {
                consul.Reload();
            }

            await Task.Delay(batchDelay, context.Time, stop).ConfigureAwait(false);
            TimeSpan limit = isComplete ? context.Settings.ResyncInterval : backoff.Pause(failures++);
            await _wake.WaitAsync(limit, context.Time, stop).ConfigureAwait(false);
        }
    }

    private async Task FollowAsync<T>(Func<QueryOptions, ConsulRequest<T>> query, CancellationToken stop)
    {
        using var consul = new ReloadableClient(context.Consul, context.Time);
        var backoff = new ExponentialBackoff(batchDelay, context.Settings.ResyncInterval);
        int failures = 0;
        ulong index = 0;
        while (true)
        {
            TimeSpan pause = batchDelay;
            try
            {
                ConsulRequest<T> request = query(new QueryOptions { WaitIndex = index, WaitTime = BlockingWait });
                ulong next = (await consul.SendBlockingAsync(request, BlockingWait, stop).ConfigureAwait(false)).Meta.LastIndex;
                if (next != index)
                {
                    _wake.Wake();
                }

                index = next;
                failures = 0;
            }
            catch (ConsulException failure)
            {
                Report("watch Consul", failure);
                consul.Reload();
                index = 0;
                pause = backoff.Pause(failures++);
            }

            await Task.Delay(pause, context.Time, stop).ConfigureAwait(false);
        }
    }

    private void Report(string action, Exception failure)
    {
        _failures.Inc();
        LogFailed(context.Logger, direction, action, failure.Message);
    }

    [LoggerMessage(61, LogLevel.Information, "{Direction}: {Verb} {Name}")]
    private static partial void LogWritten(ILogger logger, string direction, string verb, string name);

    [LoggerMessage(62, LogLevel.Warning, "{Direction}: cannot {Action}: {Reason}")]
    private static partial void LogFailed(ILogger logger, string direction, string action, string reason);
}
