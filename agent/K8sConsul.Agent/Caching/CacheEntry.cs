using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Caching;

/// <summary>The answer to one question, for all who ask it.</summary>
internal sealed class CacheEntry
{
    private readonly TimeProvider _time;
    private readonly CancellationToken _stop;
    private readonly CancellationTokenSource _ended;
    private readonly Lock _gate = new();
    private TaskCompletionSource<CachedAnswer?> _next = NewNext();
    private CachedAnswer? _value;
    private long _fetched;
    private long? _contactLost;
    private long _read;
    private int _readers;
    private bool _isFetching;
    private bool _hasEnded;

    /// <param name="question">The call that the cache makes for all.</param>
    /// <param name="time">The clock.</param>
    /// <param name="stop">The agent stops.</param>
    public CacheEntry(ApiRequest question, TimeProvider time, CancellationToken stop)
    {
        Question = question;
        QuestionBytes = LongQuestions.CountedBytes(question);
        _time = time;
        _stop = stop;
        _read = time.GetTimestamp();
        _ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Ended = _ended.Token;
    }

    public ApiRequest Question { get; }

    /// <summary>The <see cref="LongQuestions.CountedBytes"/> of <see cref="Question"/>.</summary>
    public long QuestionBytes { get; }

    /// <summary>The token, and its rights before the first fetch.</summary>
    public (TrackedToken Token, Authorizer? Authorizer) Rights { get; init; }

    /// <summary>Tells when a waiting fetch would not learn of a change.</summary>
    public LeaderContact? Contact { get; init; }

    /// <summary>Nobody wants further answers.</summary>
    public CancellationToken Ended { get; }

    /// <summary>What brings the answers; set by whoever starts it.</summary>
    public Task Fetching { get; set; } = Task.CompletedTask;

    /// <summary>When it was last asked for.</summary>
    public long LastRead => Interlocked.Read(ref _read);

    /// <summary>Whether a blocking query at a server keeps it fresh.</summary>
    public bool IsKeptFresh { get; init; }

    /// <summary>Whether a caller is in <see cref="ReadAsync"/>.</summary>
    public bool HasReaders => Volatile.Read(ref _readers) > 0;

    public bool IsEmpty => Volatile.Read(ref _value) is { IsEmpty: true };

    /// <summary>Null before the first result. Unlike <see cref="Peek"/>, it does not count as a read.</summary>
    public CachedAnswer? Answer => Volatile.Read(ref _value);

    /// <summary>The size of the result; 0 before the first one.</summary>
    public int SizeBytes => Volatile.Read(ref _value)?.SizeBytes ?? 0;

    /// <summary>A good answer; whoever waits for a newer one than it had gets it.</summary>
    public void Set(CachedAnswer answer)
    {
        TaskCompletionSource<CachedAnswer?> next;
        lock (_gate)
        {
            _value = answer;
            _fetched = _time.GetTimestamp();
            _contactLost = null;
            _isFetching = false;
            next = TakeNext();
        }

        next.TrySetResult(answer);
    }

    /// <summary>Whoever waits is told, once; the good answer stays.</summary>
    /// <returns>Whether there is one.</returns>
    public bool Fail(CachedAnswer failure)
    {
        TaskCompletionSource<CachedAnswer?> next;
        bool hasValue;
        lock (_gate)
        {
            _contactLost ??= _time.GetTimestamp();
            _isFetching = false;
            hasValue = _value is not null;
            next = TakeNext();
        }

        next.TrySetResult(failure);
        return hasValue;
    }

    /// <summary>Nobody brings answers any more: whoever waits has to ask again.</summary>
    public void End()
    {
        TaskCompletionSource<CachedAnswer?> next;
        lock (_gate)
        {
            if (_hasEnded)
            {
                return;
            }

            _hasEnded = true;
            next = _next;
        }

        next.TrySetResult(null);
        _ended.Cancel();
        _ended.Dispose();
    }

    /// <summary>For an answer that is not kept fresh: the next one to come.</summary>
    /// <param name="isFirst">True when nobody has asked the cluster for it yet.</param>
    public Task<CachedAnswer?> NextAsync(out bool isFirst)
    {
        lock (_gate)
        {
            isFirst = !_isFetching;
            _isFetching = true;
            return _next.Task;
        }
    }

