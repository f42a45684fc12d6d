namespace K8sConsul.Api.Memory;

/// <summary>
/// The one owner of memory pressure in a process. It measures the heap after collections, and lets the holders that
/// <see cref="PressureRule"/> chooses give way. So memory that no share has estimated is covered too. Thread-safe.
/// </summary>
public sealed class MemoryPressure(IHeap heap, TimeProvider time)
{
    /// <summary>The heap is looked at whenever the log may have added this fraction of it.</summary>
    private const int GrowthFraction = 64;

    /// <summary>Bounds one relief while new holders keep arriving. It suffices for thousands of each kind.</summary>
    private const int RoundsMax = 32;

    /// <summary>A holder that has not ended by then is not waited for any longer.</summary>
    private static readonly TimeSpan _releaseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The least time between two reliefs that <see cref="RunAsync"/> starts.</summary>
    private static readonly TimeSpan _pauseMin = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly List<(Func<long> Bytes, Action Drop)> _caches = [];

    /// <summary>The oldest comes first. One that was told to give way is removed at once.</summary>
    private readonly LinkedList<MemoryHold> _holds = new();

    /// <summary>The relief and the round for a write that run now, or that ran last. All callers share them.</summary>
    private Task<long> _relief = Task.FromResult(0L);
    private Task _roundForWrite = Task.CompletedTask;

    private long _supersededBytes;
    private long _grownBytes;

    /// <summary>See <see cref="PressureRule.Threshold"/>. It follows every lower measurement.</summary>
    private long _floorBytes;

    private int _releases;
    private volatile bool _isRefusing;

    /// <summary>Called after each round with the kind and the number of the holders, and the cause.</summary>
    public Action<HolderKind, int, Shortage>? OnGaveWay { get; set; }

    /// <summary>Called when <see cref="IsRefusing"/> has changed.</summary>
    public Action<bool>? OnRefusing { get; set; }

    /// <summary>Whether the heap is nearly full although all holders have given way.</summary>
    public bool IsRefusing => _isRefusing;

    /// <summary>Changes whenever much memory may have become garbage, so that an earlier measurement is too high.</summary>
    internal int Releases => Volatile.Read(ref _releases);

    private long FloorBytes => Volatile.Read(ref _floorBytes);

    /// <param name="bytes">Returns about how much <paramref name="drop"/> would free.</param>
    public void AddCache(Func<long> bytes, Action drop)
    {
        lock (_lock)
        {
            _caches.Add((bytes, drop));
        }
    }

    /// <param name="keepsState">Whether the response is still being encoded from the version of the state that is current now.</param>
    public MemoryHold Hold(bool keepsState)
    {
        var hold = new MemoryHold(this, keepsState ? Volatile.Read(ref _supersededBytes) : null);
        lock (_lock)
        {
            _holds.AddLast(hold.Node);
        }

        return hold;
    }

    /// <summary>Counts records that only older versions of the state still have.</summary>
    public void NoteSuperseded(long bytes) => Interlocked.Add(ref _supersededBytes, bytes);

    /// <summary>Call it for a new request that would hold memory.</summary>
    /// <exception cref="ApiRefusedException">429: see <see cref="IsRefusing"/>.</exception>
    public void RequireRoom()
    {
        if (_isRefusing)
        {
            throw new ApiRefusedException(429, "Not enough memory: the heap of this agent is nearly full; try again");
        }
    }

    /// <summary>
    /// For work that cannot be refused, such as applying the log. The runtime may run no collection until the heap is full, so this looks
    /// at the heap in between. It completes at once unless the heap is nearly full, and otherwise when holders have given way.
    /// </summary>
    /// <param name="bytes">About how much the work will allocate.</param>
    /// <returns>False if the heap is still nearly full.</returns>
    public ValueTask<bool> MakeRoomAsync(long bytes)
    {
        if (Interlocked.Add(ref _grownBytes, bytes) < heap.LimitBytes / GrowthFraction)
        {
            return new(true);
        }

        Volatile.Write(ref _grownBytes, 0);
        long critical = PressureRule.CriticalThreshold(heap.HardLimitBytes);
        if (heap.AllocatedBytes + bytes <= critical)
        {
            return new(true);
        }

        // Young garbage is cheap to remove, and no reason to wait for a full collection.
        heap.CollectYoung();
        return heap.SurvivedBytes + bytes <= critical ? new(true) : IsAtMostAfterReliefAsync(critical - bytes);
    }

    /// <summary>Looks at the heap after each collection. It runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            // An agent that refuses requests allocates little, so no collection would show that memory has returned.
            if (!_isRefusing)
            {
                await heap.NextCollectionAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            }

