namespace K8sConsul.Timing;

/// <summary>Timers round down to milliseconds. A loop that waits for the rest of a period would spin during its last one.</summary>
public static class TimerDelay
{
    /// <summary>Rounds up to milliseconds, so that a timer is never early. A delay that is not positive stays as it is.</summary>
    public static TimeSpan RoundUp(TimeSpan delay)
    {
        long fraction = delay.Ticks % TimeSpan.TicksPerMillisecond;
        return fraction > 0 ? delay + TimeSpan.FromTicks(TimeSpan.TicksPerMillisecond - fraction) : delay;
    }
}
