namespace K8sConsul.Api.Memory;

/// <summary>
/// Gives memory back to the system after load. The runtime does that only in collections, and an idle agent allocates too little to cause
/// one. A process runs one trimmer.
/// </summary>
/// <remarks>
/// The runtime sizes the young generation by the processor's cache, and even an idle agent fills it in the end. So without load the
/// trimmer collects it early. A smaller size in the settings would also apply under load, where more collections cost throughput.
/// </remarks>
public static class HeapTrimmer
{
    /// <summary>An agent that allocates or deletes more than this in one <see cref="_period"/> is under load.</summary>
    private const long LoadBytes = 32 * 1024 * 1024;

    /// <summary>Without load, the young generation is collected when it has reached this size.</summary>
    private const long IdleYoungBytes = 1024 * 1024;

    /// <summary>The runtime releases a free region after it has been unused for 20 collections.</summary>
    private const int AgeingCollections = 24;

    private static readonly TimeSpan _period = TimeSpan.FromSeconds(10);

    /// <summary>Compacting stops all threads for a few times as long as marking takes, and Raft's heartbeats must not be late.</summary>
    private static readonly TimeSpan _markingMax = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan _ageingInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs until it is cancelled, and then completes normally.</summary>
    /// <param name="supersededBytes">Returns the sum of all data that was replaced or deleted. A large deletion allocates little.</param>
    public static async Task RunAsync(IHeap heap, Func<long> supersededBytes, TimeProvider time, CancellationToken cancellationToken)
    {
        bool hadLoad = false;
        long collectedAt = heap.TotalAllocatedBytes;
        long supersededBefore = supersededBytes();
        try
        {
            while (true)
            {
                long before = heap.TotalAllocatedBytes;
                await Task.Delay(_period, time, cancellationToken).ConfigureAwait(false);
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
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The agent is stopping.
        }
    }

    private static async Task TrimAsync(IHeap heap, TimeProvider time, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        await heap.CollectAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        if (time.GetElapsedTime(started) <= _markingMax)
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
