using K8sConsul.Api;

namespace K8sConsul.Agent.Caching;

/// <summary>Bounds of the agent's cache.</summary>
internal sealed record CacheOptions
{
    /// <summary>Fetches per second and entry; infinity is no limit.</summary>
    public required double FetchRate { get; init; }

    public required int FetchBurst { get; init; }

    /// <summary>Of callers that wait.</summary>
    public required ReadLimits Limits { get; init; }

    /// <summary>An entry that nobody has read for so long is given up.</summary>
    public TimeSpan IdleTime { get; init; } = TimeSpan.FromHours(72);

    /// <summary>Of different questions; a further one takes the place of the one that was not asked for the longest.</summary>
    public int EntriesMax { get; init; } = 4096;

    /// <summary>Of all results together. The newest result, and those that callers wait on, are kept even beyond it.</summary>
    public long SizeBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>The memory of all entries' long URLs. Beyond it, a further request with a long URL is forwarded and not cached.</summary>
    public long LongQuestionBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>Of entries with an empty result, and separately of unread ones. See <see cref="SpareEntries"/>.</summary>
    public int SpareEntriesMax { get; init; } = 256;

    /// <summary>An entry counts as unread when nobody has read it for so long.</summary>
    public TimeSpan UnreadTime { get; init; } = TimeSpan.FromMinutes(10);
}
