using K8sConsul.Raft;
using K8sConsul.Simulation.Bugs;
using K8sConsul.Storage;

namespace K8sConsul.Simulation.World;

/// <summary>The work of the disk: saves, and snapshots that are taken, sent and received.</summary>
internal sealed partial class SimulatedHost
{
    private readonly Queue<(Ready Ready, Task Durable)> _saves = new();
    private readonly Queue<object> _snapshotWork = new();

    /// <summary>How many saves the running flush ends. A save that comes during a slow flush waits for the next one.</summary>
    private int _savesInFlush;
    private IIncomingSnapshot? _incoming;
    private SnapshotMeta? _incomingMeta;

    /// <summary>A flush that begins before the time named takes this much longer. It outlasts a restart.</summary>
    public (long Extra, long Until) SlowDisk { get; set; }

    bool IRaftShell.IsOutOfSpace => _log.IsOutOfSpace;

    /// <summary>Writes a snapshot of what is applied, unless the last one is that, or the host is down or paused.</summary>
    public void TakeSnapshot()
    {
        if (IsUp && !IsPaused)
        {
            Call(loop => WriteSnapshot(loop.Node));
        }
    }

    bool IRaftShell.Save(Ready ready)
    {
        _observer.OnSaving(ready);
        if (!ready.Entries.IsEmpty && ready.Entries.Span[0].Index <= _log.Last.Index)
        {
            _world.Coverage.Hit("conflicting entries replaced");
        }

        Task durable = _log.AppendAsync(LogWrite.From(ready));
        bool isDurable = (durable.IsCompletedSuccessfully && _saves.Count == 0) || _options.Bug == Bug.AcknowledgeBeforeSaving;
        if (!isDurable)
        {
            _saves.Enqueue((ready, durable));
        }

        if (ready.CompactTo is { } entry)
        {
            _world.Coverage.Hit("log compacted");

            // A failure shows at the next save too, which the log refuses then.
            _ = _log.CompactAsync(entry).ContinueWith(static task => task.Exception, TaskScheduler.Default);
        }

        BeginFlush();
        return isDurable;
    }

    void IRaftShell.TransferSnapshots(Ready ready)
    {
        for (int i = 0; i < ready.SnapshotReads.Count; i++)
        {
            _snapshotWork.Enqueue(ready.SnapshotReads[i]);
        }

        if (ready.SnapshotWrite is { } write)
        {
            _snapshotWork.Enqueue(write);
        }

        BeginSnapshotIo();
    }

    private void BeginFlush()
    {
        if (_flush.IsUnderWay)
        {
            return;
        }

        bool isSlow = SlowDisk.Until > _world.Now;
        _savesInFlush = isSlow ? _saves.Count : int.MaxValue;
        _flush.Begin(_world.DurationOf(HostWork.Flush) + (isSlow ? SlowDisk.Extra : 0));
    }

    private void Flush()
    {
        _log.FlushOnce();
        if (_log.IsOutOfSpace)
        {
            _world.Coverage.Hit("write waits for room on a full disk");
            _observer.OnOutOfSpace();
        }

        for (int i = 0; i < _savesInFlush && _saves.TryPeek(out (Ready Ready, Task Durable) save) && save.Durable.IsCompleted; i++)
        {
            save.Durable.GetAwaiter().GetResult();
            _saves.Dequeue();
            _loop!.OnDurable(save.Ready);
        }

        // Writes that queued behind a slow flush, or behind one that waited for room, need a flush of their own.
        if (_log.IsOutOfSpace || _saves.Count > 0)
        {
            BeginFlush();
        }
    }

    private void WriteSnapshot(RaftNode node)
    {
        LogIndex applied = Applied.Last.Index;
        if (applied <= node.Stats().LastSnapshot.Index)
        {
            return;
        }

        EntryId claimed = Applied.Last;
        if (_options.Bug == Bug.SnapshotClaimsTooMuch && node.CommitIndex > applied && _log.Last.Index > applied)
        {
            claimed = new EntryId(_log.TermAt(applied.Next), applied.Next);
        }

        try
        {
            using ISnapshotWriter writer = _storage!.Snapshots.Create(claimed, Applied.Configuration, Applied.ConfigurationIndex);
            foreach (ReadOnlyMemory<byte> piece in K8sConsul.State.Snapshots.SnapshotWriter.Write(State))
            {
                writer.Write(piece.Span);
            }

            SnapshotMeta meta = writer.Publish();
            _world.Coverage.Hit("snapshot taken");
            _observer.OnSnapshotTaken(meta);
            if (claimed == Applied.Last)
            {
                node.Applied(applied);
                node.SnapshotTaken(meta);
            }
        }
        catch (StorageException) when (!Disk.IsOff)
        {
            // The real host logs it and tries again later.
            _world.Coverage.Hit("snapshot failed on the disk");
        }
    }

    private void BeginSnapshotIo()
    {
        if (_snapshotWork.Count > 0 && !_snapshotIo.IsUnderWay)
        {
            _snapshotIo.Begin(_world.DurationOf(HostWork.SnapshotIo));
        }
    }

    private void TransferNextChunk()
    {
        object work = _snapshotWork.Dequeue();
        if (work is SnapshotReadRequest read)
        {
            ReadChunk(read);
        }
        else
        {
            WriteChunk((SnapshotWriteRequest)work);
        }

        BeginSnapshotIo();
    }

    private void ReadChunk(SnapshotReadRequest request)
    {
        try
        {
            using ISnapshotReader file = _storage!.Snapshots.Open(request.Snapshot);
            byte[] data = new byte[request.Length];
            int read = file.Read(request.Offset, data);
            _reports.Enqueue(node => node.SnapshotChunkRead(request, data.AsMemory(0, read)));
        }
        catch (StorageException failure) when (!Disk.IsOff)
        {
            _world.Coverage.Hit("snapshot to be sent cannot be read");
            _reports.Enqueue(node => node.SnapshotChunkReadFailed(request, failure.Message));
        }
    }

    private void WriteChunk(SnapshotWriteRequest request)
    {
        try
        {
            if (_incoming is null || _incomingMeta != request.Snapshot)
            {
                _incoming?.Dispose();
                _incoming = _storage!.Snapshots.Receive(request.Snapshot);
                _incomingMeta = request.Snapshot;
            }

            _incoming.Write(request.Offset, request.Data.Span);
            if (request.IsLast)
            {
                _incoming.Publish();
                _incoming.Dispose();
                _incoming = null;
                _incomingMeta = null;
            }

            _reports.Enqueue(node => node.SnapshotChunkWritten(request));
        }
        catch (StorageException failure) when (!Disk.IsOff)
        {
            _world.Coverage.Hit("received snapshot cannot be written");
            _incoming?.Dispose();
            _incoming = null;
            _incomingMeta = null;
            _reports.Enqueue(node => node.SnapshotChunkWriteFailed(request, failure.Message));
        }
    }
}
