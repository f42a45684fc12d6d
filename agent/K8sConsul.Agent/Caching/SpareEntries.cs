namespace K8sConsul.Agent.Caching;

/// <summary>
/// Limits the entries that are probably not worth the blocking query that each holds at a server. Names that exist only for a short time
/// leave such entries behind: their result is empty, or nobody reads them again.
/// </summary>
internal static class SpareEntries
{
    private enum Use
    {
        /// <summary>It was read lately, or holds nothing at a server.</summary>
        Needed,
        Empty,
        Unread,
    }

    /// <summary>Call it when an entry has got a response. So nothing is dropped while no server responds.</summary>
    /// <returns>The least recently read of the entries that are spare for the same reason as this one, beyond their limit.</returns>
    public static KeyValuePair<string, CacheEntry>[] Surplus(
        CacheEntry fetched, IReadOnlyDictionary<string, CacheEntry> entries, CacheOptions options, TimeProvider time)
    {
        Use use = UseOf(fetched, options, time);
        if (use == Use.Needed || entries.Count <= options.SpareEntriesMax)
        {
            return [];
        }

        // A caller that waits for a dropped entry would create it again at once.
        return
        [
            .. entries.Where(other => !other.Value.HasReaders && UseOf(other.Value, options, time) == use)
                .OrderByDescending(static other => other.Value.LastRead)
                .Skip(options.SpareEntriesMax),
        ];
    }

    /// <summary>Call it when an entry that is not kept fresh has got its first response. Nothing else ends such entries.</summary>
    /// <returns>Those that nobody has read for <see cref="CacheOptions.IdleTime"/>. Until then, they cost the servers nothing.</returns>
    public static KeyValuePair<string, CacheEntry>[] SurplusOfUnrefreshed(
        IReadOnlyDictionary<string, CacheEntry> entries, CacheOptions options, TimeProvider time) =>
        [.. entries.Where(other => !other.Value.IsKeptFresh && time.GetElapsedTime(other.Value.LastRead) >= options.IdleTime)];

    private static Use UseOf(CacheEntry entry, CacheOptions options, TimeProvider time)
    {
        if (!entry.IsKeptFresh)
        {
            return Use.Needed;
        }

        if (entry.IsEmpty)
        {
            return Use.Empty;
        }

        return time.GetElapsedTime(entry.LastRead) >= options.UnreadTime ? Use.Unread : Use.Needed;
    }
}
