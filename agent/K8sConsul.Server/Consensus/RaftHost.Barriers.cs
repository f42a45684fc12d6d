using K8sConsul.Raft;
using K8sConsul.State;

namespace K8sConsul.Server.Consensus;

/// <summary>
/// The state at a barrier. Each server applies entries in batches of its own, and publishes only the state at the end of a batch. A barrier
/// is a position in the log at which several servers can be asked to publish.
/// </summary>
public sealed partial class RaftHost
{
    private BarrierWatch? _barrierWatch;

    /// <summary>
    /// Waits for the next entry without a command that this server applies above an index. The wait has begun when this method returns.
    /// There is one wait at a time: a second call replaces the first, which then ends only by its timeout or its token.
    /// </summary>
    /// <returns>That entry, and the state that ends at it.</returns>
    /// <exception cref="TimeoutException">No such entry was applied in time. A snapshot from the leader may have covered it.</exception>
    internal async Task<(EntryId Barrier, StateSnapshot State)> StateAtBarrierAsync(
        ulong afterIndex, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var watch = new BarrierWatch(afterIndex);
        Volatile.Write(ref _barrierWatch, watch);
        try
        {
            return await watch.Reached.Task.WaitAsync(timeout, _time, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.CompareExchange(ref _barrierWatch, value: null, watch);
        }
    }

    /// <summary>Called by the applier, before it applies the next entry of the batch.</summary>
    private void OnBarrierApplied(EntryId barrier)
    {
        if (Volatile.Read(ref _barrierWatch) is { } watch && barrier.Index.Value > watch.AfterIndex)
        {
            _store.Publish();
            watch.Reached.TrySetResult((barrier, _store.Current));
        }
    }

    private sealed class BarrierWatch(ulong afterIndex)
    {
        public ulong AfterIndex => afterIndex;

        public TaskCompletionSource<(EntryId Barrier, StateSnapshot State)> Reached { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
