namespace K8sConsul.Api.Memory;

/// <summary>
/// The one owner of memory pressure in a process. It measures the heap after collections, and lets the holders that
/// <see cref="PressureRule"/> chooses give way. So memory that no share has estimated is covered too. Thread-safe.
/// </summary>
public sealed class MemoryPressure(IHeap heap, TimeProvider time)
{
    /// <summary>The heap is looked at whenever the process has allocated this fraction of it.</summary>
    private const int GrowthFraction = 64;

    /// <summary>Bounds one relief while new holders keep arriving. It suffices for thousands of each kind.</summary>
    private const int RoundsMax = 32;

    /// <summary>A holder that has not ended by then is not waited for any longer.</summary>
    private static readonly TimeSpan _releaseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The least time between two reliefs that <see cref="RunAsync"/> starts.</summary>
    private static readonly TimeSpan _pauseMin = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly RetainedMemory _retained = new(heap);

    /// <summary>The oldest comes first. One that was told to give way is removed at once.</summary>
    private readonly LinkedList<MemoryHold> _holds = new();

    /// <summary>It is replaced and never changed, because a cache must not be called under the lock.</summary>
    private volatile (Func<long> Bytes, Action Drop)[] _caches = [];

    /// <summary>The relief that runs now. All callers share it.</summary>
    private Task<long>? _relief;

    /// <summary>The round for a write that runs now, or that ran last. All callers share it.</summary>
    private Task _roundForWrite = Task.CompletedTask;

    private long _supersededBytes;

    /// <summary>The value of <see cref="IHeap.TotalAllocatedBytes"/> when <see cref="HasRoom"/> last looked at the heap.</summary>
    private long _lookedAtBytes;

    /// <summary>See <see cref="PressureRule.FloorBytes"/>. It follows every lower measurement.</summary>
    private long _floorBytes;

    private int _releases;

    /// <summary>The requests in <see cref="WaitToBeginAsync"/>.</summary>
    private int _newcomers;

    /// <summary>Whether work waits for a relief. All further work then waits too, because it would outrun the collection.</summary>
    private volatile bool _isCritical;

    /// <summary>The most that a piece of the waiting work will allocate.</summary>
    private long _wantedBytes;

    private volatile bool _isRefusing;

    /// <summary>Called after each round with the kind and the number of the holders, and the cause.</summary>
    public Action<HolderKind, int, Shortage>? OnGaveWay { get; set; }

    /// <summary>Called when <see cref="IsRefusing"/> has changed.</summary>
    public Action<bool>? OnRefusing { get; set; }

    /// <summary>Called when a holder has thrown while it gave way.</summary>
    public Action<Exception>? OnFailed { get; set; }

    /// <summary>Whether the heap is nearly full although all holders have given way.</summary>
    public bool IsRefusing => _isRefusing;

    /// <summary>The sum of all that <see cref="NoteSuperseded"/> has counted.</summary>
    public long SupersededBytes => Volatile.Read(ref _supersededBytes);

    /// <summary>It makes further work wait earlier. Nothing gives way for it.</summary>
    internal ExpectedMemory Expected { get; } = new(time);

    /// <summary>Changes whenever much memory may have become garbage, so that an earlier measurement is too high.</summary>
    internal int Releases => Volatile.Read(ref _releases);

    private PressureRule Rule => new(heap.HardLimitBytes, Volatile.Read(ref _floorBytes));

    /// <param name="bytes">Returns about how much <paramref name="drop"/> would free.</param>
    public void AddCache(Func<long> bytes, Action drop)
    {
        lock (_lock)
        {
            _caches = [.. _caches, (bytes, drop)];
        }
    }

    /// <param name="keepsState">Whether a response is still being encoded from the version of the state that is current now.</param>
    /// <param name="cancellationToken">Of the request. It cancels <see cref="MemoryHold.Token"/> too.</param>
    public MemoryHold Hold(HolderKind kind, bool keepsState, CancellationToken cancellationToken)
    {
        var hold = new MemoryHold(this, kind, keepsState ? SupersededBytes : null, cancellationToken);
        return List(hold);
    }

