using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace K8sConsul.Timing;

/// <summary>
/// A thread-safe dictionary that forgets the keys that are no longer used, for values that can be made again. Use it where nothing tells
/// that a name or an address has gone. A lookup takes no lock and reads no clock.
/// </summary>
/// <remarks>It has no timer: writes remove the unused keys, at most once in a period. So it holds the keys of about two periods.</remarks>
/// <param name="period">A key is kept for at least this long after its last use.</param>
public sealed class RecentMap<TKey, TValue>(TimeSpan period, TimeProvider time, IEqualityComparer<TKey>? comparer = null)
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, Slot> _slots = new(comparer);
    private readonly Lock _writing = new();
    private long _sweptAt = time.GetTimestamp();
    private volatile int _count;

    /// <summary>Called under the lock of the writes, for each key that is removed because it was not used.</summary>
    /// <remarks>A concurrent lookup may just have got the value, so it must stay usable.</remarks>
    public Action<TKey, TValue>? Forgotten { get; init; }

    public int Count => _count;

    public IEnumerable<TKey> Keys => _slots.Keys;

    public IEnumerable<TValue> Values => _slots.Values.Select(static slot => slot.Value);

    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        _ = _slots.TryGetValue(key, out Slot? slot);
        return TryUse(slot, out value);
    }

    /// <summary>Looks up by another form of the key, for which the comparer is an alternate one.</summary>
    public AlternateLookup<TAlternate> GetAlternateLookup<TAlternate>()
        where TAlternate : notnull, allows ref struct => new(this);

    /// <param name="create">Runs under the lock of the writes.</param>
    public TValue GetOrAdd(TKey key, Func<TKey, TValue> create)
    {
        if (TryGetValue(key, out TValue? value))
        {
            return value;
        }

        lock (_writing)
        {
            if (!TryGetValue(key, out value))
            {
                value = create(key);
                Set(key, value);
            }

            return value;
        }
    }

    public void Set(TKey key, TValue value)
    {
        lock (_writing)
        {
            _count += _slots.ContainsKey(key) ? 0 : 1;
            _slots[key] = new Slot(value);
            if (time.GetElapsedTime(_sweptAt) >= period)
            {
                ForgetUnused();
            }
        }
    }

    public bool TryRemove(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        lock (_writing)
        {
            _count -= _slots.TryRemove(key, out Slot? slot) ? 1 : 0;
            return TryUse(slot, out value);
        }
    }

    public void Clear()
    {
        lock (_writing)
        {
            _slots.Clear();
            _count = 0;
        }
    }

    private static bool TryUse(Slot? slot, [MaybeNullWhen(false)] out TValue value)
    {
        if (slot is null)
        {
            value = default;
            return false;
        }

        // Writing each time would move the cache line between the cores that read it.
        if (!slot.IsUsed)
        {
            slot.IsUsed = true;
        }

        value = slot.Value;
        return true;
    }

    private void ForgetUnused()
    {
        _sweptAt = time.GetTimestamp();
        foreach ((TKey key, Slot slot) in _slots)
        {
            if (slot.IsUsed)
            {
                slot.IsUsed = false;
            }
            else if (_slots.TryRemove(key, out _))
            {
                _count--;
                Forgotten?.Invoke(key, slot.Value);
            }
        }
    }

    public sealed class AlternateLookup<TAlternate>
        where TAlternate : notnull, allows ref struct
    {
        private readonly ConcurrentDictionary<TKey, Slot>.AlternateLookup<TAlternate> _lookup;

        internal AlternateLookup(RecentMap<TKey, TValue> map) => _lookup = map._slots.GetAlternateLookup<TAlternate>();

        public bool TryGetValue(TAlternate key, [MaybeNullWhen(false)] out TValue value)
        {
            _ = _lookup.TryGetValue(key, out Slot? slot);
            return TryUse(slot, out value);
        }
    }

    private sealed class Slot(TValue value)
    {
        public TValue Value => value;

        /// <summary>Since the last sweep.</summary>
        public bool IsUsed { get; set; } = true;
    }
}
