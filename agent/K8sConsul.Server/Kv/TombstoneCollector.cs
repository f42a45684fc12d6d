using K8sConsul.Server.Consensus;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Kv;

/// <summary>
/// Removes the tombstones of deleted keys after a while. Tombstones are grouped into bins of 30 seconds, so that a burst of deletions costs
/// only one log entry.
/// </summary>
public sealed class TombstoneCollector(StateStore store, ICommandLog log, TimeProvider time, LeaderMetrics metrics)
{
    /// <summary>How long a tombstone is kept. For at least this long, a deletion cannot make the index of a prefix go backwards.</summary>
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(15);

    private static readonly TimeSpan Granularity = TimeSpan.FromSeconds(30);

    /// <summary>Checks for new tombstones every 30 seconds, and reaps those whose bin is 15 minutes old.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var bins = new Queue<(long Due, ulong Index)>();
        ulong seen = 0;
        while (true)
        {
            ulong highest = store.Current.TombstoneIndexMax();
            if (highest > seen)
            {
                seen = highest;
                bins.Enqueue((time.GetTimestamp() + (long)((Ttl + Granularity).TotalSeconds * time.TimestampFrequency), highest));
            }

            while (bins.TryPeek(out (long Due, ulong Index) bin) && bin.Due <= time.GetTimestamp())
            {
                bins.Dequeue();
                long started = time.GetTimestamp();
                await log.ApplyAsync(new TombstoneCommand(bin.Index)).ConfigureAwait(false);
                metrics.ReapTombstones.Since(started);
            }

            await Task.Delay(Granularity, time, cancellationToken).ConfigureAwait(false);
        }
    }
}
