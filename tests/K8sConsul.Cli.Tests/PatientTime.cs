namespace K8sConsul.Cli.Tests;

/// <summary>
/// The system's time, for commands whose timers are all timeouts that must not expire. Some are as short as a second, which a busy machine
/// can exceed. Here no timer fires before <see cref="Eventually.Timeout"/>.
/// </summary>
internal sealed class PatientTime : TimeProvider
{
    public static PatientTime Instance { get; } = new();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new PatientTimer(base.CreateTimer(callback, state, Extend(dueTime), period));

    private static TimeSpan Extend(TimeSpan dueTime) =>
        dueTime > TimeSpan.Zero && dueTime < Eventually.Timeout ? Eventually.Timeout : dueTime;

    private sealed class PatientTimer(ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(Extend(dueTime), period);

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}
