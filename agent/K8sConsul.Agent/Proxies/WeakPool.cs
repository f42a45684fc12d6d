namespace K8sConsul.Agent.Proxies;

/// <summary>Gives all callers the same object for a key, for as long as anything else refers to that object. Thread-safe.</summary>
internal sealed class WeakPool<TKey, TValue>
    where TKey : notnull
    where TValue : class
{
    private const int SweptCountMin = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<TKey, WeakReference<TValue>> _values = [];
    private int _sweepsAt = SweptCountMin;

    /// <param name="create">It runs under the lock, because one change makes all sidecars ask for the same key at once.</param>
    public TValue GetOrAdd(TKey key, Func<TValue> create)
    {
        lock (_gate)
        {
            if (_values.TryGetValue(key, out WeakReference<TValue>? known) && known.TryGetTarget(out TValue? value))
            {
                return value;
            }

            if (_values.Count >= _sweepsAt)
            {
                Sweep();
            }

            value = create();
            _values[key] = new WeakReference<TValue>(value);
            return value;
        }
    }

    private void Sweep()
    {
        foreach ((TKey key, WeakReference<TValue> value) in _values)
        {
            if (!value.TryGetTarget(out _))
            {
                _values.Remove(key);
            }
        }

        _sweepsAt = Math.Max(2 * _values.Count, SweptCountMin);
    }
}
