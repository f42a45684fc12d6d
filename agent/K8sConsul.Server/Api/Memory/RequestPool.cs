namespace K8sConsul.Api.Memory;

/// <summary>The memory of one kind of request in progress, such as large reads. Any thread may call it.</summary>
public sealed class RequestPool
{
    /// <summary>How long a request waits for memory. It exceeds the time after which <see cref="StallWatch"/> frees some.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(4);

    /// <summary>How long memory counts as scarce after a refusal.</summary>
    private static readonly TimeSpan ScarcePeriod = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly MemoryAccount _account = new();
    private readonly string _name;
    private readonly Func<long> _capacity;
    private long? _lastRefusal;

    /// <summary>The part of the granted bytes that is in shared bodies.</summary>
    private long _sharedBytes;

    /// <param name="name">What the requests are called in a refusal, in the plural.</param>
    internal RequestPool(string name, Func<long> capacity, TimeProvider time)
    {
        _name = name;
        _capacity = capacity;
        Time = time;
    }

    /// <summary>Called for each request that is refused.</summary>
    public Action? OnRefused { get; set; }

    public long CapacityBytes => _capacity();

    public long UsedBytes
    {
        get
        {
            lock (_lock)
            {
                return _account.GrantedBytes + _account.WaitingBytes;
            }
        }
    }

    /// <summary>Whether requests are waiting, or were refused a moment ago.</summary>
    internal bool IsScarce
    {
        get
        {
            lock (_lock)
            {
                return _account.HasWaiters
                    || _account.GrantedBytes > _capacity()
                    || (_lastRefusal is { } refusal && Time.GetElapsedTime(refusal) < ScarcePeriod);
            }
        }
    }

    internal TimeProvider Time { get; }

    /// <summary>Refuses claims while the heap is nearly full. Null for a pool whose requests must go on then.</summary>
    internal MemoryPressure? Pressure { get; init; }

    /// <summary>Takes memory, and waits for it for at most <see cref="WaitMax"/>.</summary>
    /// <param name="heldBytes">What the request holds while it waits.</param>
    /// <exception cref="ApiRefusedException">429: other requests hold the memory. 503: the request is too large for this agent.</exception>
    public ValueTask<MemoryLease> AcquireAsync(long bytes, long heldBytes, CancellationToken cancellationToken) =>
        AcquireAsync(bytes, heldBytes, limit: null, cancellationToken);

