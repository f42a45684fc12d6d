using K8sConsul.Agent.Cluster;
using K8sConsul.Api;

namespace K8sConsul.Agent.Caching;

/// <summary>
/// Checks that the agent's server responds and knows a leader. A blocking query cannot tell: it is as silent at a server that has vanished
/// as at one whose data does not change. One check covers all entries of the cache. Thread-safe.
/// </summary>
internal sealed class LeaderContact(IClusterApi cluster, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Two intervals, so that a slow response does not count as a loss of contact.</summary>
    private static readonly TimeSpan SilenceMax = 2 * Interval;

    private long _confirmedAt;
    private volatile bool _isChecking;

    /// <summary>The time since the last successful check; zero while the checks succeed.</summary>
    public TimeSpan Silence =>
        _isChecking && time.GetElapsedTime(Volatile.Read(ref _confirmedAt)) is var silence && silence > SilenceMax ? silence : default;

    /// <summary>Runs until it is cancelled, and then completes normally.</summary>
    /// <param name="findSource">Returns null while the cache is empty, which needs no checks.</param>
    public async Task RunAsync(Func<ApiSource?> findSource, CancellationToken cancellationToken)
    {
        // A restart after a failure is no contact with a server.
        if (!_isChecking)
        {
            Confirm();
            _isChecking = true;
        }

        try
        {
            while (true)
            {
                await Task.Delay(Interval, time, cancellationToken).ConfigureAwait(false);
                if (findSource() is not { } source || await cluster.KnowsLeaderAsync(source, cancellationToken).ConfigureAwait(false))
                {
                    Confirm();
                }
            }
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // The agent is stopping, which also ends a call.
        }
    }

    private void Confirm() => Volatile.Write(ref _confirmedAt, time.GetTimestamp());
}
