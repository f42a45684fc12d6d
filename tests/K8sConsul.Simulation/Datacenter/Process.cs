namespace K8sConsul.Simulation.Datacenter;

/// <summary>One run of an agent. When it ends, none of its tasks ever continues.</summary>
internal sealed class Process(Timeline timeline) : TimeProvider
{
    private readonly TimeSpan _start = timeline.Now;

    public bool HasEnded { get; set; }

    /// <summary>Until then, by the timeline's clock, its events wait.</summary>
    public TimeSpan PausedUntil { get; set; }

    /// <summary>Since the start of the process.</summary>
    public TimeSpan Now => timeline.Now - _start;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Now.Ticks;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch + timeline.Now;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        throw new NotSupportedException("a timer of the system would make the run depend on the machine");

    public void After(TimeSpan delay, Action run) => timeline.After(delay, run, this);

    public Task SleepAsync(TimeSpan delay) => timeline.SleepAsync(delay, this);

    /// <summary>Turns a callback into a task. The task continues in an event of its own, and never within a core's call.</summary>
    public Task<T> WhenAsync<T>(Action<Action<T>> begin)
    {
        var done = new TaskCompletionSource<T>();
        begin(result => After(TimeSpan.Zero, () => done.TrySetResult(result)));
        return done.Task;
    }

    /// <summary>Waits until the signal is set next, or the timeout has passed.</summary>
    public Task WaitAsync(Signal signal, TimeSpan? timeout = null) => WhenAsync<bool>(done =>
    {
        signal.OnNext(() => done(true));
        if (timeout is { } limit)
        {
            After(limit, () => done(false));
        }
    });
}
