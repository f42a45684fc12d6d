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

    /// <summary>The filters that are counted. A request may compile the same one several times, but keeps it once.</summary>
    private HashSet<(string Path, string Text)>? _filters;

    private List<MemoryLease>? _leases;
    private long _leasedBytes;
    private long _blockingBytes;
    private bool _isBlocking;

    /// <summary>The estimate of what the request holds, including <see cref="HeadMemory.FreeBytes"/>.</summary>
    public long Bytes { get; private set; }

    /// <summary>Admits the URL and the headers. It waits for memory for at most <see cref="RequestPool.WaitMax"/>.</summary>
    /// <param name="bytes">An estimate of <see cref="HeadSize"/>.</param>
    public ValueTask AdmitHeadAsync(long bytes, CancellationToken cancellationToken)
    {
        Bytes = bytes;
        return bytes <= HeadMemory.FreeBytes ? ValueTask.CompletedTask : LeaseAsync(bytes - HeadMemory.FreeBytes, cancellationToken);
    }

    /// <summary>Applies the limits for blocking queries, if the request is one.</summary>
    /// <returns>Whether it is one. Its body then counts here, and the caller releases what it took from the share of writes.</returns>
    public bool AdmitIfBlocking(ApiRequest request)
    {
        if (request.Method is not ("GET" or "POST") || !request.MayBlock)
        {
            return false;
        }

        _isBlocking = true;
        Add((long)request.Body.Length * BytesPerBodyByte);
        return true;
    }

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

    /// <summary>Gives back all that was taken. A handler calls it when another share has begun to count the head.</summary>
    public void Release()
    {
        if (_blockingBytes > 0)
        {
            budget.Heads.RemoveBlocking(_blockingBytes);
        }

        _leases?.ForEach(static lease => lease.Dispose());
        _leases = null;
        _leasedBytes = 0;
        _blockingBytes = 0;
        Bytes = 0;
    }

    public void Dispose() => Release();

    private async ValueTask LeaseAsync(long bytes, CancellationToken cancellationToken)
    {
        budget.Data.Refresh();

        // Until it is admitted, a request has made only a third of its copies.
        _leases = [await budget.Heads.Pool.AcquireAsync(bytes, heldBytes: bytes / 3, cancellationToken).ConfigureAwait(false)];
        _leasedBytes = bytes;
    }

    private void Add(long bytes)
    {
        long counted = Bytes + bytes - HeadMemory.FreeBytes;
        if (counted > _leasedBytes)
        {
            (_leases ??= []).Add(budget.Heads.Pool.Acquire(counted - _leasedBytes));
            _leasedBytes = counted;
        }

        if (_isBlocking && counted > _blockingBytes)
        {
            budget.Heads.AddBlocking(counted - _blockingBytes, _blockingBytes);
            _blockingBytes = counted;
        }

        Bytes += bytes;
    }
}
