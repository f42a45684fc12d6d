namespace K8sConsul.Timing;

/// <summary>The time at which to renew something that expires by the wall clock, such as a certificate, a token or a lease.</summary>
/// <remarks>
/// Timers stand still while a machine is suspended, and the wall clock can be set back. So it is due as soon as either clock says so, and
/// a wait reads the wall clock at least every <see cref="CheckInterval"/>.
/// </remarks>
public sealed class DueTime
{
    /// <summary>The longest time for which a suspend, or a wall clock that was set forward, goes unnoticed.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(15);

    private readonly TimeProvider _time;
    private readonly long _started;
    private readonly DateTimeOffset _startedAt;
    private readonly TimeSpan _delay;

    private DueTime(long started, DateTimeOffset startedAt, TimeSpan delay, TimeProvider time)
    {
        _time = time;
        _started = started;
        _startedAt = startedAt;
        _delay = delay;
    }

    /// <summary>By the clock that is further ahead. Zero once it is due.</summary>
    public TimeSpan Left
    {
        get
        {
            long passed = Math.Max(_time.GetElapsedTime(_started).Ticks, (_time.GetUtcNow() - _startedAt).Ticks);
            return TimeSpan.FromTicks(Math.Max(_delay.Ticks - passed, 0));
        }
    }

    public bool HasPassed => Left == TimeSpan.Zero;

    /// <summary>How long a loop with a timer of its own may sleep before it reads <see cref="HasPassed"/> again.</summary>
    public TimeSpan NextCheck => TimerDelay.RoundUp(TimeSpan.FromTicks(Math.Min(Left.Ticks, CheckInterval.Ticks)));

    public static DueTime After(TimeSpan delay, TimeProvider time) => new(time.GetTimestamp(), time.GetUtcNow(), delay, time);

    /// <summary>For a lifetime that counts from a request, but is known only from its response.</summary>
    public DueTime Plus(TimeSpan later) => new(_started, _startedAt, _delay + later, _time);

    /// <summary>Waits until it is due, however far away that is.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public Task WaitAsync(CancellationToken cancellationToken) => WaitForFirstAsync([], cancellationToken);

    /// <summary>Waits until it is due or one of the tasks ends. Like <see cref="FirstTask"/>, it leaves nothing behind.</summary>
    /// <returns>The task that ended first, or null if it is due.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public Task<Task?> WaitAsync(ReadOnlySpan<Task> tasks, CancellationToken cancellationToken) =>
        WaitForFirstAsync(tasks.ToArray(), cancellationToken);

    private async Task<Task?> WaitForFirstAsync(Task[] tasks, CancellationToken cancellationToken)
    {
        using var alarm = new Alarm(this);
        Task first = await FirstTask.WaitAsync([.. tasks, alarm.Rung], cancellationToken).ConfigureAwait(false);
        if (first != alarm.Rung)
        {
#pragma warning disable MA0100 // The result is a task that has ended, and does not use the alarm.
            return first;
#pragma warning restore MA0100
        }

        cancellationToken.ThrowIfCancellationRequested();
        return null;
    }

    /// <summary>The timer arms itself, so that a check that finds nothing due allocates nothing.</summary>
    private sealed class Alarm : IDisposable
    {
        private readonly TaskCompletionSource _rung = new();
        private readonly DueTime _due;
        private readonly ITimer _timer;

        public Alarm(DueTime due)
        {
            _due = due;
            _timer = due._time.CreateTimer(
                static alarm => ((Alarm)alarm!).Check(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            Check();
        }

        public Task Rung => _rung.Task;

        public void Dispose() => _timer.Dispose();

        private void Check()
        {
            TimeSpan pause = _due.NextCheck;
            if (pause == TimeSpan.Zero)
            {
                _rung.TrySetResult();
            }
            else
            {
                // A timer that has been disposed in the meantime ignores this.
                _timer.Change(pause, Timeout.InfiniteTimeSpan);
            }
        }
    }
}
