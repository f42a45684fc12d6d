namespace K8sConsul.Api.Memory;

/// <summary>
/// Gives memory back to the system after load. The runtime does that only in collections, and an idle agent allocates too little to cause
/// one. A process runs one trimmer.
/// </summary>
/// <remarks>
/// The runtime sizes the young generation by the processor's cache, and even an idle agent fills it in the end. So unless the load is
/// high, the trimmer collects it early. The runtime's own setting is read before the program knows whether it is a server or a client.
/// </remarks>
public static class HeapTrimmer
{
    /// <summary>An agent that allocates or deletes more than this in one <see cref="_period"/> is under load.</summary>
    private const long LoadBytes = 32 * 1024 * 1024;

    /// <summary>Without load, the young generation is collected when it has reached this size.</summary>
    private const long IdleYoungBytes = 1024 * 1024;

    /// <summary>Under a light load, such as that of health checks, it is collected whenever about this much has been allocated.</summary>
    private const long StepBytes = 2 * 1024 * 1024;

    /// <summary>The runtime releases a free region after it has been unused for 20 collections.</summary>
    private const int AgeingCollections = 24;

    /// <summary>
    /// This much is compacted even if marking it was slow, as it is on a busy machine. Otherwise a few survivors in each region would keep
    /// nearly all the memory of the load.
    /// </summary>
    private const long SmallHeapBytes = 48 * 1024 * 1024;

    private static readonly TimeSpan _period = TimeSpan.FromSeconds(10);

    /// <summary>Compacting stops all threads for a few times as long as marking takes, and Raft's heartbeats must not be late.</summary>
    private static readonly TimeSpan _markingMax = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan _ageingInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs until it is cancelled, and then completes normally.</summary>
    /// <param name="supersededBytes">Returns the sum of all data that was replaced or deleted. A large deletion allocates little.</param>
    public static async Task RunAsync(IHeap heap, Func<long> supersededBytes, TimeProvider time, CancellationToken cancellationToken)
    {
        bool hadLoad = false;
        int steps = 1;
        long collectedAt = heap.TotalAllocatedBytes;
        long supersededBefore = supersededBytes();
        try
        {
            while (true)
            {
                long before = heap.TotalAllocatedBytes;
                await PassPeriodAsync(heap, steps, time, cancellationToken).ConfigureAwait(false);
                long allocated = heap.TotalAllocatedBytes;
                long superseded = supersededBytes();
                bool hasLoad = allocated - before > LoadBytes || superseded - supersededBefore > LoadBytes;
                supersededBefore = superseded;
                if (hadLoad && !hasLoad)
                {
                    await TrimAsync(heap, time, cancellationToken).ConfigureAwait(false);
                    collectedAt = allocated;
                }
                else if (!hasLoad && allocated - collectedAt > IdleYoungBytes)
                {
                    heap.CollectYoung();
                    collectedAt = allocated;
                }

                hadLoad = hasLoad;
                steps = hasLoad ? 1 : (int)Math.Max((allocated - before) / StepBytes, 1);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The agent is stopping.
        }
    }

    /// <summary>Waits for one period, and collects the young generation between its steps.</summary>
    private static async Task PassPeriodAsync(IHeap heap, int steps, TimeProvider time, CancellationToken cancellationToken)
    {
        await Task.Delay(_period / steps, time, cancellationToken).ConfigureAwait(false);
        for (int step = 1; step < steps; step++)
        {
            heap.CollectYoung();
            await Task.Delay(_period / steps, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task TrimAsync(IHeap heap, TimeProvider time, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        await heap.CollectAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        if (heap.SurvivedBytes <= SmallHeapBytes || time.GetElapsedTime(started) <= _markingMax)
        {
            heap.Compact();
            return;
        }

        for (int i = 0; i < AgeingCollections; i++)
        {
            await Task.Delay(_ageingInterval, time, cancellationToken).ConfigureAwait(false);
            heap.CollectYoung();
        }
    }
}
