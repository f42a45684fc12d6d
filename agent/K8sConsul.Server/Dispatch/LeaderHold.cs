using K8sConsul.Server.Consensus;
using K8sConsul.Timing;

namespace K8sConsul.Server.Dispatch;

/// <summary>Makes one request wait for a leader, with jittered exponential backoff, until <c>rpc_hold_timeout</c> has passed.</summary>
internal sealed class LeaderHold(TimeSpan timeout, TimeProvider time, Func<double> random)
{
    /// <summary>Consul waits a sixteenth of <c>rpc_hold_timeout</c> before its first retry, then doubles.</summary>
    private const int Fraction = 16;

    /// <summary>A timer that is due sooner fires at once, and the caller would spin until the hold is over.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    private readonly long _started = time.GetTimestamp();
    private int _timeouts;

    /// <summary>Returns when it is worth trying again.</summary>
    /// <param name="changed">
    /// Completes when the Raft view changes. Get this task before the attempt that may fail, so that no change is missed.
    /// </param>
    public async ValueTask WaitAsync(Task changed, CancellationToken cancellationToken)
    {
        TimeSpan left = timeout - time.GetElapsedTime(_started);
        if (left <= TimeSpan.Zero)
        {
            throw ConsensusException.Of(ConsensusFailure.NoLeader);
        }

        TimeSpan pause = new ExponentialBackoff(timeout / Fraction, timeout).Pause(_timeouts) * (0.5 + random());
        TimeSpan wait = TimeSpan.FromTicks(Math.Clamp(pause.Ticks, Shortest.Ticks, Math.Max(left.Ticks, Shortest.Ticks)));
        try
        {
            await changed.WaitAsync(wait, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The caller retries after a timeout too, for the last time when the hold is over. Only a wait that timed out makes the next
            // one longer, and no wait needs to be longer than the hold.
            _timeouts++;
        }
    }
}
