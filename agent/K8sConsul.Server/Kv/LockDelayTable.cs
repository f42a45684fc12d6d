using System.Collections.Concurrent;
using K8sConsul.State.Transactions;

namespace K8sConsul.Server.Kv;

/// <summary>
/// Keys that cannot be acquired yet, because the session that held them was invalidated and its owner may still believe that it holds the
/// lock. Every server keeps the table in memory, but only the leader checks it, before it proposes a lock.
/// </summary>
public sealed class LockDelayTable(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, long> _until = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private readonly PriorityQueue<string, long> _order = new();

    /// <summary>The number of keys in the table. Expired keys may be counted until the next key is added.</summary>
    public int Count => _until.Count;

    /// <summary>
    /// Adds a delay, and removes the expired ones. Followers never look keys up, so nothing else would remove them there.
    /// </summary>
    public void Add(LockDelay delay)
    {
        long now = time.GetTimestamp();
        long until = now + (long)(delay.Delay.TotalSeconds * time.TimestampFrequency);
        lock (_gate)
        {
            while (_order.TryPeek(out string? over, out long end) && end <= now)
            {
                _order.Dequeue();
                _until.TryRemove(new KeyValuePair<string, long>(over, end));
            }

            if (!_until.TryGetValue(delay.Key, out long present) || present < until)
            {
                _until[delay.Key] = until;
                _order.Enqueue(delay.Key, until);
            }
        }
    }

    public bool IsDelayed(string key)
    {
        if (_until.IsEmpty || !_until.TryGetValue(key, out long until))
        {
            return false;
        }

        if (time.GetTimestamp() < until)
        {
            return true;
        }

        _until.TryRemove(new KeyValuePair<string, long>(key, until));
        return false;
    }
}
