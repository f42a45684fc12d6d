using K8sConsul.Raft;
using K8sConsul.State;
using K8sConsul.State.Snapshots;
using K8sConsul.Storage;
using K8sConsul.Timing;

namespace K8sConsul.Server.Consensus;

/// <summary>Snapshots: taken from an immutable version of the state while writes go on, and carried to peers that are far behind.</summary>
public sealed partial class RaftHost
{
    /// <summary>For a follower that is catching up from a snapshot, up to this many times the usual amount of log is kept.</summary>
    private const int CatchUpLogFactor = 8;

    /// <summary>A timer accepts no more.</summary>
    private static readonly TimeSpan _snapshotPauseMax = TimeSpan.FromDays(49);

    private readonly SemaphoreSlim _snapshotting = new(1, 1);
    private readonly LongWork _transfers = new();
    private readonly ChangeSignal _snapshotScheduleChanged = new();
    private volatile SnapshotSchedule _schedule;

    /// <summary>Owned by the loop.</summary>
    private readonly Dictionary<SnapshotMeta, OutgoingSnapshot> _outgoing = [];
    private IIncomingSnapshot? _incoming;
    private SnapshotMeta? _incomingMeta;
    private ulong _lastSnapshotIndex;

    /// <summary>Where the last snapshot was taken or loaded, and its size.</summary>
    private volatile SnapshotPoint _lastSnapshot = new(LogBytes: 0, Restores: 0, SizeBytes: 0);

    /// <summary>Takes over the snapshot threshold, the snapshot interval and the number of trailing entries, and nothing else.</summary>
    public void ReconfigureSnapshots(RaftHostOptions options)
    {
        TimeSpan former = _schedule.Interval;
        _schedule = new SnapshotSchedule(options);
        if (options.SnapshotInterval != former)
        {
            _snapshotScheduleChanged.Set();
        }
    }

