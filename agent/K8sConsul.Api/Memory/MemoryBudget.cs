namespace K8sConsul.Api.Memory;

/// <summary>
/// The one memory budget of an agent. Request bodies are admitted against <see cref="Writes"/>, responses against <see cref="Reads"/>, and
/// proposals against <see cref="Data"/>. The three are separate, so that readers cannot take what writes need.
/// </summary>
public sealed class MemoryBudget
{
    /// <summary>
    /// A body or a response of at most this size is not counted, and so never waits and is never refused. The limits on connections bound
    /// their sum. Deletes, check results, sessions and logins are far smaller.
    /// </summary>
    public const int SmallBytesMax = 64 * 1024;

    /// <summary>A body is held as it arrived, decoded, as a log entry, and in the message to each follower.</summary>
    public const int BytesPerBodyByte = 4;

    public MemoryBudget(IHeap heap, TimeProvider time)
    {
        Shares = new MemoryShares(heap.LimitBytes);
        Data = new DataGauge(heap, Shares, BytesOfRequests, time);
        Reads = new RequestPool("large responses", RequestBytesMax, time);
        Writes = new RequestPool("large request bodies", RequestBytesMax, time);
    }

    public MemoryShares Shares { get; }

    public DataGauge Data { get; }

    public RequestPool Reads { get; }

    public RequestPool Writes { get; }

    /// <summary>A budget for the heap of this process.</summary>
    public static MemoryBudget OfProcess(TimeProvider time) => new(new RuntimeHeap(), time);

    private long RequestBytesMax() => Shares.RequestBytesMax(Data.Bytes);

    /// <summary>
    /// Leases are upper bounds, and subtracting too much hides data. Those of reads count in full all the same, so that readers never
    /// cause a write to be refused. Those of writes count half, because a part of a write remains as data.
    /// </summary>
    private long BytesOfRequests() => Reads.UsedBytes + (Writes.UsedBytes / 2);
}
