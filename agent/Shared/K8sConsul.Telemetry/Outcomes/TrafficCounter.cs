namespace K8sConsul.Outcomes;

/// <summary>Counts the calls of one <see cref="TrafficKey"/>. It is thread-safe, takes no lock and reads no clock.</summary>
public sealed class TrafficCounter
{
    internal const int Length = Outcomes + LatencyBuckets.Count;

    private const int Outcomes = (int)CallOutcome.Limited + 1;

    // One count for each outcome, and then the latency buckets.
    private readonly long[] _counts = new long[Length];

    internal TrafficCounter()
    {
    }

    /// <param name="duration">Null for a TCP connection.</param>
    public void Count(CallOutcome outcome, TimeSpan? duration)
    {
        Interlocked.Increment(ref _counts[(int)outcome]);
        if (duration is { } latency)
        {
            Interlocked.Increment(ref _counts[Outcomes + LatencyBuckets.IndexOf(latency)]);
        }
    }

    internal static TrafficRow RowOf(TrafficKey key, ReadOnlySpan<long> counts) => new(
        key,
        counts[(int)CallOutcome.Succeeded],
        counts[(int)CallOutcome.ApplicationError],
        counts[(int)CallOutcome.Denied] + counts[(int)CallOutcome.Limited],
        counts[(int)CallOutcome.Failed])
    {
        Limited = counts[(int)CallOutcome.Limited],
        Latency = counts[Outcomes..].TrimEnd(0L).ToArray(),
    };

    internal static long CallsIn(long[] counts) => counts.Take(Outcomes).Sum();

    /// <param name="before">Earlier totals to subtract, or null.</param>
    /// <returns>Null if there was no call.</returns>
    internal long[]? Since(long[]? before)
    {
        long[]? counts = null;
        for (int index = 0; index < Length; index++)
        {
            long count = Volatile.Read(ref _counts[index]) - (before?[index] ?? 0);
            if (count > 0)
            {
                counts ??= new long[Length];
                counts[index] = count;
            }
        }

        return counts;
    }
}
