using System.Collections.Concurrent;

namespace K8sConsul.Metrics;

/// <summary>
/// Counters with one name whose labels come from requests. Their number is limited and idle ones are removed, so that requests with many
/// different label values cannot exhaust memory.
/// </summary>
public sealed class CounterFamily<TKey> : ICounterFamily
    where TKey : notnull
{
    /// <summary>At this limit, new label values are not counted until idle counters have been removed.</summary>
    public const int CountersMax = 4096;

    private readonly MetricsRegistry _registry;
    private readonly Func<TKey, string> _name;
    private readonly Func<TKey, MetricLabel[]> _labels;
    private readonly ConcurrentDictionary<TKey, Counter> _counters = new();
    private readonly Lock _gate = new();

    // The number of counters. The dictionary's Count would take all its locks.
    private int _count;

    internal CounterFamily(MetricsRegistry registry, Func<TKey, string> name, Func<TKey, MetricLabel[]> labels) =>
        (_registry, _name, _labels) = (registry, name, labels);

    public void Increment(TKey key)
    {
        if (_counters.TryGetValue(key, out Counter? counter))
        {
            counter.Increment();
            return;
        }

        Add(key)?.Increment();
    }

    /// <summary>
    /// Removes idle counters. A concurrent increment may be lost, but only on a counter that had been idle for a long time.
    /// </summary>
    void ICounterFamily.RemoveIdle(Predicate<Counter> isIdle)
    {
        lock (_gate)
        {
            foreach ((TKey key, Counter counter) in _counters)
            {
                if (isIdle(counter) && _counters.TryRemove(KeyValuePair.Create(key, counter)))
                {
                    _registry.Remove(counter);
                    _count--;
                }
            }
        }
    }

    private Counter? Add(TKey key)
    {
        lock (_gate)
        {
            if (_counters.TryGetValue(key, out Counter? counter) || _count >= CountersMax)
            {
                return counter;
            }

            counter = _registry.ExpiringCounter(_name(key), _labels(key));
            _counters[key] = counter;
            _count++;
            return counter;
        }
    }
}

internal interface ICounterFamily
{
    void RemoveIdle(Predicate<Counter> isIdle);
}
