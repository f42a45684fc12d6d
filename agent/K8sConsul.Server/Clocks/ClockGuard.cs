using K8sConsul.Api;
using K8sConsul.Go;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Clocks;

/// <summary>
/// Confirms the time before the leader deletes or replaces something because of its age. A wrong clock can be corrected, but a deleted
/// token or key does not come back. Thread-safe.
/// </summary>
/// <param name="readOthers">
/// Reads the clocks of the other voters. It leaves out those that do not report one, and returns null if no quorum responds.
/// </param>
public sealed partial class ClockGuard(
    Func<CancellationToken, Task<IReadOnlyList<DateTimeOffset>?>> readOthers, TimeProvider time, ILogger<ClockGuard> logger)
{
    private static readonly TimeSpan _warningInterval = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly long _started = time.GetTimestamp();
    private readonly SteadyClock _steady = new(time.GetUtcNow());
    private readonly RecentClocks _recent = new(readOthers, time);
    private TimeSpan _nextWarning;

    /// <summary>Whether something is due both by this server's clock and by the confirmed time.</summary>
    /// <param name="isDue">Once true, it must stay true for all later times.</param>
    public async ValueTask<bool> IsDueAsync(Func<DateTimeOffset, bool> isDue, CancellationToken cancellationToken) =>
        isDue(time.GetUtcNow()) && isDue(await ConfirmedTimeAsync(cancellationToken).ConfigureAwait(false));

    /// <summary>
    /// The latest time that this server's clock and most of the responding voters' clocks have reached. Each call asks the other voters,
    /// so check first that something is due by the local clock.
    /// </summary>
    /// <returns><see cref="DateTimeOffset.MinValue"/> if no quorum responds, so that nothing appears to have expired.</returns>
    public async ValueTask<DateTimeOffset> ConfirmedTimeAsync(CancellationToken cancellationToken)
    {
        if (await readOthers(cancellationToken).ConfigureAwait(false) is not { } others)
        {
            return DateTimeOffset.MinValue;
        }

        lock (_gate)
        {
            DateTimeOffset wall = time.GetUtcNow();
            TimeSpan elapsed = time.GetElapsedTime(_started);
            DateTimeOffset[] clocks = [.. others.Append(_steady.Read(wall, elapsed)).Order()];
            DateTimeOffset median = clocks[(clocks.Length - 1) / 2];
            if (wall - median > SteadyClock.Tolerance && elapsed >= _nextWarning)
            {
                _nextWarning = elapsed + _warningInterval;
                Warn(wall - median, isContradicted: others.Contains(median));
            }

            return median < wall ? median : wall;
        }
    }

    /// <summary>
    /// The time from which a TTL counts: the median of the voters' clocks, or the later of two in the middle. So one wrong clock, even
    /// the leader's, cannot shorten a TTL.
    /// </summary>
    /// <exception cref="ApiRefusedException">503: no quorum responds.</exception>
    public async ValueTask<DateTimeOffset> StartOfTtlAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<DateTimeOffset> others = await _recent.ReadAsync(cancellationToken).ConfigureAwait(false)
            ?? throw new ApiRefusedException(503, "The leader cannot set a TTL now, because too few servers have reported their time");
        DateTimeOffset[] clocks = [.. others.Append(time.GetUtcNow()).Order()];
        if (others.Count == 0)
        {
            // A sole clock may be behind. Once the steady clock has seen that, it takes the correction for a jump.
            lock (_gate)
            {
                _ = _steady.Read(time.GetUtcNow(), time.GetElapsedTime(_started));
            }
        }

        return clocks[clocks.Length / 2];
    }

    private void Warn(TimeSpan lead, bool isContradicted)
    {
        string ahead = GoDuration.Format(TimeSpan.FromSeconds(Math.Round(lead.TotalSeconds)));
        if (isContradicted)
        {
            LogAheadOfOthers(ahead);
        }
        else
        {
            LogJumped(ahead);
        }
    }

    [LoggerMessage(
        1291,
        LogLevel.Warning,
        "this server's clock is ahead of other servers, so keys, tokens and CA certificates are deleted by their time; "
            + "synchronize the clocks: ahead={Ahead}")]
    private partial void LogAheadOfOthers(string ahead);

    [LoggerMessage(
        1292,
        LogLevel.Warning,
        "this server's clock has jumped ahead, so keys, tokens and CA certificates are deleted by its former time for a day; "
            + "correct the clock, or restart the server if it is right: ahead={Ahead}")]
    private partial void LogJumped(string ahead);
}
