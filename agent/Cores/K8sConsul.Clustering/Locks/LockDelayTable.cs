using K8sConsul.State.Transactions;

namespace K8sConsul.Clustering.Locks;

/// <summary>
/// Keys that cannot be acquired yet, because the session that held them was invalidated and its owner may still believe that it holds the
/// lock. Every server keeps the table in memory, but only the leader checks it, before it proposes a lock. Not thread-safe.
/// </summary>
public sealed class LockDelayTable
{
    private readonly Dictionary<string, TimeSpan> _until = new(StringComparer.Ordinal);
    private readonly PriorityQueue<string, TimeSpan> _order = new();

    /// <summary>The number of keys in the table. Expired keys may be counted until the next key is added.</summary>
    public int Count => _until.Count;

    /// <summary>Adds a delay, and removes the expired ones. Call it before readers see that the session has ended.</summary>
    public void Add(LockDelay delay, TimeSpan now)
    {
        while (_order.TryPeek(out string? over, out TimeSpan end) && end <= now)
        {
            _order.Dequeue();
            if (!IsDelayed(over, now))
            {
                _until.Remove(over);
            }
        }

        TimeSpan until = now + delay.Delay;
        if (!_until.TryGetValue(delay.Key, out TimeSpan present) || present < until)
        {
            _until[delay.Key] = until;
            _order.Enqueue(delay.Key, until);
        }
    }

    public bool IsDelayed(string key, TimeSpan now) => _until.TryGetValue(key, out TimeSpan until) && now < until;

    /// <returns>By key, what remains of each delay that has not expired.</returns>
    public Dictionary<string, TimeSpan> RemainingAt(TimeSpan now)
    {
        var remaining = new Dictionary<string, TimeSpan>(StringComparer.Ordinal);
        foreach ((string key, TimeSpan until) in _until)
        {
            if (now < until)
            {
                remaining[key] = until - now;
            }
        }

        return remaining;
    }
}
