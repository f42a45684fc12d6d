namespace K8sConsul.Api.Memory;

/// <summary>
/// The share for the heads of requests: their URLs, headers and compiled filters. Each request takes from it through a
/// <see cref="RequestMemory"/>. Any thread may call it.
/// </summary>
/// <remarks>
/// A caller can keep its part for minutes, with a blocking query or with a request that it never completes. So the larger a head is, the
/// more of the share it must leave free for smaller ones. This also holds for a request that is alone.
/// </remarks>
public sealed class HeadMemory
{
    /// <summary>This much of each head is not counted, so ordinary requests are never refused. A connection takes about as much.</summary>
    public const int FreeBytes = 16 * 1024;

    /// <summary>A head above this size is large. That is a URL of about 20 kB.</summary>
    public const int LargeBytes = 256 * 1024;

    /// <summary>A head up to this size may use the last part of the share. That is a check's note of 4 kB, or 15 kB of cookies.</summary>
    private const int ModerateBytes = 64 * 1024;

    internal HeadMemory(Func<long> capacity, TimeProvider time) =>
        Pool = new RequestPool("requests with long URLs, headers or filters", capacity, time);

    public RequestPool Pool { get; }

    /// <summary>The <see cref="MemoryClaim.Limit"/> of a head. Null if it may fill the whole share.</summary>
    internal static Func<long, long>? LimitFor(long headBytes, bool isBlocking) => (headBytes, isBlocking) switch
    {
        ( > LargeBytes, true) => static capacity => capacity / 2,
        ( > LargeBytes, false) => static capacity => capacity / 8 * 5,
        (_, true) => static capacity => capacity / 4 * 3,
        ( > ModerateBytes, false) => static capacity => capacity / 8 * 7,
        _ => null,
    };
}
