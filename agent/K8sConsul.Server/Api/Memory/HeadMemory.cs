namespace K8sConsul.Api.Memory;

/// <summary>
/// The share for the heads of requests: their URLs, headers and compiled filters. Each request takes from it through a
/// <see cref="RequestMemory"/>. Any thread may call it.
/// </summary>
/// <remarks>
/// A blocking query keeps its part for minutes. So blocking queries may fill only three quarters of the share, which leaves room for all
/// other requests, and those with a large head only half, which leaves room for watchers with a long filter.
/// </remarks>
public sealed class HeadMemory
{
    /// <summary>This much of each head is not counted, so ordinary requests are never refused. A connection takes about as much.</summary>
    public const int FreeBytes = 16 * 1024;

    /// <summary>A head above this size is large. That is a URL of about 20 kB.</summary>
    public const int LargeBytes = 256 * 1024;

    private readonly Lock _lock = new();
    private long _blockingBytes;

    internal HeadMemory(Func<long> capacity, TimeProvider time) =>
        Pool = new RequestPool("requests with long URLs, headers or filters", capacity, time);

    public RequestPool Pool { get; }

    /// <summary>Counts memory that a blocking query has taken from <see cref="Pool"/>.</summary>
    /// <param name="countedBytes">What was counted for the same query before.</param>
    /// <exception cref="ApiRefusedException">429: other blocking queries fill the part of the share that this one may use.</exception>
    internal void AddBlocking(long bytes, long countedBytes)
    {
        long capacity = Pool.CapacityBytes;
        long limit = countedBytes + bytes > LargeBytes ? capacity / 2 : capacity / 4 * 3;
        lock (_lock)
        {
            // A query that is alone may take the whole share, because trying again would never help it.
            if (_blockingBytes == countedBytes || _blockingBytes + bytes <= limit)
            {
                _blockingBytes += bytes;
                return;
            }
        }

        Pool.OnRefused?.Invoke();
        throw new ApiRefusedException(
            429,
            $"Not enough memory: other blocking queries with long URLs, headers or filters use the {MemoryText.Mebibytes(limit)} that "
            + "this agent has for them; try again");
    }

    internal void RemoveBlocking(long bytes)
    {
        lock (_lock)
        {
            _blockingBytes -= bytes;
        }
    }
}
