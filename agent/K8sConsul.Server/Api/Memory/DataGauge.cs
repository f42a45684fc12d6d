namespace K8sConsul.Api.Memory;

/// <summary>
/// Knows how much memory the agent's data takes, and decides whether it may grow. The data is all that survives a garbage collection and
/// belongs to no request or subscription: the state, views, caches, connections, and the program's own objects. Thread-safe.
/// </summary>
/// <remarks>
/// The size is what the last collection left, plus the estimates of the writes since. That errs on the high side, because it includes old
/// garbage and values that were replaced. So a write is refused only on the result of a full collection.
/// </remarks>
public sealed class DataGauge
{
    /// <summary>What a refusal asks for, besides a higher limit.</summary>
    public const string UsualRemedy = "delete data";

    /// <summary>How often a write waits for holders to give way. Each round ends half of them.</summary>
    public const int FreeingRoundsMax = 10;

    /// <summary>The heap that an agent keeps: about 29 KiB for its connection, 5 for TLS, and 18 for its stream.</summary>
    private const int ConnectionBytes = 52 * 1024;

    /// <summary>The least time between two full collections that writes ask for.</summary>
    private static readonly TimeSpan _collectionPauseMin = TimeSpan.FromMilliseconds(500);

    /// <summary>The pause is also this many times the duration of a collection, which bounds their share of the CPU.</summary>
    private const int PausePerDuration = 3;

    /// <summary>The least time between a full collection and one that <see cref="Report"/> starts.</summary>
    private static readonly TimeSpan _reportPauseMin = TimeSpan.FromSeconds(20);

    /// <summary>For how long <see cref="Confirm"/> relies on a full collection.</summary>
    private static readonly TimeSpan _confirmedPeriod = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly IHeap _heap;
    private readonly MemoryPressure _pressure;
    private readonly Func<long> _requestBytes;
    private readonly TimeProvider _time;

    /// <summary>The last measurement, plus the growth that was admitted since.</summary>
    private long _bytes;

    /// <summary>The value of <see cref="IHeap.Collections"/> at that measurement.</summary>
    private int _collections = -1;

    /// <summary>The value of <see cref="IHeap.SurvivedBytes"/> at that measurement.</summary>
    private long _survivedBytes;

    /// <summary>The value of <see cref="BytesAtOtherServers"/> at that measurement.</summary>
    private long _bytesAtOthers;

    /// <summary>The value of <see cref="IHeap.AllocatedBytes"/> after the last full collection that was asked for.</summary>
    private long _allocatedAfterFull;

    /// <summary>The value of <see cref="MemoryPressure.Releases"/> before the last full collection that was asked for.</summary>
    private int _releasesBeforeFull;

    private long _confirmedBytes;
    private int _connections;

    /// <summary>The last full collection that was asked for; it may still run.</summary>
    private Task<FullCollection>? _full;

    private (long Count, DateTimeOffset? Last) _refusals;

    /// <param name="requestBytes">Returns the part of the heap that requests hold.</param>
    internal DataGauge(IHeap heap, MemoryPressure pressure, Func<long> requestBytes, TimeProvider time)
    {
        _heap = heap;
        _pressure = pressure;
        _requestBytes = requestBytes;
        _time = time;
    }

    /// <summary>Called for each write or restore that is refused.</summary>
    public Action? OnRefused { get; set; }

    /// <summary>Returns the memory that the data does not take now, but will need. It counts as a part of the data.</summary>
    public Func<long> ReservedBytes { get; set; } = static () => 0;

    /// <summary>Returns what the fullest server holds beyond this one. It counts as a part of the data.</summary>
    public Func<long> BytesAtOtherServers { get; set; } = static () => 0;

    /// <summary>The size as last known. See <see cref="Refresh"/>.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The size after the last full collection that was asked for, however old that is. Zero before the first.</summary>
    public long ConfirmedBytes => Volatile.Read(ref _confirmedBytes);

    private MemoryShares Shares => new(_heap.LimitBytes);

    private long ConnectionsBytes => (long)Volatile.Read(ref _connections) * ConnectionBytes;

    /// <summary>Less garbage is not worth a collection. So a heap that is full of live objects does not stop all large bodies.</summary>
    private long GarbageBytesMin => Shares.HeapBytes / 50;

    /// <summary>Takes over the result of the last garbage collection, if there was one since the last call.</summary>
    /// <returns>The size.</returns>
    public long Refresh()
    {
        int collections = _heap.Collections;
        if (collections == Volatile.Read(ref _collections) || Interlocked.Exchange(ref _collections, collections) == collections)
        {
            return Bytes;
        }

        // While a background collection runs, the heap still reports the one before, which does not include the latest growth.
        long survived = _heap.SurvivedBytes;
        return survived == Volatile.Read(ref _survivedBytes) ? Bytes : Measure(survived);
    }

