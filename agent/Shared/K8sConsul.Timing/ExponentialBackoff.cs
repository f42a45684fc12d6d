namespace K8sConsul.Timing;

/// <summary>Pauses between attempts, each twice as long as the one before, up to <paramref name="Longest"/>. Callers add jitter.</summary>
public readonly record struct ExponentialBackoff(TimeSpan First, TimeSpan Longest)
{
    /// <summary>Far beyond any longest pause, and far from an overflow.</summary>
    private const int DoublingsMax = 10;

    /// <param name="before">The number of earlier pauses.</param>
    public TimeSpan Pause(int before)
    {
        TimeSpan pause = First * Math.Pow(2, Math.Min(before, DoublingsMax));
        return pause < Longest ? pause : Longest;
    }
}
