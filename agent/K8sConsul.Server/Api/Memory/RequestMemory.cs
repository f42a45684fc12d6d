namespace K8sConsul.Api.Memory;

/// <summary>
/// What one request has taken from <see cref="HeadMemory"/>. The port at which the request arrives creates it, and disposes it after the
/// response has been sent. An ordinary request takes nothing, and no lock.
/// </summary>
/// <remarks>
/// Its methods throw <see cref="ApiRefusedException"/>: 429 if other requests hold the memory, and 503 if the request is too large for this
/// agent. Only <see cref="AdmitFilter"/> may be called by several threads at once.
/// </remarks>
public sealed class RequestMemory(MemoryBudget budget) : IDisposable
{
    /// <summary>A smaller filter is a part of the size that any waiting read is assumed to have.</summary>
    private const int CountedFilterBytesMin = 2 * 1024;

    /// <summary>The body of a blocking query is held as it arrived, and in the forwarded copy.</summary>
    private const int BytesPerBodyByte = 2;

    /// <summary>The only route on which a POST is a read.</summary>
    private const string DiscoveryChainPath = "/v1/discovery-chain/";

    /// <summary>What any waiting request holds, with its connection or stream.</summary>
    private const int WaitingRequestBytes = HeadMemory.FreeBytes;

    private const string KeysPath = "/v1/kv/";

    /// <summary>The filters that are counted. A request may compile the same one several times, but keeps it once.</summary>
    private HashSet<(string Path, string Text)>? _filters;

    /// <summary>The share that counts the request. Null for that of heads.</summary>
    private RequestPool? _pool;

    private MemoryHold? _waiting;
    private List<MemoryLease>? _leases;
    private long _leasedBytes;
    private bool _isDecodingAdmitted;

    /// <summary>Whether <see cref="AdmitIfBlocking"/> has found a blocking query.</summary>
    public bool IsBlocking { get; private set; }

    /// <summary>The estimate of what the request holds, including <see cref="HeadMemory.FreeBytes"/>.</summary>
    public long Bytes { get; private set; }

    private RequestPool Pool => _pool ?? budget.Heads.Pool;

    /// <summary>Admits the URL and the headers without waiting.</summary>
    /// <param name="bytes">An estimate of <see cref="HeadSize"/>.</param>
    public void AdmitHead(long bytes) => Add(bytes);

    /// <summary>Admits the URL and the headers. It waits for memory for at most <see cref="RequestPool.WaitMax"/>.</summary>
    /// <param name="bytes">An estimate of <see cref="HeadSize"/>. A head that is still arriving is admitted again as it grows.</param>
    public ValueTask AdmitHeadAsync(long bytes, CancellationToken cancellationToken)
    {
        Dispose();
        Bytes = bytes;
        return bytes <= HeadMemory.FreeBytes ? ValueTask.CompletedTask : LeaseAsync(bytes - HeadMemory.FreeBytes, cancellationToken);
    }

    /// <summary>Applies the limits for blocking queries, if the request is one.</summary>
    /// <returns>Whether it is one. Its body then counts here, and the caller releases what it took from the share of writes.</returns>
    public bool AdmitIfBlocking(ApiRequest request)
    {
        bool isRead = request.Method == "GET"
            || (request.Method == "POST" && request.Path.StartsWith(DiscoveryChainPath, StringComparison.Ordinal));
        if (!isRead || !request.MayBlock)
        {
            return false;
        }

        budget.Pressure.RequireRoom();
        IsBlocking = true;
        Add((long)request.Body.Length * BytesPerBodyByte);
        return true;
    }

    /// <summary>Admits what the handler makes of a JSON body. See <see cref="DecodedSize"/>.</summary>
    /// <returns>What to dispose when the handler has ended, or null.</returns>
    internal async ValueTask<MemoryLease?> AdmitDecodingAsync(ReadOnlyMemory<byte> body, CancellationToken cancellationToken)
    {
        // A handler may run a further operation for the same request, which must not wait for the first.
        if (_isDecodingAdmitted)
        {
            return null;
        }

        long bytes = DecodedSize.Of(body.Span);
        if (bytes <= DecodedSize.FreeBytes)
        {
            return null;
        }

        // Bodies that need more than most of the share take turns, and leave the rest of it to smaller ones.
        RequestPool pool = budget.Decoding;
        MemoryLease lease = await pool.AcquireAsync(Math.Min(bytes, pool.CapacityBytes * 3 / 4), heldBytes: 0, cancellationToken)
            .ConfigureAwait(false);

        // The token may not have been checked yet. A body that exceeds the share could make others give way on an empty heap.
        ValueTask<bool> fits = bytes <= pool.CapacityBytes ? budget.Data.HasRoomForAsync(bytes) : budget.Data.FitsAsync(bytes);
        if (!await fits.ConfigureAwait(false))
        {
            lease.Dispose();
            pool.OnRefused?.Invoke();
            throw new ApiRefusedException(
                503,
                $"Not enough memory: the body has so many values that it needs about {MemoryText.Mebibytes(bytes)}; "
                + "split it into smaller requests, delete data, or raise the limit");
        }

        // A blocking query decodes its body at once, and would then keep the share for minutes.
        if (IsBlocking)
        {
            lease.Dispose();
            return null;
        }

        _isDecodingAdmitted = true;
        return lease;
    }