    /// <summary>
    /// The figures for an operator. Deleted data counts until a full collection, which an idle agent never runs. So a size near the
    /// limit starts one, and a later report has its result.
    /// </summary>
    public MemoryUsage Report()
    {
        long bytes = Refresh();
        lock (_lock)
        {
            bool isMeasured = _full is { IsCompletedSuccessfully: true, Result: var last }
                && _time.GetElapsedTime(last.Ended) < _reportPauseMin;
            var usage = new MemoryUsage(
                MemoryShares.ContainerForHeap(Shares.HeapBytes), bytes, Shares.DataBytesMax, _refusals.Count, _refusals.Last)
            {
                ChangedLimitBytes = _heap.ChangedLimitBytes,
            };
            if (usage.IsNearLimit && !isMeasured)
            {
                _ = CollectAsync();
            }

            return usage;
        }
    }

    /// <summary>The size without garbage, for a decision that cannot wait for a collection but can be taken again.</summary>
    /// <returns>Null if no full collection is recent enough. One is started then.</returns>
    public long? Confirm()
    {
        lock (_lock)
        {
            if (!IsConfirmed())
            {
                _ = CollectAsync();
                return null;
            }

            return ConfirmedBytes;
        }
    }

    /// <summary>Counts a connection of the RPC port that has opened, or with -1, one that has closed.</summary>
    public void CountConnection(int change) => Interlocked.Add(ref _connections, change);

    /// <summary>Decides whether a further agent may stay connected. Connections are measured as a part of the data.</summary>
    /// <returns>Null if its connection fits; otherwise the cause.</returns>
    public async ValueTask<string?> AdmitConnectionAsync()
    {
        long limit = Shares.DataBytesMaxForConnection;
        if (ConnectionsBytes < Shares.ConnectionBytesMin || TryGrow(ConnectionBytes, limit))
        {
            return null;
        }

        // Refused agents try again and again, so they rely on a collection for longer than writes do.
        if (!IsConfirmed() || ConfirmedBytes + ConnectionBytes <= limit)
        {
            await CollectAsync().ConfigureAwait(false);
        }

        return TryGrow(ConnectionBytes, limit) ? null : DescribeFull(limit, "add servers or delete data");
    }

    /// <summary>Counts the growth if it surely fits. This is the path of every write, so it takes no lock.</summary>
    public bool TryGrow(long bytes) => TryGrow(bytes, Shares.DataBytesMaxFor(bytes));