            long survived = heap.SurvivedBytes;
            LowerFloor(survived);
            if (_isRefusing || survived > PressureRule.Threshold(heap.HardLimitBytes, FloorBytes))
            {
                long started = time.GetTimestamp();
                await RelieveAsync().WaitAsync(cancellationToken).ConfigureAwait(false);

                // The pause bounds the share of the CPU that these collections take.
                await Task.Delay(_pauseMin + time.GetElapsedTime(started), time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Lets one round of holders give way for a write. <see cref="Releases"/> tells whether there were any.</summary>
    internal Task GiveWayToWriteAsync()
    {
        lock (_lock)
        {
            if (_roundForWrite.IsCompleted)
            {
                _roundForWrite = Task.Run(() => RunRoundAsync(Shortage.Write), CancellationToken.None);
            }

            return _roundForWrite;
        }
    }

    internal void Release(MemoryHold hold)
    {
        Unlist(hold);
        if (PressureRule.IsMuch(StateOf(hold).Bytes, heap.LimitBytes))
        {
            Interlocked.Increment(ref _releases);
        }
    }

    private void Unlist(MemoryHold hold)
    {
        lock (_lock)
        {
            if (hold.Node.List is not null)
            {
                _holds.Remove(hold.Node);
            }
        }
    }

    private async ValueTask<bool> IsAtMostAfterReliefAsync(long bytes) => await RelieveAsync().ConfigureAwait(false) <= bytes;

    private Task<long> RelieveAsync()
    {
        lock (_lock)
        {
            if (_relief.IsCompleted)
            {
                _relief = Task.Run(RunRoundsAsync, CancellationToken.None);
            }

            return _relief;
        }
    }

    /// <returns>What the last collection left.</returns>
    private async Task<long> RunRoundsAsync()
    {
        for (int round = 1; ; round++)
        {
            await heap.CollectAsync().ConfigureAwait(false);
            long liveBytes = heap.SurvivedBytes;
            long heapBytes = heap.HardLimitBytes;
            LowerFloor(liveBytes);
            if (liveBytes <= PressureRule.Threshold(heapBytes, FloorBytes))
            {
                SetRefusing(isRefusing: false);
                return liveBytes;
            }

            if (round > RoundsMax || !await RunRoundAsync(Shortage.Heap).ConfigureAwait(false))
            {
                Volatile.Write(ref _floorBytes, liveBytes);
                SetRefusing(liveBytes > PressureRule.RefusalThreshold(heapBytes));
                return liveBytes;
            }
        }
    }

    /// <returns>Whether any holder has given way.</returns>
    private async Task<bool> RunRoundAsync(Shortage shortage)
    {
        (Func<long> Bytes, Action Drop)[] caches;
        MemoryHold[] holds;
        lock (_lock)
        {
            caches = [.. _caches];
            holds = [.. _holds];
        }

        HolderState[] states = [.. caches.Select(static cache => new HolderState(IsCache: true, cache.Bytes())), .. holds.Select(StateOf)];
        (HolderKind kind, int[] chosen) = PressureRule.Choose(states, shortage, heap.LimitBytes);
        if (chosen.Length == 0)
        {
            return false;
        }

        if (kind == HolderKind.Cache)
        {
            Array.ForEach(chosen, position => caches[position].Drop());
        }
        else
        {
            await EndAsync([.. chosen.Select(position => holds[position - caches.Length])]).ConfigureAwait(false);
        }

        Interlocked.Increment(ref _releases);
        OnGaveWay?.Invoke(kind, chosen.Length, shortage);
        return true;
    }

    private async Task EndAsync(MemoryHold[] holds)
    {
        Array.ForEach(holds, Unlist);
        try
        {
            await Task.WhenAll(holds.Select(static hold => hold.GiveWayAsync())).WaitAsync(_releaseTimeout, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The next measurement shows whether others must give way too.
        }
    }

    private HolderState StateOf(MemoryHold hold) =>
        new(IsCache: false, hold.SupersededAtStart is { } start ? Volatile.Read(ref _supersededBytes) - start : 0);

    private void LowerFloor(long measuredBytes)
    {
        if (measuredBytes < FloorBytes)
        {
            Volatile.Write(ref _floorBytes, measuredBytes);
        }
    }

    private void SetRefusing(bool isRefusing)
    {
        if (_isRefusing != isRefusing)
        {
            _isRefusing = isRefusing;
            OnRefusing?.Invoke(isRefusing);
        }
    }
}