    /// <summary>Takes a snapshot of what is applied now, unless the last one is that.</summary>
    /// <exception cref="StorageException">It cannot be written.</exception>
    public async Task TakeSnapshotAsync(CancellationToken cancellationToken)
    {
        await _snapshotting.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            long started = _time.GetTimestamp();
            AppliedPoint applied = _applied;
            _metrics.FsmSnapshot.Since(started);
            if (applied.Last.Index.Value <= Volatile.Read(ref _lastSnapshotIndex) || applied.IsRestoring)
            {
                return;
            }

            SnapshotMeta meta = await LongWork.RunAsync(() => WriteSnapshot(applied), cancellationToken).ConfigureAwait(false);
            Volatile.Write(ref _lastSnapshotIndex, applied.Last.Index.Value);
            _lastSnapshot = new SnapshotPoint(applied.LogBytes, applied.State.Restores, meta.SizeBytes);

            // A follower that lacks more than the snapshot has is better served with that.
            long trailingBytes = Math.Min(Math.Max(_options.SnapshotLogBytes, meta.SizeBytes), long.MaxValue / CatchUpLogFactor);
            LogIndex trailing = _storage.Log.FirstWithin(trailingBytes);
            LogIndex retainable = _storage.Log.FirstWithin(trailingBytes * CatchUpLogFactor);
            await ReportAsync(node =>
            {
                // The loop may have read the applied index just before the applier reached the snapshot's.
                node.Applied(meta.Last.Index);
                node.TrailingEntries = _schedule.TrailingEntries;
                node.SnapshotTaken(meta, trailing, retainable);
            }).ConfigureAwait(false);
            _metrics.TakeSnapshot.Since(started);
            LogSnapshotTaken(applied.Last.Index.Value, applied.Last.Term.Value);
        }
        finally
        {
            _snapshotting.Release();
        }
    }

    private SnapshotMeta WriteSnapshot(AppliedPoint applied)
    {
        long started = _time.GetTimestamp();
        using ISnapshotWriter writer = _storage.Snapshots.Create(applied.Last, applied.Configuration, applied.ConfigurationIndex);
        long created = _time.GetTimestamp();
        _metrics.SnapshotCreate.Between(started, created);
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(applied.State))
        {
            writer.Write(piece.Span);
        }

        _stateMachineMetrics.Persist.Since(created);
        SnapshotMeta meta = writer.Publish();
        _metrics.SnapshotPersist.Since(created);
        return meta;
    }

    private void LoadSnapshot(SnapshotMeta meta)
    {
        long started = _time.GetTimestamp();
        NoteSecondState(exists: true);
        _store.Replace(SnapshotLoading.Load(_storage.Snapshots, meta), meta.Last.Index.Value);
        NoteSecondState(exists: false);
        _metrics.FsmRestore.Since(started);
        _applied = new AppliedPoint(_store.Current, meta.Last, meta.Configuration, meta.ConfigurationIndex, IsRestoring: false) { LogBytes = _applied.LogBytes };
        _lastSnapshot = new SnapshotPoint(_applied.LogBytes, _store.Current.Restores, meta.SizeBytes);
        Volatile.Write(ref _lastSnapshotIndex, meta.Last.Index.Value);
        WakeReads(meta.Last.Index.Value);
    }

    void IRaftShell.TransferSnapshots(Ready ready)
    {
        foreach (SnapshotReadRequest request in ready.SnapshotReads)
        {
            if (!_outgoing.TryGetValue(request.Snapshot, out OutgoingSnapshot? file))
            {
                file = new OutgoingSnapshot(_storage.Snapshots, request.Snapshot);
                _outgoing.Add(request.Snapshot, file);
            }

            _background.Add(WatchStorageAsync(_transfers.QueueAsync(() => ReadChunk(file, request), CancellationToken.None)));
        }

        if (ready.SnapshotWrite is { } write)
        {
            _background.Add(WatchStorageAsync(_transfers.QueueAsync(() => WriteChunk(write), CancellationToken.None)));
        }
    }

    private void CloseSentSnapshots()
    {
        foreach ((SnapshotMeta meta, OutgoingSnapshot file) in _outgoing)
        {
            if (_hasEnded || !Node.IsSending(meta))
            {
                _outgoing.Remove(meta);
                _background.Add(_transfers.QueueAsync(file.Dispose, CancellationToken.None));
            }
        }
    }

    private void ReadChunk(OutgoingSnapshot file, SnapshotReadRequest request)
    {
        if (Quarantine.IsActive)
        {
            LogSnapshotSendFailed(request.Peer.ToString(), QuarantinedSnapshot);
            Report(node => node.SnapshotChunkReadFailed(request, QuarantinedSnapshot));
            return;
        }

        try
        {
            byte[] data = new byte[request.Length];
            int read = file.Read(request.Offset, data);
            Report(node => node.SnapshotChunkRead(request, data.AsMemory(0, read)));
        }
        catch (StorageException failure)
        {
            LogSnapshotSendFailed(request.Peer.ToString(), failure.Message);
            Report(node => node.SnapshotChunkReadFailed(request, failure.Message));
        }
    }

    /// <summary>The core asks for one piece at a time, so nothing here runs twice at once.</summary>
    private void WriteChunk(SnapshotWriteRequest request)
    {
        try
        {
            if (_incoming is null || _incomingMeta != request.Snapshot)
            {
                _incoming?.Dispose();
                _incoming = _storage.Snapshots.Receive(request.Snapshot);
                _incomingMeta = request.Snapshot;
            }

            _incoming.Write(request.Offset, request.Data.Span);
            if (request.IsLast)
            {
                // A published snapshot that cannot be loaded would stop this server now, and at each later start. The check builds no
                // state, because the new one may not fit beside the present one.
                _incoming.Publish(SnapshotLoading.Check);
                _incoming.Dispose();
                _incoming = null;
                _incomingMeta = null;
            }

            Report(node => node.SnapshotChunkWritten(request));
        }
        catch (Exception failure) when (failure is StorageException or StateInvariantException)
        {
            LogSnapshotReceiveFailed(failure.Message);
            _incoming?.Dispose();
            _incoming = null;
            _incomingMeta = null;
            Report(node => node.SnapshotChunkWriteFailed(request, failure.Message));
        }
    }

    /// <summary>
    /// A start replays what came after the last snapshot. Many entries take long, and so do few large ones, as those of a restore are; and after a
    /// restore the last snapshot is of a state that nobody needs any more.
    /// </summary>
    private bool IsSnapshotDue()
    {
        AppliedPoint applied = _applied;
        SnapshotPoint last = _lastSnapshot;
        return applied.Last.Index.Value >= Volatile.Read(ref _lastSnapshotIndex) + _schedule.Threshold
            || applied.LogBytes - last.LogBytes >= Math.Max(_options.SnapshotLogBytes, last.SizeBytes)
            || applied.State.Restores != last.Restores
            || HasCostlyEntries;
    }

    /// <param name="changed">Taken before the applier starts, so that its first entries can ask for a snapshot.</param>
    private async Task SnapshotLoopAsync(Task changed)
    {
        var random = new Random();
        try
        {
            while (true)
            {
                await WaitForSnapshotIntervalAsync(changed, 1 + random.NextDouble()).ConfigureAwait(false);
                changed = _snapshotScheduleChanged.Next;
                try
                {
                    if (IsSnapshotDue())
                    {
                        await TakeSnapshotAsync(_stopping.Token).ConfigureAwait(false);
                    }

                    await DropCostlyEntriesAsync().ConfigureAwait(false);
                    await EraseCaKeysAsync(_stopping.Token).ConfigureAwait(false);
                }
                catch (StorageException failure)
                {
                    LogSnapshotFailed(failure.Message);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Stopping was asked for.
        }
        catch (ConsensusException)
        {
            // The loop has ended; its own task carries the reason.
        }
        catch (Exception failure)
        {
            // Without snapshots, the log would grow until the disk is full.
            Stop(failure);
        }
    }

    /// <summary>A new interval ends the wait, because the former one may be hours. So does an entry that needs a snapshot.</summary>
    private async Task WaitForSnapshotIntervalAsync(Task changed, double factor)
    {
        var pause = TimeSpan.FromTicks(Math.Min((_schedule.Interval * factor).Ticks, _snapshotPauseMax.Ticks));
        await changed.WaitAsync(pause, _time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Token.ThrowIfCancellationRequested();
    }

    private sealed record SnapshotPoint(long LogBytes, int Restores, long SizeBytes);

    /// <summary>The options that can change while the host runs.</summary>
    private sealed class SnapshotSchedule(RaftHostOptions options)
    {
        public ulong Threshold { get; } = options.SnapshotThreshold;

        public TimeSpan Interval { get; } = options.SnapshotInterval;

        public int TrailingEntries { get; } = options.Raft.TrailingEntries;
    }
}
