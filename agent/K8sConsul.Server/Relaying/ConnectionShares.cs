namespace K8sConsul.Server.Relaying;

/// <summary>
/// Divides the connections that one address of the source accepts from this server, so that blocking queries cannot take those of session
/// renewals. A tenth stays free for probes and for other programs on this machine. Thread-safe.
/// </summary>
internal sealed class ConnectionShares(TimeProvider time)
{
    private const int WatchPercent = 70;
    private const int RequestPercent = 20;

    private readonly long _started = time.GetTimestamp();
    private readonly Lock _lock = new();

    /// <summary>The ends of the blocking queries that we have given up. The source counts their connections until they return.</summary>
    private readonly PriorityQueue<bool, TimeSpan> _abandoned = new();

    /// <summary>Never disposed: nothing uses its wait handle.</summary>
    private volatile SemaphoreSlim? _requests;

    /// <summary>Zero if there is no limit, or if it is not known.</summary>
    private int _limit;
    private int _watches;

    /// <summary>The turns of the requests that do not block; null if they need none.</summary>
    public SemaphoreSlim? Requests => _requests;

    private TimeSpan Now => time.GetElapsedTime(_started);

    /// <param name="limit">The source's <c>limits.http_max_conns_per_client</c>; zero for none.</param>
    public void SetLimit(int limit)
    {
        lock (_lock)
        {
            if (limit != _limit)
            {
                _limit = limit;
                _requests = limit > 0 ? new SemaphoreSlim(Math.Max(1, Share(RequestPercent))) : null;
            }
        }
    }

    /// <returns>False if the share of blocking queries is in use. Otherwise <see cref="EndWatch"/> must follow.</returns>
    public bool TryBeginWatch()
    {
        lock (_lock)
        {
            while (_abandoned.TryPeek(out _, out TimeSpan end) && end <= Now)
            {
                _abandoned.Dequeue();
            }

            if (_limit > 0 && _watches + _abandoned.Count >= Share(WatchPercent))
            {
                return false;
            }

            _watches++;
            return true;
        }
    }

    /// <param name="remaining">How long the source may still hold the query; zero if it has responded.</param>
    public void EndWatch(TimeSpan remaining)
    {
        lock (_lock)
        {
            _watches--;
            if (_limit > 0 && remaining > TimeSpan.Zero)
            {
                _abandoned.Enqueue(true, Now + remaining);
            }
        }
    }

    private int Share(int percent) => (int)((long)_limit * percent / 100);
}
