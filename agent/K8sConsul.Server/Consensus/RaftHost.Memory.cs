using K8sConsul.Api.Memory;
using K8sConsul.Raft;
using K8sConsul.Storage;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Consensus;

/// <summary>Makes room for the applier. It can refuse nothing, so others give way. At most it waits, which changes no result.</summary>
public sealed partial class RaftHost
{
    /// <summary>An entry is held as it was read, and decoded. A text takes twice its encoded size.</summary>
    private const int BytesPerEntryByte = 3;

    /// <summary>The part of the store's count that <see cref="Memory"/> has been told. Only the applier uses it.</summary>
    private long _notedSupersededBytes;

    private volatile bool _isUnloaded;
    private int _unloads;

    /// <summary>
    /// How often the state has been dropped. It changes after <see cref="Fault"/> and before the state. So a read has used a real state if
    /// it took this number, then found no fault, and finds the same number when it has ended.
    /// </summary>
    public int Unloads => Volatile.Read(ref _unloads);

    /// <summary>Null for a host whose memory nobody watches.</summary>
    public MemoryBudget? Memory
    {
        get;
        set
        {
            field = value;
            _store.OnGrowth = value is null ? null : () => MakeRoomWithinEntry(value.Pressure);
        }
    }

    /// <summary>A small entry, such as the deletion of a tree, can allocate much. Only the leader knows that from its rehearsal.</summary>
    private static void MakeRoomWithinEntry(MemoryPressure pressure)
    {
        // Applying cannot await. This blocks only while the heap is nearly full, and the pool adds a thread for a blocked task at once.
        pressure.MakeRoomAsync(bytes: 0).AsTask().GetAwaiter().GetResult();
    }

    private ValueTask MakeRoomAsync(ReadOnlySpan<RaftEntry> entries)
    {
        if (Memory is null)
        {
            return ValueTask.CompletedTask;
        }

        long bytes = 0;
        foreach (RaftEntry entry in entries)
        {
            bytes += entry.SizeBytes;
        }

        return AwaitRoomAsync(Memory.Pressure.MakeRoomAsync(bytes * BytesPerEntryByte));
    }

    private async ValueTask AwaitRoomAsync(ValueTask<bool> room)
    {
        if (await room.ConfigureAwait(false))
        {
            return;
        }

        // A snapshot that is being written keeps all that is replaced meanwhile. It is not ended, because the next one would need as long.
        await _snapshotting.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        _snapshotting.Release();
    }

    /// <summary>Loads the leader's snapshot beside the present state if both fit, and otherwise in its place.</summary>
    private async Task InstallSnapshotAsync(SnapshotMeta meta)
    {
        long stateBytes = await LongWork.RunAsync(() => EstimateState(meta), CancellationToken.None).ConfigureAwait(false);
        if (Memory is null || await Memory.Data.HasRoomForAsync(stateBytes).ConfigureAwait(false))
        {
            await LongWork.RunAsync(() => LoadSnapshot(meta), CancellationToken.None).ConfigureAwait(false);
            return;
        }

        // A snapshot of this server's own would keep the old state alive, and none may be taken of the empty one.
        await _snapshotting.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            LogUnloading(meta.Last.Index.Value);
            Unload();

            // This ends the responses that still read the old state, if they are in the way. The snapshot must be loaded in any case.
            Memory.Pressure.NoteSuperseded(Memory.Data.Bytes);
            await Memory.Data.HasRoomForAsync(stateBytes).ConfigureAwait(false);
            await LongWork.RunAsync(() => LoadSnapshot(meta), CancellationToken.None).ConfigureAwait(false);
            _isUnloaded = false;
            _viewChanged.Set();
        }
        finally
        {
            _snapshotting.Release();
        }
    }

    private void Unload()
    {
        _isUnloaded = true;
        Interlocked.Increment(ref _unloads);
        _store.Unload();
        _applied = _applied with { State = _store.Current };
    }

    private long EstimateState(SnapshotMeta meta)
    {
        using ISnapshotReader file = _storage.Snapshots.Open(meta);
        using var state = new StoredSnapshotStream(file);
        return StateFootprint.Estimate(state, sharesParts: true, CancellationToken.None);
    }

    private void NoteSuperseded()
    {
        Memory?.Pressure.NoteSuperseded(_store.SupersededBytes - _notedSupersededBytes);
        _notedSupersededBytes = _store.SupersededBytes;
    }

    [LoggerMessage(
        1096,
        LogLevel.Warning,
        "the leader's snapshot does not fit beside the present state; forwarding reads until it is loaded: index={Index}")]
    private partial void LogUnloading(ulong index);
}
