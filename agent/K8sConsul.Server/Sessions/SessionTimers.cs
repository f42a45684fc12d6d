using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Loops;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Sessions;

/// <summary>
/// Destroys sessions whose TTL has expired. Only the leader runs the timers, and a new leader gives every session its full TTL again. One
/// task and one queue, ordered by deadline, serve all sessions.
/// </summary>
public sealed partial class SessionTimers(StateStore store, ICommandLog log, TimeProvider time, ILogger<SessionTimers> logger, LeaderMetrics metrics)
    : ISessionTimers
{
    /// <summary>A session expires only after twice its TTL, so that a late renewal over a slow network still counts.</summary>
    private const int TtlMultiplier = 2;

    /// <summary>
    /// Sessions that expire together are destroyed concurrently, so that they share log flushes. If they were destroyed one by one, the
    /// last would be seconds late.
    /// </summary>
    private const int DestroysAtOnce = 256;

    /// <summary>How many entries of ended sessions the queue may hold before it is pruned.</summary>
    private const int EndedMax = 1024;

    private static readonly ExponentialBackoff DestroyBackoff = new(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(320));

    /// <summary>The longest single wait. Timers have an upper limit, and a restored snapshot may hold any TTL.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromDays(1);

    private static readonly TimeSpan TtlMax = TimeSpan.FromDays(3650);

    private readonly Lock _gate = new();
    private readonly PriorityQueue<string, long> _queue = new();
    private readonly Dictionary<string, long> _deadlines = new(StringComparer.Ordinal);

    /// <summary>How often the destruction of an expired session has failed.</summary>
    private readonly Dictionary<string, int> _failures = new(StringComparer.Ordinal);
    private readonly ChangeSignal _changed = new();
    private int _pruneAt = EndedMax;
    private bool _leading;
    private volatile Task? _waitsFor;

    /// <summary>Whether the timer is set and reflects every change so far. Tests wait for this before they advance a fake clock.</summary>
    internal bool IsSettled
    {
        get
        {
            lock (_gate)
            {
                return ReferenceEquals(_waitsFor, _changed.Next);
            }
        }
    }

    /// <summary>The number of sessions that have a timer.</summary>
    public int Active
    {
        get
        {
            lock (_gate)
            {
                return _deadlines.Count;
            }
        }
    }

    public void Renew(SessionRecord session)
    {
        if (TtlOf(session) is not { } ttl)
        {
            return;
        }

        lock (_gate)
        {
            if (!_leading)
            {
                return;
            }

            _failures.Remove(session.Id);
            Arm(session.Id, ttl * TtlMultiplier);
        }
    }

    /// <summary>Runs the timers of all sessions until leadership ends, or a restore replaces the sessions.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            int restores = store.Current.Restores;
            Begin();
            while (true)
            {
                cancellationToken.ThrowIfCancellationRequested();
                List<string> expired = Next(out TimeSpan wait, out Task changed);
                if (expired.Count > 0)
                {
                    await Task.WhenAll(expired.Select(id => DestroyAsync(id, restores, cancellationToken))).ConfigureAwait(false);
                    continue;
                }

                Task waiting = FirstTask.WaitAsync([changed], wait, time, cancellationToken);
                _waitsFor = changed;
                await waiting.ConfigureAwait(false);
            }
        }
        finally
        {
            Clear(leading: false);
        }
    }

    private void Begin()
    {
        Clear(leading: true);
        foreach (SessionRecord session in store.Current.SessionList().Sessions)
        {
            Renew(session);
        }
    }

    private void Clear(bool leading)
    {
        lock (_gate)
        {
            _leading = leading;
            _queue.Clear();
            _deadlines.Clear();
            _failures.Clear();
        }
    }

    /// <summary>Sets the deadline of a session. The caller must hold the lock.</summary>
    private void Arm(string id, TimeSpan after)
    {
        long deadline = time.GetTimestamp() + (long)(after.TotalSeconds * time.TimestampFrequency);
        bool isNew = _deadlines.TryAdd(id, deadline);
        _deadlines[id] = deadline;
        if (isNew)
        {
            // Only new sessions are queued. A renewed one is requeued with its later deadline when it reaches the front of the queue.
            ForgetEnded();
            _queue.Enqueue(id, deadline);
            _changed.Set();
        }
    }

    /// <summary>
    /// Removes the timers that destroyed or invalidated sessions have left behind; with long TTLs there could be many. The queue is scanned
    /// only when it may hold as many of those as timers of live sessions.
    /// </summary>
    private void ForgetEnded()
    {
        if (_queue.Count < _pruneAt)
        {
            return;
        }

        StateSnapshot state = store.Current;
        (string Id, long Deadline)[] living =
        [
            .. _queue.UnorderedItems.Where(item => state.SessionGet(item.Element).Session is not null).Select(item => (item.Element, item.Priority)),
        ];
        _queue.Clear();
        _queue.EnqueueRange(living);
        var ids = living.Select(item => item.Id).ToHashSet(StringComparer.Ordinal);
        foreach (string ended in _deadlines.Keys.Where(id => !ids.Contains(id)).ToArray())
        {
            _deadlines.Remove(ended);
            _failures.Remove(ended);
        }

        _pruneAt = EndedMax + (2 * living.Length);
    }

    /// <returns>The sessions that have expired. Their timers have been removed.</returns>
    private List<string> Next(out TimeSpan wait, out Task changed)
    {
        var expired = new List<string>();
        lock (_gate)
        {
            changed = _changed.Next;
            wait = WaitMax;
            long now = time.GetTimestamp();
            while (expired.Count < DestroysAtOnce && _queue.TryPeek(out string? id, out long queuedFor))
            {
                if (!_deadlines.TryGetValue(id, out long deadline))
                {
                    _queue.Dequeue();
                }
                else if (deadline > queuedFor)
                {
                    _queue.DequeueEnqueue(id, deadline);
                }
                else if (deadline > now)
                {
                    TimeSpan left = TimeSpan.FromSeconds((double)(deadline - now) / time.TimestampFrequency) + TimeSpan.FromMilliseconds(1);
                    wait = left < WaitMax ? left : WaitMax;
                    break;
                }
                else
                {
                    _queue.Dequeue();
                    _deadlines.Remove(id);
                    expired.Add(id);
                }
            }
        }

        return expired;
    }

    /// <param name="restores">The duty is restarted only shortly after a restore, and restored sessions must get their full TTL.</param>
    private async Task DestroyAsync(string id, int restores, CancellationToken cancellationToken)
    {
        StateSnapshot state = store.Current;
        if (state.Restores != restores || state.SessionGet(id).Session is null)
        {
            return;
        }

        long started = time.GetTimestamp();
        try
        {
            await log.ApplyAsync(new SessionCommand(Destroy: true, new SessionRecord { Id = id, Node = string.Empty })).ConfigureAwait(false);
            metrics.SessionInvalidate.Since(started);
            LogExpired(id);
        }
        catch (Exception failure) when (failure is ConsensusException || ItemGuard.CanConfine(failure, cancellationToken))
        {
            // If leadership has ended, the next leader restarts the TTL. But this server may remain the leader, for example after a failed
            // transfer, so it retries. Ending the duty instead would give all other sessions their full TTL again.
            if (failure is ConsensusException)
            {
                LogDestroyFailed(id, failure.Message);
            }
            else
            {
                new ItemGuard(logger, "session").Report(id, failure);
            }

            lock (_gate)
            {
                int failures = _failures.GetValueOrDefault(id);
                if (_leading && !_deadlines.ContainsKey(id))
                {
                    Arm(id, DestroyBackoff.Pause(failures));
                    _failures[id] = failures + 1;
                }
            }
        }
    }

    private static TimeSpan? TtlOf(SessionRecord session) =>
        session.Ttl.Length > 0 && GoDuration.TryParse(session.Ttl, out GoDuration ttl, out _) && ttl.Nanoseconds > 0
            ? TimeSpan.FromTicks(Math.Min(ttl.Nanoseconds / TimeSpan.NanosecondsPerTick, TtlMax.Ticks))
            : null;

    [LoggerMessage(1201, LogLevel.Debug, "Session TTL expired: session={Session}")]
    private partial void LogExpired(string session);

    [LoggerMessage(LogEvents.SessionExpiryFailed, LogLevel.Warning, "Failed to destroy expired session: session={Session} error={Error}")]
    private partial void LogDestroyFailed(string session, string error);
}
