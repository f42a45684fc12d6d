namespace K8sConsul.Api.Memory;

/// <summary>Makes the runtime release the free memory that it keeps after a compaction. Thread-safe.</summary>
/// <remarks>
/// The runtime keeps the regions that a compaction has emptied for about 20 further collections. They count against the heap's limit, but
/// those of small objects cannot take large ones, nor the reverse. A heap of 192 MiB has run out with 126 MiB of objects for that reason.
/// </remarks>
internal sealed class RetainedMemory(IHeap heap)
{
    /// <summary>The runtime keeps somewhat less than this at all times, for the young generations.</summary>
    private const long UsualBytes = 20 * 1024 * 1024;

    private readonly Lock _lock = new();
    private long _handledCollection;

    /// <summary>This stops all threads. So it acts only after the runtime has done the same, and at most doubles such pauses.</summary>
    public void ReleaseIfMuch()
    {
        lock (_lock)
        {
            if (heap.LastBlockingCollection == _handledCollection)
            {
                return;
            }

            long retainedBytes = heap.RetainedBytes;
            bool isInTheWay = heap.SurvivedBytes + retainedBytes > new PressureRule(heap.HardLimitBytes).TightThreshold;
            if (isInTheWay && retainedBytes > Math.Max(heap.HardLimitBytes / 8, UsualBytes))
            {
                heap.Compact();
            }

            _handledCollection = heap.LastBlockingCollection;
        }
    }
}