    /// <summary>The answer as it is, with the age of its data.</summary>
    public (CachedAnswer? Answer, TimeSpan Age) Peek()
    {
        Interlocked.Exchange(ref _read, _time.GetTimestamp());
        lock (_gate)
        {
            return (_value, AgeSinceFetch());
        }
    }

    /// <summary>The answer that is kept fresh; with an index, the first that is above it or that takes it back.</summary>
    /// <param name="isNew">The caller is the first who asks: however soon the answer is there, it was not there before.</param>
    /// <param name="minIndex">0 for the present one.</param>
    /// <param name="wait">At the longest; then it is the present one.</param>
    /// <param name="cancellationToken">The caller has gone.</param>
    /// <returns>Null when the entry has ended: the question is to be asked anew.</returns>
    public async ValueTask<CachedRead?> ReadAsync(bool isNew, ulong minIndex, TimeSpan wait, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _readers);
        try
        {
            return await AwaitAnswerAsync(isNew, minIndex, wait, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Exchange(ref _read, _time.GetTimestamp());
            Interlocked.Decrement(ref _readers);
        }
    }

    private async ValueTask<CachedRead?> AwaitAnswerAsync(bool isNew, ulong minIndex, TimeSpan wait, CancellationToken cancellationToken)
    {
        long started = _time.GetTimestamp();
        Interlocked.Exchange(ref _read, started);
        CachedAnswer? seen = null;
        bool isHit = !isNew;
        while (true)
        {
            Task<CachedAnswer?> next;
            TimeSpan left = TimerDelay.RoundUp(wait - _time.GetElapsedTime(started));
            lock (_gate)
            {
                if (_value is { } value
                    && (minIndex == 0 || value.Index > minIndex || IsRevised(seen, value) || left <= TimeSpan.Zero))
                {
                    return new CachedRead(value, isHit, AgeNow());
                }

                if (_hasEnded)
                {
                    return null;
                }

                isHit = false;
                seen = _value;
                next = _next.Task;
            }

            // A first answer is waited for as long as the cluster takes: there is no other to give.
            TimeSpan longest = seen is null ? Timeout.InfiniteTimeSpan : left;
            if (await WaitAsync(next, longest, cancellationToken).ConfigureAwait(false) is { IsGood: false } failure)
            {
                return new CachedRead(failure, IsHit: false, TimeSpan.Zero);
            }
        }
    }

    /// <summary>Waits for an answer of this entry, until the caller goes or the agent stops.</summary>
    /// <returns>Null when the time is over, or the entry.</returns>
    public async ValueTask<CachedAnswer?> WaitAsync(Task<CachedAnswer?> next, TimeSpan longest, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stop);
        try
        {
            return await next.WaitAsync(longest, _time, stop.Token).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    /// <summary>A restore or an ACL change alters the result without raising the index.</summary>
    private static bool IsRevised(CachedAnswer? seen, CachedAnswer value) =>
        value.Index < seen?.Index || (value.Index == seen?.Index && !value.HasSameBody(seen));

    /// <summary>Who waits now gets the answer at hand, and who comes later the one after it. Under the lock.</summary>
    private TaskCompletionSource<CachedAnswer?> TakeNext()
    {
        TaskCompletionSource<CachedAnswer?> next = _next;
        _next = NewNext();
        return next;
    }

    /// <summary>Nothing while the cluster would tell of a change at once.</summary>
    private TimeSpan AgeNow()
    {
        if (_value is { IsFromServerWithoutLeader: true })
        {
            return AgeSinceFetch();
        }

        TimeSpan sinceFailure = _contactLost is { } lost ? _time.GetElapsedTime(lost) : TimeSpan.Zero;
        TimeSpan silence = Contact?.Silence ?? TimeSpan.Zero;
        return TimeSpan.FromTicks(Math.Max(sinceFailure.Ticks, Math.Min(silence.Ticks, AgeSinceFetch().Ticks)));
    }

    /// <summary>Includes the age that the data already had at the server.</summary>
    private TimeSpan AgeSinceFetch() => (_value?.AgeAtServer ?? TimeSpan.Zero) + _time.GetElapsedTime(_fetched);

    private static TaskCompletionSource<CachedAnswer?> NewNext()
    {
        return new TaskCompletionSource<CachedAnswer?>(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
