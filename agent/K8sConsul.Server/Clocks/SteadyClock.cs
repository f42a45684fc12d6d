namespace K8sConsul.Server.Clocks;

/// <summary>The wall clock without its recent forward jumps, which show against the monotonic clock. Not thread-safe.</summary>
/// <param name="started">The wall clock at monotonic time zero.</param>
internal sealed class SteadyClock(DateTimeOffset started)
{
    /// <summary>Smaller differences between two clocks are not treated as faults.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(10);

    /// <summary>A jump that lasts this long is taken as a correction, such as the one after a machine was suspended.</summary>
    public static readonly TimeSpan Probation = TimeSpan.FromDays(1);

    /// <summary>After a longer pause between two readings, the clock may have been right in between.</summary>
    private static readonly TimeSpan _pauseMax = TimeSpan.FromHours(1);

    /// <summary>The accepted wall-clock time of monotonic time zero.</summary>
    private DateTimeOffset _origin = started;
    private Jump? _jump;

    /// <param name="elapsed">Monotonic time at which <paramref name="wall"/> was read.</param>
    /// <returns>A time that is not later than <paramref name="wall"/>.</returns>
    public DateTimeOffset Read(DateTimeOffset wall, TimeSpan elapsed)
    {
        DateTimeOffset origin = wall - elapsed;
        if (origin - _origin > Tolerance)
        {
            TimeSpan since = _jump is { } seen && seen.Continues(origin, elapsed) ? seen.Since : elapsed;
            if (elapsed - since < Probation)
            {
                _jump = new Jump(origin, since, elapsed);
                return _origin + elapsed;
            }
        }

        _origin = origin;
        _jump = null;
        return wall;
    }

    private sealed record Jump(DateTimeOffset Origin, TimeSpan Since, TimeSpan LastSeen)
    {
        public bool Continues(DateTimeOffset origin, TimeSpan elapsed) =>
            (origin - Origin).Duration() <= Tolerance && elapsed - LastSeen <= _pauseMax;
    }
}
