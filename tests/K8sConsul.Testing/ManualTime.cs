using Microsoft.Extensions.Time.Testing;

namespace K8sConsul.Testing;

/// <summary>
/// A <see cref="FakeTimeProvider"/> for code that arms timers from other threads or from timers. A test can see which are armed. They run
/// only when the test says so. In <see cref="Advance"/>, the clock is at their due time, so what they arm in turn is due relative to it.
/// </summary>
public sealed class ManualTime(DateTimeOffset? start = null)
    : FakeTimeProvider(start ?? new DateTimeOffset(2026, 11, 20, 9, 0, 0, TimeSpan.Zero))
{
    private readonly Lock _lock = new();
    private readonly List<ManualTimer> _timers = [];
    private long _order;
    private long _suspendedTicks;

    /// <summary>Timers that are armed.</summary>
    public int Armed
    {
        get
        {
            lock (_lock)
            {
                return _timers.Count;
            }
        }
    }

    /// <summary>How often a timer has been armed so far. It tells a new timer from one that is about to be disposed.</summary>
    public long TimesArmed
    {
        get
        {
            lock (_lock)
            {
                return _order;
            }
        }
    }

    /// <summary>Time until the next armed timer is due, or null.</summary>
    public TimeSpan? NextDue
    {
        get
        {
            lock (_lock)
            {
                return _timers.Count == 0 ? null : _timers.Min(static t => t.Due) - GetUtcNow();
            }
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ManualTimer timer = new(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    public override long GetTimestamp()
    {
        lock (_lock)
        {
            return base.GetTimestamp() - _suspendedTicks;
        }
    }

    /// <summary>Moves only the wall clock, as a suspended machine sees it. Timers and timestamps stand still.</summary>
    /// <param name="by">Negative to set the wall clock back.</param>
    public void Suspend(TimeSpan by)
    {
        lock (_lock)
        {
            AdjustTime(GetUtcNow() + by);
            _suspendedTicks += by.Ticks;
            _timers.ForEach(timer => timer.Due += by);
        }
    }

    public new void Advance(TimeSpan by)
    {
        DateTimeOffset end = GetUtcNow() + by;
        while (true)
        {
            ManualTimer? next;
            lock (_lock)
            {
                next = _timers.Where(t => t.Due <= end).MinBy(static t => (t.Due, t.Order));
                if (next is null)
                {
                    AdvanceTo(end);
                    return;
                }

                AdvanceTo(next.Due);
                if (next.IsPeriodic)
                {
                    next.Due += next.Period;
                }
                else
                {
                    _timers.Remove(next);
                }
            }

            next.Fire();
        }
    }

    /// <summary>Waits until a timer is due in exactly that time, and advances the clock to it. Periodic timers do not count.</summary>
    /// <param name="timers">How many such timers to wait for.</param>
    public async Task AdvanceWhenArmedAsync(TimeSpan delay, int timers = 1)
    {
        await Eventually.TrueAsync(() => Delays().Count(left => left == delay) >= timers, $"{timers} timer(s) due in {delay} are armed");
        Advance(delay);
    }

    /// <summary>
    /// For a task that ends after a finite chain of timeouts, such as a notice and then a linger. Whenever a timer is due within
    /// <paramref name="longest"/>, the clock advances to it. Periodic timers do not count.
    /// </summary>
    /// <remarks>A loop that arms timers for ever would see more time pass on a slow machine, and needs <c>SkipPausesAsync</c>.</remarks>
    public async Task AdvanceThroughTimersAsync(TimeSpan longest, Task task)
    {
        const int TimersMax = 1000;
        for (int fired = 0; !task.IsCompleted; fired++)
        {
            Assert.True(fired < TimersMax, "the chain of timers does not end");
            await Eventually.TrueAsync(
                () => task.IsCompleted || Array.Exists(Delays(), left => left <= longest), $"a timer is due within {longest}");
            if (!task.IsCompleted && Delays() is [var next, ..] && next <= longest)
            {
                Advance(next);
            }
        }

        await task;
    }

    /// <summary>
    /// For loops that poll or retry. Until the condition holds, it fires the timers that are due within <paramref name="longest"/> early,
    /// except those of cancellation sources. The clock stands still, so no <c>Deadline</c> expires, however slow the machine is. The timeout
    /// of <c>Task.WaitAsync</c> counts as a pause, so <paramref name="longest"/> should be below one that must not expire.
    /// </summary>
    public Task SkipPausesAsync(TimeSpan longest, Func<bool> condition, string what) =>
        Eventually.TrueAsync(() => SkipPausesUnless(condition(), longest), what);

    /// <inheritdoc cref="SkipPausesAsync(TimeSpan, Func{bool}, string)"/>
    public Task SkipPausesAsync(TimeSpan longest, string what, Func<Task<bool>> ask) =>
        Eventually.TrueAsync(what, async () => SkipPausesUnless(await ask(), longest));

    /// <summary>The time until each timer that fires only once is due, in ascending order.</summary>
    private TimeSpan[] Delays()
    {
        lock (_lock)
        {
            DateTimeOffset now = GetUtcNow();
            return [.. _timers.Where(static timer => !timer.IsPeriodic).Select(timer => timer.Due - now).Order()];
        }
    }

    private bool SkipPausesUnless(bool isDone, TimeSpan longest)
    {
        if (isDone)
        {
            return true;
        }

        List<ManualTimer> pauses;
        lock (_lock)
        {
            DateTimeOffset end = GetUtcNow() + longest;
            pauses = [.. _timers.Where(timer => timer.Due <= end && !timer.IsDeadline).OrderBy(static timer => (timer.Due, timer.Order))];
            _timers.RemoveAll(timer => !timer.IsPeriodic && pauses.Contains(timer));
        }

        pauses.ForEach(static pause => pause.Fire());
        return false;
    }

    private void AdvanceTo(DateTimeOffset time)
    {
        if (time > GetUtcNow())
        {
            SetUtcNow(time);
        }
    }

    private sealed class ManualTimer(ManualTime owner, TimerCallback callback, object? state) : ITimer
    {
        private bool _isDisposed;

        public DateTimeOffset Due { get; set; }

        public TimeSpan Period { get; private set; }

        public long Order { get; private set; }

        public bool IsPeriodic => Period > TimeSpan.Zero;

        public bool IsDeadline => state is CancellationTokenSource;

        public void Fire() => callback(state);

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (owner._lock)
            {
                if (_isDisposed)
                {
                    return false;
                }

                owner._timers.Remove(this);
                if (dueTime >= TimeSpan.Zero)
                {
                    Due = owner.GetUtcNow() + dueTime;
                    Period = period;
                    Order = owner._order++;
                    owner._timers.Add(this);
                }
            }

            return true;
        }

        public void Dispose()
        {
            lock (owner._lock)
            {
                _isDisposed = true;
                owner._timers.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
