using K8sConsul.Timing;

namespace K8sConsul.Outside;

/// <summary>
/// The copy of a document that an outside service publishes, such as its signing keys. However many callers there are, at most one
/// fetch runs at a time, and their rate is bounded. The copy outlasts an outage of the service. Thread-safe.
/// </summary>
/// <param name="fetch">Must have a timeout of its own. It is shared, so no caller may cancel it.</param>
/// <param name="onFailure">Told of each failed fetch, which callers do not see while there is a usable copy.</param>
public sealed class CachedDocument<T>(Func<Task<T>> fetch, DocumentSchedule schedule, TimeProvider time, Action<Exception> onFailure)
    where T : class
{
    private readonly Lock _gate = new();
    private readonly RateLimiter _refreshes = new(time);

    private T? _copy;
    private long _fetchedAt;

    /// <summary>The running fetch, or else the last one.</summary>
    private Task<T>? _fetch;
    private long _startedAt;

    /// <summary>It ends together with the recording of the outcome. The task completes later, outside the lock.</summary>
    private bool _isFetching;

    /// <summary>Null unless the last fetch that has ended has failed.</summary>
    private long? _failedAt;

    /// <summary>Returns a fresh document if the service gives one in time, and otherwise the usable copy.</summary>
    /// <remarks>Without a usable copy, it throws the exception of the last fetch. After a recent failure, it does not wait.</remarks>
    public async Task<T> GetAsync(CancellationToken cancellationToken)
    {
        T? usable;
        Task<T> next;
        TimeSpan wait;
        lock (_gate)
        {
            TimeSpan age = time.GetElapsedTime(_fetchedAt);
            if (_copy is not null && age < schedule.FreshFor)
            {
                return _copy;
            }

            usable = age < schedule.UsableFor ? _copy : null;
            next = JoinOrStart(usable is null ? schedule.PauseWithoutCopy : schedule.PauseWithCopy);
            bool isDown = _failedAt is { } failedAt && time.GetElapsedTime(failedAt, _startedAt) < schedule.FailureRecentFor;
            wait = isDown ? TimeSpan.Zero : schedule.WaitMax - time.GetElapsedTime(_startedAt);
        }

        if (usable is null)
        {
            return await next.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        // Returning the copy at once would let the first caller after a quiet day use a key that was withdrawn hours ago.
        if (wait > TimeSpan.Zero)
        {
            Task waiting = next.WaitAsync(wait, time, cancellationToken);
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }

        return next.IsCompletedSuccessfully ? await next.ConfigureAwait(false) : usable;
    }

    /// <returns>The copy if <see cref="GetAsync"/> would return it without a fetch, and otherwise null.</returns>
    public T? FindFresh()
    {
        lock (_gate)
        {
            return time.GetElapsedTime(_fetchedAt) < schedule.FreshFor ? _copy : null;
        }
    }

    /// <summary>Starts with the copy and the last failure of another instance, whose document has the same source.</summary>
    /// <remarks>Call it before any other member. The copy keeps its age.</remarks>
    public void TakeOver(CachedDocument<T> earlier)
    {
        lock (earlier._gate)
        {
            _copy = earlier._copy;
            _fetchedAt = earlier._fetchedAt;
            _failedAt = earlier._failedAt;
        }
    }

    /// <summary>Starts the first fetch, so that the first caller need not wait for it.</summary>
    public void Prefetch()
    {
        lock (_gate)
        {
            _fetch ??= Start();
        }
    }

    /// <summary>Whether a fetch has ever succeeded. If not, it starts one, unless one runs or has just failed.</summary>
    public bool TryLoad()
    {
        lock (_gate)
        {
            if (_copy is null)
            {
                _ = JoinOrStart(schedule.PauseWithoutCopy);
            }

            return _copy is not null;
        }
    }

    /// <summary>Replaces a document that lacks what the caller needs, such as a new key. It throws if that fetch fails.</summary>
    /// <param name="outdated">From <see cref="GetAsync"/>.</param>
    /// <returns>Null if the rate of fetches allows none now.</returns>
    public async Task<T?> RefreshAsync(T outdated, CancellationToken cancellationToken)
    {
        Task<T> next;
        lock (_gate)
        {
            if (!ReferenceEquals(_copy, outdated))
            {
                return _copy;
            }

            if (_isFetching)
            {
                next = _fetch!;
            }
            else if (_refreshes.TryTake(1 / schedule.RefreshInterval.TotalSeconds, schedule.RefreshBurst))
            {
                next = Start();
            }
            else
            {
                return null;
            }
        }

        return await next.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private Task<T> JoinOrStart(TimeSpan pauseAfterFailure)
    {
        bool hasJustFailed = _failedAt is { } failedAt && time.GetElapsedTime(failedAt) < pauseAfterFailure;
        return _fetch is not null && (_isFetching || hasJustFailed) ? _fetch : Start();
    }

    private Task<T> Start()
    {
        _startedAt = time.GetTimestamp();
        _isFetching = true;
        _fetch = Task.Run(FetchAsync, CancellationToken.None);
        return _fetch;
    }

    private async Task<T> FetchAsync()
    {
        try
        {
            T document = await fetch().ConfigureAwait(false);
            lock (_gate)
            {
                _copy = document;
                _fetchedAt = time.GetTimestamp();
                _failedAt = null;
                _isFetching = false;
            }

            return document;
        }
        catch (Exception failure)
        {
            lock (_gate)
            {
                _failedAt = time.GetTimestamp();
                _isFetching = false;
            }

            onFailure(failure);
            throw;
        }
    }
}
