namespace K8sConsul.Outcomes;

/// <summary>The histogram of latencies in reports. Its bounds are those of the proxy's Prometheus histogram, and cannot change.</summary>
public static class LatencyBuckets
{
    /// <summary>One for each bound, and one for all that is slower.</summary>
    public const int Count = 15;

    private static ReadOnlySpan<int> BoundsMicroseconds =>
        [1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 5_000_000, 10_000_000, 60_000_000];

    public static int IndexOf(TimeSpan latency)
    {
        long microseconds = latency.Ticks / TimeSpan.TicksPerMicrosecond;
        int index = 0;
        while (index < BoundsMicroseconds.Length && microseconds > BoundsMicroseconds[index])
        {
            index++;
        }

        return index;
    }

    /// <summary>Interpolates within a bucket, as Prometheus's <c>histogram_quantile</c> does.</summary>
    /// <param name="rank">Above 0, and at most 1.</param>
    /// <returns>Milliseconds; null if nothing was counted.</returns>
    public static double? Quantile(ReadOnlySpan<long> counts, double rank)
    {
        long total = 0;
        foreach (long count in counts)
        {
            total += count;
        }

        if (total == 0)
        {
            return null;
        }

        double left = rank * total;
        for (int index = 0; index < Math.Min(counts.Length, BoundsMicroseconds.Length); index++)
        {
            if (left <= counts[index])
            {
                int lower = index == 0 ? 0 : BoundsMicroseconds[index - 1];
                return (lower + ((BoundsMicroseconds[index] - lower) * left / counts[index])) / 1000;
            }

            left -= counts[index];
        }

        return BoundsMicroseconds[^1] / 1000.0;
    }
}
