namespace K8sConsul.Testing;

/// <summary>The system's time, in which timeouts that a busy machine can exceed last for <see cref="Eventually.Timeout"/>.</summary>
public sealed class PatientTime : TimeProvider
{
    /// <summary>A test may wait for a shorter deadline to expire. It would not wait this long.</summary>
    private static readonly TimeSpan _longDeadlineMin = TimeSpan.FromSeconds(10);

    /// <summary>Decides by a timer's state and its due time.</summary>
    private readonly Func<object?, TimeSpan, bool> _extends;

    private PatientTime(Func<object?, TimeSpan, bool> extends) => _extends = extends;

    /// <summary>For commands whose timers are all timeouts that must not expire. Some are as short as a second.</summary>
    public static PatientTime Instance { get; } = new(static (_, dueTime) => dueTime > TimeSpan.Zero);

    /// <summary>For an agent, whose loops need their pauses. It extends only long deadlines, such as that of a request to Vault.</summary>
    public static PatientTime ForLongDeadlines { get; } =
        new(static (state, dueTime) => state is CancellationTokenSource && dueTime >= _longDeadlineMin);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new PatientTimer(this, state, base.CreateTimer(callback, state, Extend(state, dueTime), period));

    private TimeSpan Extend(object? state, TimeSpan dueTime) =>
        dueTime < Eventually.Timeout && _extends(state, dueTime) ? Eventually.Timeout : dueTime;

    private sealed class PatientTimer(PatientTime time, object? state, ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(time.Extend(state, dueTime), period);

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}
