namespace K8sConsul.Agent.Caching;

/// <summary>A token bucket for the fetches of one entry.</summary>
internal sealed class FetchRateLimiter(TimeProvider time)
{
    private double _tokens = double.PositiveInfinity;
    private long _filled = time.GetTimestamp();

    /// <summary>Counts one fetch. The limits may be others every time: a lower burst holds at once.</summary>
    /// <param name="rate">Per second; infinity is no limit.</param>
    /// <param name="burst">So many at once.</param>
    /// <returns>How long it has to wait.</returns>
    public TimeSpan Take(double rate, int burst)
    {
        long now = time.GetTimestamp();
        double elapsed = time.GetElapsedTime(_filled, now).TotalSeconds;
        _filled = now;
        if (double.IsPositiveInfinity(rate))
        {
            _tokens = burst;
            return TimeSpan.Zero;
        }

        _tokens = Math.Min(burst, _tokens + (elapsed * rate)) - 1;
        return _tokens >= 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(-_tokens / rate);
    }
}