    /// <summary>The same for a request that keeps no state. It gives way by cancelling its source, which must outlive the hold.</summary>
    internal MemoryHold Hold(HolderKind kind, CancellationTokenSource ended) => List(new MemoryHold(this, kind, ended));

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
    /// Call it before a step of applying the log, or a large allocation. The runtime may run no collection until the heap is full, so this
    /// looks at the heap in between. It completes at once unless the heap is nearly full, and otherwise when holders have given way.
    /// </summary>
    /// <param name="bytes">About how much the step will allocate, if that is known.</param>
    /// <returns>False if the heap is still nearly full.</returns>
    public ValueTask<bool> MakeRoomAsync(long bytes) => HasRoom(bytes) ? new(true) : HasRoomAfterReliefAsync(bytes, CancellationToken.None);

    /// <summary>The same before a new connection is served, a blocking query is evaluated, or a piece of a response is produced.</summary>
    public ValueTask WaitForRoomAsync(CancellationToken cancellationToken) =>
        HasRoom(bytes: 0) ? ValueTask.CompletedTask : WaitForReliefAsync(cancellationToken);

    /// <summary>The same for a new request. It holds memory while it waits, so only a bounded number do.</summary>
    /// <returns>False if too many are waiting.</returns>
    internal ValueTask<bool> WaitToBeginAsync(HolderKind kind, CancellationToken cancellationToken) =>
        HasRoom(bytes: 0) ? new(true) : WaitAsNewcomerAsync(kind, cancellationToken);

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

            _retained.ReleaseIfMuch();
            long survived = heap.SurvivedBytes;
            LowerFloor(survived);
            if (survived > heap.LimitBytes / 2)
            {
                heap.PrepareForShortage();
            }

            PressureRule rule = Rule;
            if (_isRefusing || survived > rule.TightThreshold)
            {
                long started = time.GetTimestamp();
                if (_isRefusing || survived > rule.Threshold || HasHeavyHolders())
                {
                    await RelieveAsync(wantedBytes: null).WaitAsync(cancellationToken).ConfigureAwait(false);
                }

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
                _roundForWrite = Task.Run(() => RunRoundAsync(Shortage.Write, usedBytes: 0), CancellationToken.None);
            }

