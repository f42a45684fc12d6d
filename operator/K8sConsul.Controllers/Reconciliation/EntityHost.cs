using System.Diagnostics;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Election;
using K8sConsul.Controllers.Queueing;
using K8sConsul.Loops;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Controllers.Reconciliation;

/// <summary>Runs a controller for all entities of one kind: each change of an entity, or of what belongs to it, leads to a reconcile.</summary>
public sealed partial class EntityHost<TEntity>(
    KubeApi api,
    KubeResource<TEntity> resource,
    Informer<TEntity> entities,
    IController<TEntity> controller,
    IFinalizer<TEntity>? finalizer,
    TimeProvider time,
    ILogger logger,
    Random? random = null) : IDisposable
    where TEntity : class, IKubernetesObject<V1ObjectMeta>
{
    private const int Workers = 4;

    /// <summary>Each entity is looked at this often although nothing is heard of it.</summary>
    private static readonly TimeSpan Resynchronisation = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan ClaimInterval = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan _batchDelay = TimeSpan.FromSeconds(1);

    private readonly WorkQueue<ObjectKey> _queue = new(time, random ?? Random.Shared);

    /// <summary>Gets a Warning Event for each failed reconcile and each unreadable entity.</summary>
    public EventRecorder? Events { get; init; }

    /// <summary>Null: every entity is reconciled.</summary>
    public EntityClaims? Claims { get; init; }

    /// <summary>Something that belongs to the entity changed.</summary>
    public void Wake(ObjectKey key) => _queue.Add(key);

    /// <summary>For parts that are numerous: the changes of a second share one reconcile.</summary>
    public void WakeSoon(ObjectKey key) => _queue.AddAfter(key, _batchDelay);

    /// <summary>Declares <see cref="RunAsync"/> for the program's <see cref="LoopOwner"/>.</summary>
    public Loop LoopFor(LoopOwner loops) => new($"controller of {resource.Kind}", token => RunAsync(loops, token));

    public async Task RunAsync(LoopOwner loops, CancellationToken stop)
    {
        ReconcileMetrics.BeginAtZero(resource.Kind);
        entities.Changed += OnChanged;
        entities.UnreadableChanged += Wake;
        try
        {
            await entities.Synced.WaitAsync(stop).ConfigureAwait(false);
            foreach (ObjectKey key in entities.Objects.Keys.Concat(entities.Unreadable.Keys))
            {
                _queue.Add(key);
            }

            await loops.RunAsync(WorkerLoops.Of(resource.Kind, Workers, WorkAsync), stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The end that was asked for.
        }
        finally
        {
            entities.Changed -= OnChanged;
            entities.UnreadableChanged -= Wake;
        }
    }

    public void Dispose() => _queue.Dispose();

    private void OnChanged(ObjectChange<TEntity> change)
    {
        // What a controller writes into the status must not wake it again, or it would never come to rest.
        if (change.Before is null || change.After is null || !IsStatusOnly(change.Before.Metadata, change.After.Metadata))
        {
            _queue.Add(change.Key);
        }
    }

    private static bool IsStatusOnly(V1ObjectMeta before, V1ObjectMeta after) =>
        before.Uid == after.Uid && before.Generation == after.Generation && before.DeletionTimestamp == after.DeletionTimestamp
        && IsSame(before.Annotations, after.Annotations) && IsSame(before.Labels, after.Labels);

    private static bool IsSame(IDictionary<string, string>? one, IDictionary<string, string>? other) =>
        (one?.Count ?? 0) == (other?.Count ?? 0) && (one is null || one.All(pair => other!.TryGetValue(pair.Key, out string? value) && value == pair.Value));

    private async Task WorkAsync(CancellationToken stop)
    {
        while (true)
        {
            ObjectKey key = await _queue.TakeAsync(stop).ConfigureAwait(false);
            ReconcileMetrics.Depth.WithLabels(resource.Kind).Set(_queue.Depth);
            long start = time.GetTimestamp();
            using Activity? activity = ReconcileTrace.Source.StartActivity("reconcile " + resource.Kind);
            activity?.SetTag("k8s.object", key.ToString());
            try
            {
                _queue.Succeeded(key, await HandleAsync(key, stop).ConfigureAwait(false));
                string result = entities.Failure is null ? ReconcileMetrics.Success : ReconcileMetrics.Failure;
                ReconcileMetrics.Total.WithLabels(resource.Kind, result).Inc();
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                throw;
            }
            catch (ReportedFailureException reported)
            {
                _queue.Succeeded(key, reported.RetryAfter);
                activity?.SetStatus(ActivityStatusCode.Error, reported.Message);
                ReconcileMetrics.Total.WithLabels(resource.Kind, ReconcileMetrics.Failure).Inc();
            }
            catch (Exception failure)
            {
                // The top of the loop: whatever one entity meets, the others go on, and it is tried again.
                TimeSpan pause = _queue.Failed(key, (failure as KubeApiException)?.RetryAfter ?? TimeSpan.Zero);
                activity?.SetStatus(ActivityStatusCode.Error, failure.Message);
                ReconcileMetrics.Total.WithLabels(resource.Kind, ReconcileMetrics.Failure).Inc();
                if (failure is KubeApiException { IsConflict: true })
                {
                    LogConflict(resource.Kind, key, failure.Message);
                }
                else
                {
                    LogFailure(failure, resource.Kind, key, failure.Message, pause);
                    TEntity? entity = entities.Objects.GetValueOrDefault(key);
                    await WarnAsync(entity, "ReconcileFailed", failure.Message, stop).ConfigureAwait(false);
                }
            }
            finally
            {
                ReconcileMetrics.Duration.WithLabels(resource.Kind).Observe(time.GetElapsedTime(start).TotalSeconds);
            }
        }
    }

    /// <summary>Where an entity is in its life, and what follows from it.</summary>
    /// <returns>When to look again; null when it is gone.</returns>
    private async Task<TimeSpan?> HandleAsync(ObjectKey key, CancellationToken cancellation)
    {
        // An unreadable entity can still be deleted: it is finalized as if its spec had only defaults.
        UnreadableObject<TEntity>? unreadable = entities.Unreadable.GetValueOrDefault(key);
        TEntity? entity = unreadable?.Stub ?? entities.Objects.GetValueOrDefault(key);
        bool isFinalized = finalizer is not null && entity?.Metadata.Finalizers?.Contains(finalizer.Identifier) == true;
        switch (entity)
        {
            case null:
                await controller.ForgetAsync(key).ConfigureAwait(false);
                return null;
            case { Metadata.DeletionTimestamp: not null } when !isFinalized:
                return null;
            case not null when Claims?.Owns(entity.Metadata) == false:
                await controller.ForgetAsync(key).ConfigureAwait(false);

                // A successful claim changes the entity, which queues it again.
                if (!await Claims.TryClaimAsync(resource, entity.Metadata, cancellation).ConfigureAwait(false))
                {
                    LogForeign(resource.Kind, key, EntityClaims.Annotation);
                }

                return ClaimInterval;
            case { Metadata.DeletionTimestamp: not null }:
                if (await finalizer!.FinalizeAsync(entity, cancellation).ConfigureAwait(false) is { } pause)
                {
                    return pause;
                }

                await SetFinalizersAsync(entity, entity.Metadata.Finalizers.Where(name => name != finalizer.Identifier), cancellation).ConfigureAwait(false);
                return null;
            case not null when unreadable is not null:
                await ReportAsync(unreadable, cancellation).ConfigureAwait(false);
                return Resynchronisation;
            case not null when finalizer is not null && !isFinalized:
                // Before anything is made that would have to be cleaned up.
                await SetFinalizersAsync(entity, [.. entity.Metadata.Finalizers ?? [], finalizer.Identifier], cancellation).ConfigureAwait(false);
                break;
        }

        TimeSpan? again = await controller.ReconcileAsync(entity, cancellation).ConfigureAwait(false);
        return again < Resynchronisation ? again : Resynchronisation;
    }

    private async Task ReportAsync(UnreadableObject<TEntity> entity, CancellationToken cancellation)
    {
        string message = $"not reconciled until this value is corrected: {entity.Error}";
        await WarnAsync(entity.Stub, UnreadableStatus.Reason, message, cancellation).ConfigureAwait(false);
        await UnreadableStatus.WriteAsync(api, resource, entity.Stub.Metadata, message, time.GetUtcNow().UtcDateTime, cancellation)
            .ConfigureAwait(false);
    }

    private Task WarnAsync(TEntity? entity, string reason, string message, CancellationToken cancellation) =>
        entity is null || Events is null ? Task.CompletedTask : Events.RecordAsync(entity, reason, message, isWarning: true, cancellation);

    private Task SetFinalizersAsync(TEntity entity, IEnumerable<string> names, CancellationToken cancellation)
    {
        var metadata = new JsonObject { ["finalizers"] = new JsonArray([.. names.Select(name => (JsonNode)name)]) };
        return api.MergeMetadataAsync(resource, entity.Metadata, metadata, cancellation);
    }

    [LoggerMessage(10, LogLevel.Warning, "{Kind} {Key}: {Reason}; trying again in {Pause}")]
    private partial void LogFailure(Exception failure, string kind, ObjectKey key, string reason, TimeSpan pause);

    [LoggerMessage(11, LogLevel.Debug, "{Kind} {Key}: somebody else changed it in between, looking again: {Reason}")]
    private partial void LogConflict(string kind, ObjectKey key, string reason);

    [LoggerMessage(12, LogLevel.Information, "{Kind} {Key} is skipped: its annotation {Annotation} names another installation")]
    private partial void LogForeign(string kind, ObjectKey key, string annotation);
}
