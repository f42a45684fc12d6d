namespace K8sConsul.Api.Memory;

/// <summary>The heap of the .NET runtime.</summary>
public sealed class RuntimeHeap : IHeap
{
    /// <summary>The runtime does not signal the end of a background collection.</summary>
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(10);

    private static readonly Lazy<string> _stackTrace = new(static () => Environment.StackTrace, LazyThreadSafetyMode.PublicationOnly);

    // A process has one heap, so all instances share its limits.
    private static long _limitBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
    private static long _changedLimitBytes;

    public long LimitBytes => Volatile.Read(ref _limitBytes);

    public long HardLimitBytes => Math.Max(LimitBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    public long ChangedLimitBytes => Volatile.Read(ref _changedLimitBytes);

    public int Collections => GC.CollectionCount(0);

    public long AllocatedBytes => GC.GetTotalMemory(forceFullCollection: false);

    public long TotalAllocatedBytes => GC.GetTotalAllocatedBytes();

    public long SurvivedBytes
    {
        get
        {
            GCMemoryInfo last = GC.GetGCMemoryInfo();
            return last.HeapSizeBytes - last.FragmentedBytes;
        }
    }

    public long RetainedBytes
    {
        get
        {
            GCMemoryInfo last = GC.GetGCMemoryInfo();
            return last.TotalCommittedBytes - last.HeapSizeBytes;
        }
    }

    public long LastBlockingCollection => GC.GetGCMemoryInfo(GCKind.FullBlocking).Index;

    private long LastFullCollection => Math.Max(GC.GetGCMemoryInfo(GCKind.Background).Index, LastBlockingCollection);

    /// <summary>Takes over a limit that was changed while the process runs. The caller adjusts the runtime's own limit.</summary>
    public static void ChangeLimit(long heapBytes, long processBytes)
    {
        Volatile.Write(ref _limitBytes, heapBytes);
        Volatile.Write(ref _changedLimitBytes, processBytes);
    }

    public Task NextCollectionAsync()
    {
        var collected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = new CollectionMarker(collected);
        return collected.Task;
    }

    public void CollectYoung() => GC.Collect(0);

    /// <summary>Cancelling a forwarded request captures a stack trace, and the first one loads some megabytes of method names.</summary>
    public void PrepareForShortage() => _ = _stackTrace.Value;

    public void Compact() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);

    /// <summary>Collects in the background, because a blocking collection of a large state would delay Raft's heartbeats.</summary>
    public async Task CollectAsync()
    {
        long begun = Collections;
        while (LastFullCollection <= begun)
        {
            // The runtime ignores the call while a background collection runs.
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            await Task.Delay(_pollInterval, TimeProvider.System).ConfigureAwait(false);
        }
    }

    /// <summary>The runtime has no event for a collection. But nothing refers to this object, so the next one finalizes it.</summary>
    private sealed class CollectionMarker(TaskCompletionSource collected)
    {
#pragma warning disable MA0055 // The finalizer is the purpose of this class.
        ~CollectionMarker() => collected.SetResult();
#pragma warning restore MA0055
    }
}
