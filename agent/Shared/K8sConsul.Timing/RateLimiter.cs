namespace K8sConsul.Timing;

/// <summary>A thread-safe token bucket that starts full. Each call passes the limits, so a reloaded setting applies at once.</summary>
/// <remarks>The token bucket of <c>System.Threading.RateLimiting</c> has fixed limits and takes no <see cref="TimeProvider"/>.</remarks>
public sealed class RateLimiter(TimeProvider time)
{
    private readonly Lock _gate = new();

    // Negative while reservations are waiting.
    private double _tokens = double.PositiveInfinity;
    private long _refilledAt = time.GetTimestamp();

    /// <summary>Takes a token if there is one. A refused request costs nothing.</summary>
    /// <param name="rate">Tokens per second; infinity means no limit.</param>
    /// <param name="burst">The capacity of the bucket.</param>
    public bool TryTake(double rate, int burst)
    {
        if (double.IsPositiveInfinity(rate))
        {
            return true;
        }

        lock (_gate)
        {
            Refill(rate, burst);
            if (_tokens < 1)
            {
                return false;
            }

            _tokens--;
            return true;
        }
    }

    /// <summary>Takes a token, in advance if the bucket is empty.</summary>
    /// <param name="rate">Tokens per second, above zero; infinity means no limit, and fills the bucket.</param>
    /// <param name="burst">The capacity of the bucket.</param>
    /// <returns>How long the caller must wait before it uses the token.</returns>
    public TimeSpan Reserve(double rate, int burst)
    {
        lock (_gate)
        {
            if (double.IsPositiveInfinity(rate))
            {
                _tokens = burst;
                _refilledAt = time.GetTimestamp();
                return TimeSpan.Zero;
            }

            Refill(rate, burst);
            _tokens--;
            return _tokens >= 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(-_tokens / rate);
        }
    }

    private void Refill(double rate, int burst)
    {
        long now = time.GetTimestamp();
        _tokens = Math.Min(burst, _tokens + (time.GetElapsedTime(_refilledAt, now).TotalSeconds * rate));
        _refilledAt = now;
    }
}
