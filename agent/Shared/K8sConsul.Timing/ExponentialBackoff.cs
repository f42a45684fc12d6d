namespace K8sConsul.Timing;

/// <summary>Pauses between attempts. Each is twice as long as the one before, up to <paramref name="Longest"/>.</summary>
/// <remarks>It has no state: the caller counts its failures, and sets the count to zero after a success.</remarks>
public readonly record struct ExponentialBackoff(TimeSpan First, TimeSpan Longest)
{
    /// <summary>Enough to grow from a millisecond to twelve days. It keeps the factor finite for any count.</summary>
    private const int DoublingsMax = 30;

    /// <param name="before">The number of earlier pauses.</param>
    public TimeSpan Pause(int before)
    {
        // In floating point, because the product may be too large for a TimeSpan.
        double ticks = First.Ticks * Math.Pow(2, Math.Min(before, DoublingsMax));
        return ticks < Longest.Ticks ? TimeSpan.FromTicks((long)ticks) : Longest;
    }

    /// <summary>Between half of <see cref="Pause"/> and all of it, so that clients that failed together do not retry together.</summary>
    /// <param name="before">The number of earlier pauses.</param>
    /// <param name="random">Null for no jitter.</param>
    public TimeSpan PauseWithJitter(int before, Random? random)
    {
        TimeSpan pause = Pause(before);
        return random is null ? pause : pause * (1 - (random.NextDouble() / 2));
    }
}
