namespace K8sConsul.Server.Rpc;

/// <summary>A token bucket for calls to servers: a call that finds none is refused. For many threads.</summary>
public sealed class RpcRateLimiter(TimeProvider time)
{
    private readonly Lock _gate = new();
    private double _tokens = double.PositiveInfinity;
    private long _filled = time.GetTimestamp();

    /// <summary>Whether one more call may go out. The limits may be others every time.</summary>
    /// <param name="rate">Per second; infinity is no limit.</param>
    /// <param name="burst">So many at once.</param>
    public bool TryTake(double rate, int burst)
    {
        if (double.IsPositiveInfinity(rate))
        {
            return true;
        }

        lock (_gate)
        {
            long now = time.GetTimestamp();
            _tokens = Math.Min(burst, _tokens + (time.GetElapsedTime(_filled, now).TotalSeconds * rate));
            _filled = now;
            if (_tokens < 1)
            {
                return false;
            }

            _tokens--;
            return true;
        }
    }
}
