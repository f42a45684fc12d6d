namespace K8sConsul.Cli.Tests.Enrolling;

/// <summary>The timers of a patient test, with a wall clock that is behind.</summary>
internal sealed class EarlierTime(TimeSpan by) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() - by;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        PatientTime.ForLongDeadlines.CreateTimer(callback, state, dueTime, period);
}