    /// <summary>Takes memory while the use of the pool stays within a <see cref="MemoryClaim.Limit"/>.</summary>
    internal async ValueTask<MemoryLease> AcquireAsync(
        long bytes, long heldBytes, Func<long, long>? limit, CancellationToken cancellationToken)
    {
        Pressure?.RequireRoom();
        var claim = new Waiter(bytes, heldBytes) { Limit = limit };
        ClaimState state = Request(claim);
        if (state == ClaimState.Waiting)
        {
            await claim.Granted.Task.WaitAsync(WaitMax, Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            state = claim.Granted.Task.IsCompleted ? ClaimState.Granted : ClaimState.Busy;
        }

        return Conclude(claim, state, cancellationToken);
    }

    /// <summary>Takes memory without waiting.</summary>
    /// <param name="limit">See <see cref="MemoryClaim.Limit"/>.</param>
    /// <exception cref="ApiRefusedException">429: other requests hold the memory. 503: the request is too large for this agent.</exception>
    public MemoryLease Acquire(long bytes, Func<long, long>? limit = null)
    {
        Pressure?.RequireRoom();
        var claim = new Waiter(bytes, heldBytes: 0) { Limit = limit };
        return Conclude(claim, Request(claim), CancellationToken.None);
    }

    /// <summary>Takes memory if it is free. Otherwise it returns null, which does not count as a refusal.</summary>
    internal MemoryLease? TryAcquire(long bytes)
    {
        var claim = new Waiter(bytes, heldBytes: 0);
        if (Request(claim) == ClaimState.Granted)
        {
            return new MemoryLease(this, claim);
        }

        Release(claim);
        return null;
    }

    /// <summary>Counts memory of a request that must not be refused.</summary>
    public MemoryLease Charge(long bytes)
    {
        var claim = new MemoryClaim(bytes, heldBytes: 0);
        Force(claim, bytes);
        return new MemoryLease(this, claim);
    }

    /// <summary>
    /// Raises the claim of a <see cref="SharedBody"/> if the memory is free. Together they get half of the pool, so that the transfers
    /// which send them can be admitted.
    /// </summary>
    internal bool TryGrowShared(MemoryClaim claim, long bytes)
    {
        lock (_lock)
        {
            long more = bytes - claim.Bytes;
            if (more <= 0)
            {
                return true;
            }

            long capacity = _capacity();
            if (_sharedBytes + more > capacity / 2 || _account.GrantedBytes + more > capacity)
            {
                return false;
            }

            _sharedBytes += more;
            _account.Force(claim, bytes);
            return true;
        }
    }

    /// <summary>Gives back all that <see cref="TryGrowShared"/> took. The claim can grow again afterwards.</summary>
    internal void ReleaseShared(MemoryClaim claim)
    {
        lock (_lock)
        {
            _sharedBytes -= claim.Bytes;
            Release(claim);
            claim.Bytes = 0;
        }
    }

    internal void Force(MemoryClaim claim, long bytes)
    {
        lock (_lock)
        {
            _account.Force(claim, bytes);
        }
    }

    /// <summary>Like <see cref="Force"/>, but the claim may also shrink.</summary>
    internal void Resize(MemoryClaim claim, long bytes)
    {
        lock (_lock)
        {
            if (bytes != claim.Bytes)
            {
                _account.Force(claim, bytes);
                GrantWaiting();
            }
        }
    }

    internal void Release(MemoryClaim claim)
    {
        lock (_lock)
        {
            _account.Release(claim);
            GrantWaiting();
        }
    }

    /// <summary>Counts a refusal because other requests hold the memory, and returns it.</summary>
    internal ApiRefusedException Busy(long limitBytes)
    {
        OnRefused?.Invoke();
        lock (_lock)
        {
            _lastRefusal = Time.GetTimestamp();
        }

        string limit = MemoryText.Mebibytes(limitBytes);
        return new ApiRefusedException(429, $"Not enough memory: other {_name} use the {limit} that this agent has for them; try again");
    }

    private void GrantWaiting() => _account.GrantWaiting(_capacity(), static granted => ((Waiter)granted).Granted.SetResult());

    private ClaimState Request(Waiter claim)
    {
        lock (_lock)
        {
            return _account.Request(claim, _capacity());
        }
    }

    private MemoryLease Conclude(Waiter claim, ClaimState state, CancellationToken cancellationToken)
    {
        if (state == ClaimState.Granted)
        {
            return new MemoryLease(this, claim);
        }

        // This also gives back a claim that was granted just after its wait had ended.
        Release(claim);
        cancellationToken.ThrowIfCancellationRequested();
        long limitBytes = claim.LimitOf(_capacity());
        if (state != ClaimState.TooLarge)
        {
            throw Busy(limitBytes);
        }

        OnRefused?.Invoke();
        string limit = MemoryText.Mebibytes(limitBytes);
        throw new ApiRefusedException(
            503, $"Not enough memory: the request needs {MemoryText.Mebibytes(claim.Bytes)}, and this agent has {limit} for {_name}");
    }

    private sealed class Waiter(long bytes, long heldBytes) : MemoryClaim(bytes, heldBytes)
    {
        public TaskCompletionSource Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>Memory that a request holds until the lease is disposed.</summary>
public sealed class MemoryLease : IDisposable
{
    private readonly RequestPool _pool;
    private readonly MemoryClaim _claim;

    internal MemoryLease(RequestPool pool, MemoryClaim claim)
    {
        _pool = pool;
        _claim = claim;
    }

    /// <summary>Counts memory that the request has turned out to need.</summary>
    public void RaiseTo(long bytes)
    {
        if (bytes > _claim.Bytes)
        {
            _pool.Force(_claim, bytes);
        }
    }

    public void Dispose() => _pool.Release(_claim);
}
