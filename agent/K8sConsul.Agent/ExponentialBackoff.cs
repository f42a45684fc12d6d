namespace K8sConsul.Agent;

/// <summary>Pauses between tries, each twice as long as the one before, up to a longest.</summary>
/// <param name="First">Of them.</param>
/// <param name="Longest">Of all.</param>
internal readonly record struct ExponentialBackoff(TimeSpan First, TimeSpan Longest)
{
    /// <summary>Far beyond any longest pause, and far from an overflow.</summary>
    private const int DoublingsMax = 10;

    /// <param name="before">So many pauses were there already.</param>
    public TimeSpan Pause(int before)
    {
        TimeSpan pause = First * Math.Pow(2, Math.Min(before, DoublingsMax));
        return pause < Longest ? pause : Longest;
    }
}
