using K8sConsul.Timing;

namespace K8sConsul.Agent.Caching;

/// <summary>How long an entry waits after failures in a row: the first two cost nothing, an election is over by then.</summary>
internal static class CacheBackoff
{
    private const int FreeFailures = 3;
    private static readonly ExponentialBackoff _pauses = new(First: TimeSpan.FromSeconds(1), Longest: TimeSpan.FromMinutes(1));

    /// <param name="failures">So many in a row.</param>
    /// <param name="jitter">Up to as much again, so that entries do not all ask at once.</param>
    public static TimeSpan After(int failures, Func<TimeSpan, TimeSpan> jitter)
    {
        if (failures < FreeFailures)
        {
            return TimeSpan.Zero;
        }

        TimeSpan wait = _pauses.Pause(failures - FreeFailures);
        return wait + jitter(wait);
    }
}
