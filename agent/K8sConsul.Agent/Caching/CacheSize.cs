namespace K8sConsul.Agent.Caching;

/// <summary>Limits the total size of the cached results. Each token has its own entry, but equal bodies are kept once.</summary>
internal static class CacheSize
{
    /// <summary>A smaller body costs less than its entry, and is not worth a search.</summary>
    private const int SharedBytesMin = 4096;

    /// <returns>The result of another entry with the same path and the same large body, if there is one.</returns>
    public static CachedAnswer? FindTwin(CacheEntry entry, CachedAnswer? answer, IEnumerable<CacheEntry> entries) =>
        answer is { SizeBytes: >= SharedBytesMin }
            ? entries
                .Where(other => other != entry && other.Question.Path == entry.Question.Path)
                .Select(static other => other.Answer)
                .FirstOrDefault(answer.HasSameBody)
            : null;

    /// <summary>The entries that have a result, and no caller that waits for the next one.</summary>
    public static IEnumerable<KeyValuePair<string, CacheEntry>> Unread(IReadOnlyDictionary<string, CacheEntry> entries) =>
        entries.Where(static one => one.Value is { SizeBytes: > 0, HasReaders: false });

    /// <param name="grown">The entry that has just got a larger result. It stays.</param>
    /// <returns>The least recently read entries, as many as must go for the others to fit.</returns>
    public static KeyValuePair<string, CacheEntry>[] Surplus(
        CacheEntry grown, IReadOnlyDictionary<string, CacheEntry> entries, long sizeBytesMax)
    {
        if (entries.Values.Sum(static entry => (long)entry.SizeBytes) <= sizeBytesMax)
        {
            return [];
        }

        KeyValuePair<string, CacheEntry>[][] bodies =
        [
            .. entries
                .Where(static other => other.Value.SizeBytes > 0)
                .GroupBy(static other => other.Value.Answer!.BodyIdentity)
                .Select(static holders => holders.ToArray()),
        ];
        long excessBytes = bodies.Sum(static holders => (long)holders[0].Value.SizeBytes) - sizeBytesMax;

        // A caller that waits for a dropped entry would create it again at once.
        IEnumerable<KeyValuePair<string, CacheEntry>[]> droppable = bodies
            .Where(holders => Array.TrueForAll(holders, other => other.Value != grown && !other.Value.HasReaders))
            .OrderBy(static holders => holders.Max(static other => other.Value.LastRead));
        List<KeyValuePair<string, CacheEntry>> surplus = [];
        foreach (KeyValuePair<string, CacheEntry>[] holders in droppable.TakeWhile(_ => excessBytes > 0))
        {
            surplus.AddRange(holders);
            excessBytes -= holders[0].Value.SizeBytes;
        }

        return [.. surplus];
    }
}
