using K8sConsul.Api.Memory;

namespace K8sConsul.Agent.Http;

/// <summary>
/// Holds back new connections while the heap is nearly full. Each allocates before its first request is admitted, and thousands can arrive
/// at once. Thread-safe.
/// </summary>
internal sealed class AcceptPace(MemoryPressure pressure, TimeProvider time)
{
    /// <summary>So many pass after each wait that has timed out. They wait in line, so their waits would otherwise add up.</summary>
    private const int BatchSize = 128;

    /// <summary>A connection may be that of a session's renewal or of a liveness probe.</summary>
    private static readonly TimeSpan _waitMax = TimeSpan.FromSeconds(2);

    private int _leftInBatch;

    public async Task WaitAsync()
    {
        // The connections before this one are queued in the thread pool, and have not allocated yet.
        await Task.Yield();
        if (Volatile.Read(ref _leftInBatch) > 0 && Interlocked.Decrement(ref _leftInBatch) >= 0)
        {
            return;
        }

        Task room = pressure.WaitForRoomAsync(CancellationToken.None).AsTask();
        await room.WaitAsync(_waitMax, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!room.IsCompleted)
        {
            Volatile.Write(ref _leftInBatch, BatchSize - 1);
        }
    }
}