            return _roundForWrite;
        }
    }

    internal void Release(MemoryHold hold)
    {
        Unlist(hold);
        if (new PressureRule(heap.LimitBytes).IsMuch(StateOf(hold).Bytes))
        {
            Interlocked.Increment(ref _releases);
        }
    }

    private MemoryHold List(MemoryHold hold)
    {
        lock (_lock)
        {
            _holds.AddLast(hold.Node);
        }

        return hold;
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

    private bool HasRoom(long bytes)
    {
        if (_isCritical)
        {
            return false;
        }

        long allocated = heap.TotalAllocatedBytes;
        if (allocated + bytes - Volatile.Read(ref _lookedAtBytes) < heap.LimitBytes / GrowthFraction)
        {
            return true;
        }

        Volatile.Write(ref _lookedAtBytes, allocated);
        _retained.ReleaseIfMuch();
        long comingBytes = bytes + Expected.Bytes;
        if (!MustWaitAt(heap.AllocatedBytes + comingBytes))
        {
            return true;
        }

        // Young garbage is cheap to remove, and no reason to wait for a full collection.
        heap.CollectYoung();
        return !MustWaitAt(heap.SurvivedBytes + comingBytes);
    }

    private bool MustWaitAt(long usedBytes)
    {
        PressureRule rule = Rule;
        return usedBytes > rule.CriticalThreshold || (usedBytes > rule.TightThreshold && HasHeavyHolders());
    }

    /// <summary>The applier calls this when the heap is nearly full, so it makes no list of the thousands of holds.</summary>
    private bool HasHeavyHolders()
    {
        PressureRule rule = Rule;
        Span<long> bytesByKind = stackalloc long[PressureRule.KindCount];
        foreach ((Func<long> bytes, _) in _caches)
        {
            rule.AddTo(bytesByKind, new HolderState(HolderKind.Cache, bytes()));
        }

        lock (_lock)
        {
            foreach (MemoryHold hold in _holds)
            {
                rule.AddTo(bytesByKind, StateOf(hold));
            }
        }

        return rule.HasHeavyHolders(bytesByKind);
    }

    private async ValueTask WaitForReliefAsync(CancellationToken cancellationToken)
    {
        // Thousands of requests may wait for one relief. Each looks again, because those before it may have used up the room.
        bool isFreed;
        do
        {
            isFreed = await HasRoomAfterReliefAsync(bytes: 0, cancellationToken).ConfigureAwait(false);
        }
        while (isFreed && !HasRoom(bytes: 0));
    }

    private async ValueTask<bool> WaitAsNewcomerAsync(HolderKind kind, CancellationToken cancellationToken)
    {
        try
        {
            if (Interlocked.Increment(ref _newcomers) > Rule.NewcomersMax(kind))
            {
                return false;
            }

            await HasRoomAfterReliefAsync(bytes: 0, cancellationToken).ConfigureAwait(false);
            await WaitForRoomAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
        finally
        {
            Interlocked.Decrement(ref _newcomers);
        }
    }

    private async ValueTask<bool> HasRoomAfterReliefAsync(long bytes, CancellationToken cancellationToken)
    {
        long liveBytes = await RelieveAsync(bytes).WaitAsync(cancellationToken).ConfigureAwait(false);

        // The floor may include what a snapshot keeps alive, for which the caller can wait.
        return liveBytes + bytes <= new PressureRule(heap.HardLimitBytes).CriticalThreshold;
    }

    /// <param name="wantedBytes">Null if no work waits for the relief.</param>
    private Task<long> RelieveAsync(long? wantedBytes)
    {
        lock (_lock)
        {
            _isCritical |= wantedBytes is not null;
            Volatile.Write(ref _wantedBytes, Math.Max(_wantedBytes, wantedBytes ?? 0));
            return _relief ??= Task.Run(RunReliefAsync, CancellationToken.None);
        }
    }

    private async Task<long> RunReliefAsync()
    {
        try
        {
            return await RunRoundsAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (OnFailed is { } report)
        {
            // The log waits for this task, and a holder's fault must not stop it.
            report(failure);
            return heap.SurvivedBytes;
        }
        finally
        {
            lock (_lock)
            {
                _relief = null;
                _wantedBytes = 0;
                _isCritical = false;
            }
        }
    }

    /// <returns>What the last collection left.</returns>
    private async Task<long> RunRoundsAsync()
    {
        for (int round = 1; ; round++)
        {
            await heap.CollectAsync().ConfigureAwait(false);
            long liveBytes = heap.SurvivedBytes;
            long wantedBytes = Volatile.Read(ref _wantedBytes);
            LowerFloor(liveBytes);
            Shortage? shortage = Rule.Judge(liveBytes, wantedBytes);
            if (shortage is not null
                && round <= RoundsMax
                && await RunRoundAsync(shortage.Value, liveBytes + wantedBytes).ConfigureAwait(false))
            {
                continue;
            }

            if (shortage >= Shortage.Heap)
            {
                Volatile.Write(ref _floorBytes, liveBytes);
            }

            SetRefusing(liveBytes > Rule.RefusalThreshold);
            return liveBytes;
        }
    }

    /// <returns>Whether any holder has given way.</returns>
    private async Task<bool> RunRoundAsync(Shortage shortage, long usedBytes)
    {
        (Action[] drops, MemoryHold[] holds, HolderState[] states) = TakeHolders();
        List<(HolderKind Kind, int[] Positions)> chosen = Rule.Choose(states, shortage, usedBytes);
        if (chosen.Count == 0)
        {
            return false;
        }

        int[] positions = [.. chosen.SelectMany(static group => group.Positions)];
        foreach (int position in positions.Where(position => position < drops.Length))
        {
            drops[position]();
        }

        MemoryHold[] ended = [.. positions.Where(position => position >= drops.Length).Select(position => holds[position - drops.Length])];
        await EndAsync(ended).ConfigureAwait(false);
        Interlocked.Increment(ref _releases);
        chosen.ForEach(group => OnGaveWay?.Invoke(group.Kind, group.Positions.Length, shortage));
        return true;
    }

    /// <returns>The states are those of the caches, and then those of the holds.</returns>
    private (Action[] Drops, MemoryHold[] Holds, HolderState[] States) TakeHolders()
    {
        (Func<long> Bytes, Action Drop)[] caches = _caches;
        MemoryHold[] holds;
        lock (_lock)
        {
            holds = [.. _holds];
        }

        HolderState[] states =
            [.. caches.Select(static cache => new HolderState(HolderKind.Cache, cache.Bytes())), .. holds.Select(StateOf)];
        return ([.. caches.Select(static cache => cache.Drop)], holds, states);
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
        new(hold.Kind, hold.SupersededAtStart is { } start ? SupersededBytes - start : hold.WaitingBytes, hold.WaitingSince);

    private void LowerFloor(long measuredBytes)
    {
        if (measuredBytes < Volatile.Read(ref _floorBytes))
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
