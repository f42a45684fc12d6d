namespace K8sConsul.Server.Tests.Support;

/// <summary>A wall clock that can be set without moving the monotonic clock or the timers.</summary>
internal sealed class ShiftedTime(TimeProvider real) : TimeProvider
{
    public TimeSpan Shift { get; set; }

    public override long TimestampFrequency => real.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => real.GetUtcNow() + Shift;

    public override long GetTimestamp() => real.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        real.CreateTimer(callback, state, dueTime, period);
}
