using K8sConsul.Server.Clocks;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.KvHistory;

/// <summary>The leader's one duty for history and expiry. Whenever something is due, it proposes a sweep with the confirmed time.</summary>
internal sealed class KvSweeper(StateStore store, ICommandLog log, ClockGuard clock, TimeProvider time)
{
    /// <summary>Bounds for how long one command holds up the others.</summary>
    public const int StepsMax = 1000;

    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Nobody could renew a key without a leader, or while the key was only in a snapshot. Its owner gets this long.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="KvSweepCommand.HistoryBytesMax"/>
    public Func<long> HistoryBytesMax { get; init; } = static () => long.MaxValue;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        int restores = store.Current.Restores;
        if (store.Current.HasKvDeadlines)
        {
            await Task.Delay(Grace, time, cancellationToken).ConfigureAwait(false);
        }

        while (true)
        {
            await WaitForUseAsync(cancellationToken).ConfigureAwait(false);

            // The interval runs during the sweep, which waits for a second if a voter is silent.
            Task interval = Task.Delay(Interval, time, cancellationToken);
            await SweepAsync(restores, cancellationToken).ConfigureAwait(false);
            await interval.ConfigureAwait(false);
        }
    }

    /// <summary>Waits, without a timer, for as long as there is neither a rule nor a deadline.</summary>
    private async Task WaitForUseAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            using var watches = new WatchSet();
            if (store.Current.NeedsKvSweeps(watches))
            {
                return;
            }

            await watches.Signalled.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <param name="restores">The duty is restarted only shortly after a restore, and restored keys must get their grace first.</param>
    private async Task SweepAsync(int restores, CancellationToken cancellationToken)
    {
        if (!IsDue(time.GetUtcNow()))
        {
            return;
        }

        DateTimeOffset now = await clock.ConfirmedTimeAsync(cancellationToken).ConfigureAwait(false);
        bool isDone = now == DateTimeOffset.MinValue;
        while (!isDone && store.Current.Restores == restores && IsDue(now))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var sweep = new KvSweepCommand(now, StepsMax) { HistoryBytesMax = HistoryBytesMax() };
            isDone = (await log.ApplyAsync(sweep).ConfigureAwait(false)).Result.Succeeded;
        }
    }

    private bool IsDue(DateTimeOffset now) => store.Current.IsKvSweepDue(now) || store.Current.KvHistoryBytes() > HistoryBytesMax();
}
