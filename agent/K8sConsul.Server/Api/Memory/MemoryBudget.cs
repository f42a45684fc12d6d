namespace K8sConsul.Api.Memory;

/// <summary>
/// The one memory budget of an agent. URLs, headers and filters are admitted against <see cref="Heads"/>, request bodies against
/// <see cref="Writes"/>, responses against <see cref="Reads"/>, and proposals against <see cref="Data"/>. These and
/// <see cref="Subscriptions"/> are separate, so that readers cannot take what writes need.
/// </summary>
public sealed class MemoryBudget
{
    /// <summary>
    /// A body or a response of at most this size is not counted, and so never waits and is never refused. The limits on connections bound
    /// their sum. Deletes, check results, sessions and logins are usually far smaller; see <see cref="TryAdmitEssentialWrite"/>.
    /// </summary>
    public const int SmallBytesMax = 64 * 1024;

    /// <summary>A body is held as it arrived, decoded, as a log entry, and in the message to each follower.</summary>
    public const int BytesPerBodyByte = 4;

    /// <summary>Path prefixes of the writes that keep a cluster working. Agents send check results as registrations.</summary>
    private static readonly string[] _essentialPaths =
        ["/v1/agent/check/update/", "/v1/catalog/register", "/v1/catalog/deregister", "/v1/session/", "/v1/acl/login"];

    private readonly IHeap _heap;
    private readonly TimeProvider _time;
    private readonly RequestPool _essentialWrites;

    public MemoryBudget(IHeap heap, TimeProvider time)
    {
        _heap = heap;
        _time = time;
        Pressure = new MemoryPressure(heap, time);
        Data = new DataGauge(heap, Pressure, BytesOfRequests, time);
        Subscriptions = new SubscriptionMemory(heap, Data);
        Reads = new RequestPool("large responses", RequestBytesMax, time) { Pressure = Pressure };
        Borrowed = new BorrowedBodies(Reads);
        Heads = new HeadMemory(() => Shares.HeadBytesMax(Data.Bytes), time);
        Writes = new RequestPool("large request bodies", RequestBytesMax, time) { Pressure = Pressure };
        Decoding = new RequestPool("request bodies with many values", () => Shares.DecodingBytesMax, time);
        ProxyWatches = new RequestPool("watches of proxies", () => Shares.ProxyWatchBytesMax, time);
        OtherWatches = new RequestPool("watches without the token of a service", () => Shares.OtherWatchBytesMax, time);
        _essentialWrites = new RequestPool("essential writes", () => Shares.EssentialWriteBytesMax, time);
    }

    /// <summary>The shares of the present limit. The limit can change, so read them at each use.</summary>
    public MemoryShares Shares => new(_heap.LimitBytes);

    /// <summary>The second defence: what has been admitted gives way if the heap fills up all the same.</summary>
    public MemoryPressure Pressure { get; }

    public DataGauge Data { get; }

    public RequestPool Reads { get; }

    public RequestPool Writes { get; }

    /// <summary>See <see cref="DecodedSize"/>.</summary>
    public RequestPool Decoding { get; }

    public HeadMemory Heads { get; }

    /// <summary>One request can watch thousands of services, so the limits on connections do not bound their sum.</summary>
    public RequestPool ProxyWatches { get; }

    /// <inheritdoc cref="ProxyWatches"/>
    public RequestPool OtherWatches { get; }

    public SubscriptionMemory Subscriptions { get; }

    /// <summary>What all large request bodies hold, including those of essential writes.</summary>
    public long BodyBytes => Writes.UsedBytes + _essentialWrites.UsedBytes;

    /// <summary>The part of <see cref="Reads"/> for the bodies that responses do not own.</summary>
    internal BorrowedBodies Borrowed { get; }

    /// <summary>A budget for the heap of this process.</summary>
    public static MemoryBudget OfProcess(TimeProvider time) => new(new RuntimeHeap(), time);

    /// <inheritdoc cref="HeapTrimmer" path="/summary"/>
    public Task TrimHeapAsync(CancellationToken cancellationToken) =>
        HeapTrimmer.RunAsync(_heap, () => Pressure.SupersededBytes, _time, cancellationToken);

    /// <summary>Gives the large body of an essential write memory that other writes cannot take.</summary>
    /// <returns>Null if the write is not essential, or that memory is in use. The body is then admitted to <see cref="Writes"/>.</returns>
    public MemoryLease? TryAdmitEssentialWrite(string path, long bytes) =>
        Array.Exists(_essentialPaths, start => path.StartsWith(start, StringComparison.Ordinal))
            ? _essentialWrites.TryAcquire(bytes)
            : null;

    /// <summary>Admits work that only makes later reads faster. Nothing gives way for it.</summary>
    /// <returns>Null if the memory is not free at once.</returns>
    internal MemoryLease? TryAdmitOptionalRead(long bytes) =>
        _heap.AllocatedBytes + bytes <= Shares.AllocatedBytesMax ? Reads.TryAcquire(bytes) : null;

    private long RequestBytesMax() => Shares.RequestBytesMax(Data.Bytes);

    /// <summary>
    /// Leases are upper bounds, and subtracting too much hides data. Those of reads count in full all the same, so that readers never
    /// cause a write to be refused. Those of writes count half, because a part of a write remains as data.
    /// </summary>
    private long BytesOfRequests() => Reads.UsedBytes + Heads.Pool.UsedBytes + Subscriptions.UsedBytes + (BodyBytes / 2);
}
