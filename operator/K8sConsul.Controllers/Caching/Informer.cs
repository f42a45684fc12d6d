using System.Collections.Immutable;
using System.Net;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Loops;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace K8sConsul.Controllers.Caching;

/// <summary>Keeps a copy of the objects of one kind, and tells each change.</summary>
/// <remarks>
/// While the API server cannot be reached the copy stays as it was: that nothing can be heard of an object does not say that it is gone.
/// </remarks>
/// <param name="random">The jitter of the backoff. Null: the shared generator.</param>
public sealed partial class Informer<T>(IResourceSource<T> source, TimeProvider time, ILogger logger, Random? random = null)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    /// <summary>
    /// After a shorter watch the next request backs off: a server or a proxy may end every watch at once.
    /// </summary>
    private static readonly TimeSpan UsualWatch = TimeSpan.FromSeconds(15);

    /// <summary>After etcd is restored from a backup, a watch from a later version reports no error and misses changes.</summary>
    private static readonly TimeSpan RelistInterval = TimeSpan.FromHours(1);

    private readonly ILogger _logger = logger;
    private readonly string _kind = typeof(T).Name.Replace("V1", string.Empty, StringComparison.Ordinal);
    private readonly ItemGuard _handlers = new(logger, typeof(T).Name);
    private readonly ObjectCache<T> _cache = new();
    private readonly TaskCompletionSource _synced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ExponentialBackoff _backoff = new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(15));
    private volatile ImmutableSortedDictionary<ObjectKey, T> _objects = ImmutableSortedDictionary<ObjectKey, T>.Empty;
    private volatile ImmutableDictionary<ObjectKey, UnreadableObject<T>> _unreadable = [];
    private volatile bool _isCurrent;
    private volatile string? _failure;
    private bool _isCountedAsFailing;
    private int _failures;
    private long _lastContact;
    private long _listedAt;

    /// <summary>Where the next watch resumes. Null: a list comes first.</summary>
    private string? _resourceVersion;

    /// <summary>Returns what to keep of an object, which it may change. See <see cref="Projections"/>.</summary>
    /// <remarks>If it throws, the object counts as <see cref="Unreadable"/>.</remarks>
    public Func<T, T> Reduce { get; init; } = static entity => entity;

    /// <summary>Told of each change in order, by one thread at a time. A handler must return at once. Its exceptions are logged.</summary>
    public Action<ObjectChange<T>>? Changed { get; set; }

    /// <summary>Called like <see cref="Changed"/> when an entry of <see cref="Unreadable"/> is added, changed or removed.</summary>
    public Action<ObjectKey>? UnreadableChanged { get; set; }

    /// <summary>Objects that cannot be decoded at present. <see cref="Objects"/> keeps their last readable version, if any.</summary>
    public ImmutableDictionary<ObjectKey, UnreadableObject<T>> Unreadable => _unreadable;

    /// <summary>Done when the first complete list is here. Before that an absent object says nothing.</summary>
    public Task Synced => _synced.Task;

    /// <summary>Whether it has heard from the API server since its last failure, and so reports changes as they happen.</summary>
    public bool IsCurrent => _isCurrent;

    /// <summary>Why <see cref="Objects"/> may be out of date; null while it is followed. Work on such a copy is no success.</summary>
    public string? Failure => _failure ?? (_synced.Task.IsCompleted ? null : $"{_kind}: the API server has not sent the first list yet");

    /// <summary>The objects now: an immutable copy that any thread may read.</summary>
    public ImmutableSortedDictionary<ObjectKey, T> Objects => _objects;

    /// <summary>Since the API server last said something. <see cref="TimeSpan.MaxValue"/>: it never did.</summary>
    public TimeSpan Silence => _synced.Task.IsCompleted ? time.GetElapsedTime(Interlocked.Read(ref _lastContact)) : TimeSpan.MaxValue;

    /// <summary>Declares <see cref="RunAsync"/> for the program's <see cref="LoopOwner"/>.</summary>
    public Loop Loop => new($"watch of {_kind}", RunAsync);

    /// <summary>Runs until it is cancelled; troubles with the API server are logged and tried again.</summary>
    /// <remarks>After any other exception it may be called again, and then begins with a list.</remarks>
    public async Task RunAsync(CancellationToken stop)
    {
        CountAsFailing(isFailing: false);
        try
        {
            await FollowAsync(stop).ConfigureAwait(false);
        }
        catch
        {
            _resourceVersion = null;
            throw;
        }
        finally
        {
            _isCurrent = false;
            _failure = $"{_kind}: the watch has ended";
            CountAsFailing(isFailing: false);
        }
    }

    /// <summary>Takes a complete list of reduced objects. Before <see cref="RunAsync"/>, it replaces the first list.</summary>
    internal void Load(ResourceList<T> list)
    {
        (_resourceVersion, _listedAt) = (list.ResourceVersion, time.GetTimestamp());
        IEnumerable<T> lastReadable = list.Unreadable.Select(item => LastReadable(item.Stub)).OfType<T>();
        ImmutableDictionary<ObjectKey, UnreadableObject<T>> unreadable =
            list.Unreadable.DistinctBy(static bad => ObjectKey.Of(bad.Stub)).ToImmutableDictionary(static bad => ObjectKey.Of(bad.Stub));
        Publish(_cache.Replace(list.Items.Concat(lastReadable).DistinctBy(static item => ObjectKey.Of(item))), unreadable);
        _isCurrent = true;
        _synced.TrySetResult();
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            long start = time.GetTimestamp();
            Exception? trouble = null;
            try
            {
                await ListAndWatchAsync(stop).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                _isCurrent = false;
                return;
            }
            catch (KubeApiException refused) when (refused.IsGone)
            {
                _isCurrent = false;
                _resourceVersion = null;
                LogListAgain(typeof(T).Name, refused.Message);
            }
            catch (Exception failure) when (IsTrouble(failure))
            {
                _isCurrent = false;
                trouble = failure;
                _resourceVersion = source.CanResume && CanResumeAfter(failure) ? _resourceVersion : null;
            }

            if (time.GetElapsedTime(start) >= UsualWatch)
            {
                _failures = 0;
                if (trouble is null)
                {
                    continue;
                }
            }

            _isCurrent = false;

            // The backoff is added to the delay that the server asked for, which keeps the jitter.
            TimeSpan retryAfter = (trouble as KubeApiException)?.RetryAfter ?? TimeSpan.Zero;
            TimeSpan pause = retryAfter + _backoff.PauseWithJitter(_failures++, random ?? Random.Shared);
            string reason = ReasonOf(trouble);
            _failure = $"{_kind}: the API server cannot be watched: {reason}";

            // A missing kind has no objects that could be out of date.
            bool isMissing = trouble is KubeApiException { IsNotFound: true } || (source.MayBeMissing && _objects.IsEmpty);
            CountAsFailing(!isMissing);
            LogTrouble(typeof(T).Name, reason, pause);
            await Task.Delay(pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static string ReasonOf(Exception? trouble) => trouble switch
    {
        null => "the watch ended at once",
        OperationCanceledException => "no response in time",
        _ => trouble.Message,
    };

    private void CountAsFailing(bool isFailing)
    {
        Gauge.Child failing = WatchMetrics.Failing.WithLabels(_kind);
        if (isFailing != _isCountedAsFailing)
        {
            failing.Inc(isFailing ? 1 : -1);
            _isCountedAsFailing = isFailing;
        }
    }

    private static bool IsTrouble(Exception trouble) =>
        trouble is KubeApiException or HttpRequestException or IOException or TimeoutException or OperationCanceledException
            or System.Text.Json.JsonException or InvalidDataException;

    /// <summary>Other failures may be caused by the version or by the next event, and would repeat.</summary>
    private static bool CanResumeAfter(Exception failure) =>
        failure is HttpRequestException or IOException or TimeoutException or OperationCanceledException
            or KubeApiException { Code: HttpStatusCode.TooManyRequests or HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable };

    private async Task ListAndWatchAsync(CancellationToken stop)
    {
        if (_resourceVersion is null || time.GetElapsedTime(_listedAt) >= RelistInterval)
        {
            // A source may wait for as long as it is denied the list.
            _isCurrent = false;
            Load(await ListAsync(stop).ConfigureAwait(false));
        }

        await foreach (WatchEvent<T> received in source.WatchAsync(_resourceVersion!, stop).ConfigureAwait(false))
        {
            if (received.Type == WatchEventType.Opened)
            {
                RecordContact();
                continue;
            }

            _resourceVersion = received.Object.Metadata.ResourceVersion;
            Apply(Reduced(received));
            _isCurrent = true;
        }

        RecordContact();
    }

    private async Task<ResourceList<T>> ListAsync(CancellationToken cancellationToken)
    {
        List<UnreadableObject<T>> failed = [];
        ResourceList<T> list = await source.ListAsync(TryReduce, cancellationToken).ConfigureAwait(false);
        return list with { Unreadable = [.. list.Unreadable, .. failed] };

        T? TryReduce(T listed)
        {
            try
            {
                return KnownOrReduced(listed);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                failed.Add(new UnreadableObject<T>(listed, failure.Message));
                return null;
            }
        }
    }

    /// <summary>An unchanged object is kept once, so a later list does not double the memory.</summary>
    private T KnownOrReduced(T listed) =>
        listed.Metadata.ResourceVersion is { Length: > 0 } version && LastReadable(listed) is { } known
        && known.Metadata.ResourceVersion == version
            ? known
            : Reduce(listed);

    private T? LastReadable(T stub) =>
        _objects.TryGetValue(ObjectKey.Of(stub), out T? known) && known.Metadata.Uid == stub.Metadata.Uid ? known : null;

    private WatchEvent<T> Reduced(WatchEvent<T> received)
    {
        if (received is not { Type: WatchEventType.Added or WatchEventType.Modified, Error: null })
        {
            return received;
        }

        try
        {
            return received with { Object = Reduce(received.Object) };
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return received with { Error = failure.Message };
        }
    }

    private void Apply(WatchEvent<T> received)
    {
        var key = ObjectKey.Of(received.Object);
        switch (received)
        {
            case { Type: WatchEventType.Bookmark }:
                RecordContact();
                break;
            case { Type: not WatchEventType.Deleted, Error: { } error }:
                Publish([], _unreadable.SetItem(key, new UnreadableObject<T>(received.Object, error)));
                break;
            default:
                Publish(_cache.Apply(received) is { } change ? [change] : [], _unreadable.Remove(key));
                break;
        }
    }

    private void RecordContact()
    {
        Interlocked.Exchange(ref _lastContact, time.GetTimestamp());
        if (_failure is not null)
        {
            CountAsFailing(isFailing: false);
            _failure = null;
        }
    }

    private void Publish(IReadOnlyList<ObjectChange<T>> changes, ImmutableDictionary<ObjectKey, UnreadableObject<T>> unreadable)
    {
        RecordContact();
        ImmutableDictionary<ObjectKey, UnreadableObject<T>> before = _unreadable;
        _objects = _cache.Objects;
        _unreadable = unreadable;
        foreach (ObjectChange<T> change in changes)
        {
            Tell(Changed, change, change.Key);
        }

        foreach (ObjectKey key in before.Keys.Union(unreadable.Keys))
        {
            UnreadableObject<T>? previous = before.GetValueOrDefault(key);
            UnreadableObject<T>? current = unreadable.GetValueOrDefault(key);
            if (current is not null && current.Error != previous?.Error)
            {
                LogUnreadable(typeof(T).Name, key, current.Error);
            }

            if (current != previous)
            {
                Tell(UnreadableChanged, key, key);
            }
        }
    }

    /// <summary>A handler that fails keeps neither the other handlers nor the other changes from being told.</summary>
    private void Tell<TChange>(Action<TChange>? handlers, TChange change, ObjectKey key)
    {
        foreach (Action<TChange> handler in Delegate.EnumerateInvocationList(handlers))
        {
            try
            {
                handler(change);
            }
            catch (Exception failure) when (_handlers.Confines(failure, CancellationToken.None))
            {
                _handlers.Report(key.ToString(), failure);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Information, "{Kind}: listing again, the watch was too old: {Reason}")]
    private partial void LogListAgain(string kind, string reason);

    [LoggerMessage(2, LogLevel.Warning, "{Kind}: the API server cannot be watched: {Reason}; trying again in {Pause}")]
    private partial void LogTrouble(string kind, string reason, TimeSpan pause);

    [LoggerMessage(3, LogLevel.Warning, "{Kind} {Key} cannot be read: {Reason}")]
    private partial void LogUnreadable(string kind, ObjectKey key, string reason);
}
