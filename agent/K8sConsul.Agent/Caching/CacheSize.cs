namespace K8sConsul.Agent.Caching;

/// <summary>Limits the total size of the cached results. Each token and each filter has its own copy of a large service.</summary>
internal static class CacheSize
{
    /// <param name="grown">The entry that has just got a larger result. It stays.</param>
    /// <returns>The least recently read entries, as many as must go for the others to fit.</returns>
    public static KeyValuePair<string, CacheEntry>[] Surplus(
        CacheEntry grown, IReadOnlyDictionary<string, CacheEntry> entries, long sizeBytesMax)
    {
        long excessBytes = entries.Values.Sum(static entry => (long)entry.SizeBytes) - sizeBytesMax;
        if (excessBytes <= 0)
        {
            return [];
        }

        // A caller that waits for a dropped entry would create it again at once.
        IEnumerable<KeyValuePair<string, CacheEntry>> droppable =
            entries.Where(other => other.Value != grown && other.Value is { HasReaders: false, SizeBytes: > 0 });
        List<KeyValuePair<string, CacheEntry>> surplus = [];
        foreach (KeyValuePair<string, CacheEntry> other in droppable.OrderBy(static other => other.Value.LastRead))
        {
            surplus.Add(other);
            excessBytes -= other.Value.SizeBytes;
            if (excessBytes <= 0)
            {
                break;
            }
        }

        return [.. surplus];
    }
}
