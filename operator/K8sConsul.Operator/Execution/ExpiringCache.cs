using K8sConsul.Timing;

namespace K8sConsul.Operator.Execution;

/// <summary>Remembers recent work by key, so that a reconcile can skip it. Losing an entry only repeats the work.</summary>
internal sealed class ExpiringCache(TimeSpan lifetime, TimeProvider time)
{
    private const int EntriesMax = 10_000;

    private readonly RecentMap<string, (string Value, long At)> _entries = new(TimeSpan.FromHours(1), time, StringComparer.Ordinal);

    public bool Has(string key, string value = "") =>
        _entries.TryGetValue(key, out (string Value, long At) entry) && entry.Value == value && time.GetElapsedTime(entry.At) < lifetime;

    public void Set(string key, string value = "")
    {
        if (_entries.Count >= EntriesMax)
        {
            _entries.Clear();
        }

        _entries.Set(key, (value, time.GetTimestamp()));
    }

    public void Remove(string key) => _entries.TryRemove(key, out _);
}
