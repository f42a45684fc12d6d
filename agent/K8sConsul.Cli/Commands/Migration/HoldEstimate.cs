namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Predicts how long a switch holds the writes, from the times of its rehearsal.</summary>
/// <remarks>The factors are measured against Consul 1.8.7. docs/reference/relay.md has the figures.</remarks>
internal static class HoldEstimate
{
    /// <param name="saving">The time of one snapshot of the source.</param>
    /// <param name="converting">The time of its conversion and its checks.</param>
    /// <returns>Rounded up to a tenth of a second.</returns>
    public static TimeSpan Of(TimeSpan saving, TimeSpan converting, bool isBack)
    {
        // A switch takes two of their snapshots, and the restore runs beside the second. The way back waits for their restore and for their
        // snapshot, each of which takes several times as long as ours, and for their leader to start its duties again.
        double seconds = isBack
            ? 1.0 + (7.3 * saving.TotalSeconds) + (2.0 * converting.TotalSeconds)
            : 0.2 + (2.2 * saving.TotalSeconds) + (1.5 * converting.TotalSeconds);
        return TimeSpan.FromMilliseconds(100 * (long)Math.Ceiling(seconds * 10));
    }
}