    /// <summary>Counts growth that must not be refused.</summary>
    public void Grow(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <summary>Counts the growth, if necessary after a full collection has shown that it fits.</summary>
    /// <exception cref="ApiRefusedException">503: it does not fit.</exception>
    public ValueTask GrowAsync(long bytes, string remedy = UsualRemedy) => GrowAsync(bytes, Shares.DataBytesMaxFor(bytes), remedy);

    /// <summary>Counts growth that may exceed the data's share, but not <see cref="MemoryShares.EssentialDataBytesMax"/>.</summary>
    /// <exception cref="ApiRefusedException">503: it does not fit.</exception>
    public ValueTask GrowEssentialAsync(long bytes) =>
        GrowAsync(bytes, Shares.EssentialDataBytesMax, "delete unused sessions, tokens or other data");

    /// <summary>Counts a record that becomes a little larger. That is the last growth to be refused.</summary>
    /// <exception cref="ApiRefusedException">503: it does not fit.</exception>
    public ValueTask EnlargeAsync(long bytes) =>
        GrowAsync(bytes, Shares.EnlargedDataBytesMax, "shorten the outputs of checks, or delete data");

    /// <summary>Counts a service or a check that is registered at this agent.</summary>
    /// <param name="replaces">Whether it only replaces what is registered, which programs do again and again.</param>
    /// <exception cref="ApiRefusedException">503: it does not fit.</exception>
    public async ValueTask GrowForRegistrationAsync(long bytes, bool replaces)
    {
        long limit = Shares.DataBytesMaxForRegistration(bytes, replaces);
        if (!await TryGrowAsync(bytes, limit).ConfigureAwait(false))
        {
            CountRefusal();
            throw new ApiRefusedException(503, $"{DescribeLimit(limit)}; deregister services or checks, or raise the limit of this agent");
        }
    }

    /// <summary>Whether the heap holds at most this much without its garbage. It may stop all threads, so it is only for a start.</summary>
    public bool IsHeapWithin(long bytes)
    {
        if (_heap.AllocatedBytes > bytes)
        {
            _heap.Compact();
        }

        return _heap.AllocatedBytes <= bytes;
    }

    private async ValueTask GrowAsync(long bytes, long limit, string remedy)
    {
        if (await TryGrowAsync(bytes, limit).ConfigureAwait(false))
        {
            return;
        }

        CountRefusal();
        throw new ApiRefusedException(503, DescribeFull(limit, remedy));
    }

    private string DescribeLimit(long limit) =>
        $"Not enough memory: the data has reached the {MemoryText.Mebibytes(limit)} that it may take with a memory limit of "
        + MemoryText.Mebibytes(MemoryShares.ContainerForHeap(Shares.HeapBytes));

    private string DescribeFull(long limit, string remedy)
    {
        string text = $"{DescribeLimit(limit)}; {remedy}, or raise the limit of all servers";
        return ConnectionsBytes < Shares.ConnectionBytesMin
            ? text
            : $"{text}. About {MemoryText.Mebibytes(ConnectionsBytes)} of the data are the connections of agents";
    }

    /// <summary>Counts a value that replaces another. That takes memory for as long as an older version of the state is in use.</summary>
    /// <exception cref="ApiRefusedException">429: it does not fit now.</exception>
    public async ValueTask ReplaceAsync(long bytes)
    {
        if (!await TryGrowAsync(bytes, Shares.ReplacementBytesMax).ConfigureAwait(false))
        {
            CountRefusal();
            throw new ApiRefusedException(
                429, "Not enough memory: a snapshot or a reader still uses the values that were replaced; try again");
        }
    }

    /// <summary>Starts a background collection if the heap is near its limit. A large body is not read until it has ended.</summary>
    /// <remarks>
    /// Each large write leaves several copies of its value as garbage, even if it is refused. If they took the heap to its limit, the
    /// runtime would compact it with all threads stopped, which takes longer than followers wait for a heartbeat.
    /// </remarks>
    /// <returns>A completed task if there is room.</returns>
    public Task CollectGarbageIfDueAsync()
    {
        long allocated = _heap.AllocatedBytes;
        bool isCollectionDue = allocated > Shares.AllocatedBytesMax && allocated > Volatile.Read(ref _allocatedAfterFull) + GarbageBytesMin;
        return isCollectionDue ? CollectAsync() : Task.CompletedTask;
    }

    /// <summary>Whether so much fits beside the data of this agent for a while, whatever other servers hold.</summary>
    public ValueTask<bool> HasRoomForAsync(long bytes) => HasRoomAsync(() => bytes - Volatile.Read(ref _bytesAtOthers));

    /// <summary>The same, but nothing gives way. It is for work whose size, and not the state of the heap, may be the obstacle.</summary>
    public async ValueTask<bool> FitsAsync(long bytes)
    {
        if (bytes > Shares.RestoreBytesMax)
        {
            return false;
        }

        long neededBytes = bytes - Volatile.Read(ref _bytesAtOthers);
        if (Refresh() + neededBytes <= Shares.RestoreBytesMax)
        {
            return true;
        }

        await CollectAsync().ConfigureAwait(false);
        return ConfirmedBytes + neededBytes <= Shares.RestoreBytesMax;
    }

    /// <param name="neededBytes">It is called after each measurement.</param>
    private async ValueTask<bool> HasRoomAsync(Func<long> neededBytes)
    {
        if (Refresh() + neededBytes() <= Shares.RestoreBytesMax)
        {
            return true;
        }

        await CollectAsync().ConfigureAwait(false);
        for (int round = 0; ConfirmedBytes + neededBytes() > Shares.RestoreBytesMax; round++)
        {
            if (round == FreeingRoundsMax || !await TryFreeMoreAsync().ConfigureAwait(false))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Checks that a second state of this size fits beside the present one.</summary>
    /// <exception cref="ApiRefusedException">503: it does not fit. The text states the memory limit with which it would.</exception>
    public async ValueTask RequireRoomForRestoreAsync(long stateBytes)
    {
        if (await HasRoomAsync(() => stateBytes).ConfigureAwait(false))
        {
            return;
        }

        CountRefusal();
        long present = ConfirmedBytes;
        long needed = MemoryShares.ContainerForHeap(MemoryShares.HeapForRestore(present + stateBytes));
        throw new ApiRefusedException(
            503,
            $"Not enough memory: the restore needs a memory limit of {MemoryText.Mebibytes(needed)} on all servers, and the leader has "
            + $"{MemoryText.Mebibytes(MemoryShares.ContainerForHeap(Shares.HeapBytes))}. The snapshot takes about "
            + $"{MemoryText.Mebibytes(stateBytes)} beside the {MemoryText.Mebibytes(present)} of the present data. Nothing was changed");
    }

    /// <summary>The memory that applying one log entry may take. It errs on the low side, because garbage counts as data.</summary>
    public long RoomForEntry() => Shares.EntryBytesMax(Math.Max(Refresh() - ReservedBytes(), 0) + _requestBytes());

    /// <summary>The same after a full collection.</summary>
    public async Task<long> ConfirmRoomForEntryAsync()
    {
        await CollectAsync().ConfigureAwait(false);
        return RoomForEntry();
    }

    /// <summary>
    /// Call it before a refusal. Caches and the readers of old versions count as data, so some of them give way, and the data is measured
    /// again.
    /// </summary>
    /// <returns>False if nothing has given way or ended since the last measurement.</returns>
    public async Task<bool> TryFreeMoreAsync()
    {
        int measured = Volatile.Read(ref _releasesBeforeFull);
        if (_pressure.Releases == measured)
        {
            await _pressure.GiveWayToWriteAsync().ConfigureAwait(false);
        }

        if (_pressure.Releases == measured)
        {
            return false;
        }

        await CollectAsync().ConfigureAwait(false);
        return true;
    }

    public void CountRefusal()
    {
        lock (_lock)
        {
            _refusals = (_refusals.Count + 1, _time.GetUtcNow());
        }

        OnRefused?.Invoke();
    }

    private bool TryGrow(long bytes, long limit)
    {
        Refresh();
        if (Interlocked.Add(ref _bytes, bytes) <= limit)
        {
            return true;
        }

        Interlocked.Add(ref _bytes, -bytes);
        return false;
    }

    private async ValueTask<bool> TryGrowAsync(long bytes, long limit)
    {
        if (TryGrow(bytes, limit))
        {
            return true;
        }

        // While the data is known to fill its share, writes are refused at once and do not wait for the next collection.
        if (RecentCollection() is not { } recent || recent.DataBytes + bytes <= limit)
        {
            await CollectAsync().ConfigureAwait(false);
        }

        for (int round = 0; round < FreeingRoundsMax; round++)
        {
            if (TryGrow(bytes, limit))
            {
                return true;
            }

            if (!await TryFreeMoreAsync().ConfigureAwait(false))
            {
                break;
            }
        }

        return TryGrow(bytes, limit);
    }

    private long Measure(long survived)
    {
        Volatile.Write(ref _survivedBytes, survived);
        long bytesAtOthers = BytesAtOtherServers();
        Volatile.Write(ref _bytesAtOthers, bytesAtOthers);
        long bytes = Math.Max(survived - _requestBytes(), 0) + ReservedBytes() + bytesAtOthers;
        Volatile.Write(ref _bytes, bytes);
        return bytes;
    }

    /// <returns>Null unless the last full collection has ended, and it is too early for the next.</returns>
    private FullCollection? RecentCollection()
    {
        lock (_lock)
        {
            return _full is { IsCompletedSuccessfully: true, Result: var last } && PauseLeft(last) > TimeSpan.Zero ? last : null;
        }
    }

    private bool IsConfirmed()
    {
        lock (_lock)
        {
            return _full is { IsCompletedSuccessfully: true, Result: var last } && _time.GetElapsedTime(last.Ended) < _confirmedPeriod;
        }
    }

    /// <summary>All callers share the next collection.</summary>
    private Task<FullCollection> CollectAsync()
    {
        lock (_lock)
        {
            if (_full is null or { IsCompleted: true })
            {
                _full = CollectAfterAsync(_full is { IsCompletedSuccessfully: true, Result: var last } ? PauseLeft(last) : TimeSpan.Zero);
            }

            return _full;
        }
    }

    private async Task<FullCollection> CollectAfterAsync(TimeSpan pause)
    {
        // Yielding keeps the collection outside of the caller's lock.
        await Task.Delay(pause > TimeSpan.Zero ? pause : TimeSpan.Zero, _time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        long started = _time.GetTimestamp();
        int releases = _pressure.Releases;
        await _heap.CollectAsync().ConfigureAwait(false);
        Volatile.Write(ref _collections, _heap.Collections);
        Volatile.Write(ref _allocatedAfterFull, _heap.AllocatedBytes);
        long dataBytes = Measure(_heap.SurvivedBytes);
        Volatile.Write(ref _confirmedBytes, dataBytes);
        Volatile.Write(ref _releasesBeforeFull, releases);
        return new FullCollection(dataBytes, _time.GetTimestamp(), _time.GetElapsedTime(started));
    }

    private TimeSpan PauseLeft(FullCollection last)
    {
        TimeSpan pause = last.Duration * PausePerDuration;
        return (pause > _collectionPauseMin ? pause : _collectionPauseMin) - _time.GetElapsedTime(last.Ended);
    }

    private sealed record FullCollection(long DataBytes, long Ended, TimeSpan Duration);
}
