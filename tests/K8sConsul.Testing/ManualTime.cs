using Microsoft.Extensions.Time.Testing;

namespace K8sConsul.Testing;

/// <summary>
/// A <see cref="FakeTimeProvider"/> for code that arms timers from other threads or from timers. A test can see which are armed. They run
/// only inside <see cref="Advance"/>, with the clock at their due time, so that what they arm in turn is due relative to it.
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
                if (next.Period > TimeSpan.Zero)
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
