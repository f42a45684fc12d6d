using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>Sums of traffic rows by a key, with a limit on the number of keys.</summary>
internal sealed class TrafficTable<TKey>(int keysMax)
    where TKey : notnull
{
    private readonly Dictionary<TKey, TrafficSum> _sums = [];

    public void Add(TKey key, TrafficRow row)
    {
        if (!_sums.TryGetValue(key, out TrafficSum? sum))
        {
            if (_sums.Count == keysMax)
            {
                return;
            }

            sum = new TrafficSum();
            _sums.Add(key, sum);
        }

        sum.Add(row);
    }

    /// <summary>The sums that have calls.</summary>
    /// <param name="fallback">Supplies the keys that this table lacks.</param>
    public IEnumerable<(TKey Key, TrafficStats Stats)> Sums(TrafficTable<TKey>? fallback = null) => _sums
        .Concat(fallback?._sums ?? [])
        .Where(static pair => !pair.Value.IsEmpty)
        .DistinctBy(static pair => pair.Key)
        .Select(static pair => (pair.Key, pair.Value.Stats()));
}