    /// <summary>Runs a blocking query, which gives way with 429 if the heap is nearly full while it waits.</summary>
    public async ValueTask<ApiResponse> RunBlockingAsync(
        ApiRequest request, Func<CancellationToken, ValueTask<ApiResponse>> run, CancellationToken cancellationToken)
    {
        using MemoryHold hold = Watch(budget.Pressure.Hold(KindOf(request), keepsState: false, cancellationToken));
        try
        {
            return await MayBeginAsync(hold).ConfigureAwait(false)
                ? await run(hold.Token).ConfigureAwait(false)
                : MemoryHold.Refusal().ToResponse();
        }
        catch (OperationCanceledException) when (hold.HasGivenWay)
        {
            return MemoryHold.Refusal().ToResponse();
        }
    }

    /// <summary>For a caller that takes the steps of <see cref="RunBlockingAsync"/> itself, which saves allocations.</summary>
    /// <param name="stop">It is cancelled if the query must give way.</param>
    public MemoryHold HoldBlocking(ApiRequest request, CancellationTokenSource stop) => Watch(budget.Pressure.Hold(KindOf(request), stop));

    /// <summary>Waits while the heap is nearly full.</summary>
    /// <returns>False if too many new queries are waiting.</returns>
    public ValueTask<bool> MayBeginAsync(MemoryHold hold) => budget.Pressure.WaitToBeginAsync(hold.Kind, hold.Token);

    /// <summary>Notes what a blocking query has allocated for its result, which it may keep while it waits.</summary>
    public void NoteResult(long bytes) => _waiting?.WaitingBytes = WaitingRequestBytes + bytes;

    /// <summary>Waits while the heap is nearly full. See <see cref="MemoryPressure.WaitForRoomAsync"/>.</summary>
    public ValueTask WaitForRoomAsync(CancellationToken cancellationToken) => budget.Pressure.WaitForRoomAsync(cancellationToken);

    /// <summary>Admits a filter that has been compiled for the request, or for one of the reads that it consists of.</summary>
    /// <param name="path">The path of that read.</param>
    public void AdmitFilter(string path, string text, long bytes)
    {
        if (bytes < CountedFilterBytesMin)
        {
            return;
        }

        HashSet<(string, string)> filters = LazyInitializer.EnsureInitialized(ref _filters, static () => []);
        lock (filters)
        {
            if (!filters.Contains((path, text)))
            {
                Add(bytes);
                filters.Add((path, text));
            }
        }
    }

    /// <summary>Gives back all that was taken. What the request takes from now on counts against another share.</summary>
    public void SwitchTo(RequestPool pool)
    {
        Dispose();
        _pool = pool;
    }

    public void Dispose()
    {
        _leases?.ForEach(static lease => lease.Dispose());
        _leases = null;
        _leasedBytes = 0;
        Bytes = 0;
    }

    private static HolderKind KindOf(ApiRequest request) =>
        request.Path.StartsWith(KeysPath, StringComparison.Ordinal) ? HolderKind.KeyWatch : HolderKind.BlockingQuery;

    private MemoryHold Watch(MemoryHold hold)
    {
        _waiting = hold;
        NoteResult(bytes: 0);
        return hold;
    }

    private Func<long, long>? LimitFor(long bytes) => _pool is null ? HeadMemory.LimitFor(bytes, IsBlocking) : null;

    private async ValueTask LeaseAsync(long bytes, CancellationToken cancellationToken)
    {
        budget.Data.Refresh();

        // Until it is admitted, a request has made only a third of its copies.
        _leases = [await Pool.AcquireAsync(bytes, heldBytes: bytes / 3, LimitFor(Bytes), cancellationToken).ConfigureAwait(false)];
        _leasedBytes = bytes;
    }

    /// <summary>A refusal changes nothing. With zero bytes, it checks the present size against the present limit.</summary>
    private void Add(long bytes)
    {
        long counted = Bytes + bytes - HeadMemory.FreeBytes;
        if (counted > 0)
        {
            budget.Data.Refresh();
            (_leases ??= []).Add(Pool.Acquire(counted - _leasedBytes, LimitFor(Bytes + bytes)));
            _leasedBytes = counted;
        }

        Bytes += bytes;
    }
}
