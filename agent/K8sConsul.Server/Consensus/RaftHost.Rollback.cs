using K8sConsul.Raft;
using K8sConsul.Storage;
using K8sConsul.Timing;

namespace K8sConsul.Server.Consensus;

/// <summary>
/// Keeps a rollback to release 2.3 possible. That release needs far more memory for some entries. Once this server has applied more of
/// them than that release could replay, it takes a snapshot at once, and drops the log before it, so that no follower gets them either.
/// </summary>
public sealed partial class RaftHost
{
    /// <summary>An ordinary entry costs up to this much, and <see cref="OrdinaryBytesPerByte"/> for each of its bytes.</summary>
    private const int OrdinaryBytes = 32 * 1024;
    private const int OrdinaryBytesPerByte = 8;

    /// <summary>What the costly entries after the last snapshot would cost release 2.3, and the last of them. Applier only.</summary>
    private long _costlyBytes;
    private ulong _lastCostlyRun;

    /// <summary>The last entry that a snapshot must cover before a rollback.</summary>
    private ulong _costlyIndex;

    /// <summary>The <see cref="_costlyIndex"/> for which the log was last dropped. Only the snapshot loop uses it.</summary>
    private ulong _droppedCostlyIndex;

    private bool HasCostlyEntries => Volatile.Read(ref _costlyIndex) > Volatile.Read(ref _lastSnapshotIndex);

    /// <summary>Ordinary entries do not count. Release 2.3 replays as many of them after its own restarts.</summary>
    private static bool IsCostly(RaftEntry entry, long release23Bytes) =>
        release23Bytes > OrdinaryBytes + ((long)OrdinaryBytesPerByte * entry.Data.Length);

    /// <summary>Release 2.3 frees nothing within a run of entries, so their costs add up.</summary>
    /// <param name="index">The last entry of the run, which is published already.</param>
    private void NoteCostlyRun(ulong index, long release23Bytes)
    {
        if (Volatile.Read(ref _lastSnapshotIndex) >= _lastCostlyRun)
        {
            _costlyBytes = 0;
        }

        _lastCostlyRun = index;
        _costlyBytes += release23Bytes;
        if (_costlyBytes > _options.RoomForEntries())
        {
            _costlyBytes = 0;
            Volatile.Write(ref _costlyIndex, index);
            _snapshotScheduleChanged.Set();
        }
    }

    private async Task DropCostlyEntriesAsync()
    {
        ulong index = Volatile.Read(ref _costlyIndex);
        if (index > _droppedCostlyIndex && index <= Volatile.Read(ref _lastSnapshotIndex))
        {
            _droppedCostlyIndex = index;
            await ReportAsync(static node => node.ReleaseLog()).ConfigureAwait(false);
        }
    }

    /// <summary>The stop for a rollback may come before the snapshot loop has done its work. Call it after that loop has ended.</summary>
    private async Task CoverCostlyEntriesAtStopAsync()
    {
        AppliedPoint applied = _applied;
        if (!HasCostlyEntries || applied.IsRestoring || _storageFailure is not null)
        {
            return;
        }

        try
        {
            await LongWork.RunAsync(() => WriteSnapshot(applied), CancellationToken.None).ConfigureAwait(false);
        }
        catch (StorageException failure)
        {
            LogSnapshotFailed(failure.Message);
        }
    }
}
