using K8sConsul.Api.Memory;
using K8sConsul.Raft;

namespace K8sConsul.Server.Consensus;

/// <summary>Makes room for the applier. It can refuse nothing, so others give way. At most it waits, which changes no result.</summary>
public sealed partial class RaftHost
{
    /// <summary>An entry is held as it was read, and decoded. A text takes twice its encoded size.</summary>
    private const int BytesPerEntryByte = 3;

    /// <summary>The part of the store's count that <see cref="Memory"/> has been told. Only the applier uses it.</summary>
    private long _notedSupersededBytes;

    /// <summary>Null for a host whose memory nobody watches.</summary>
    public MemoryBudget? Memory { get; set; }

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

    private void NoteSuperseded()
    {
        Memory?.Pressure.NoteSuperseded(_store.SupersededBytes - _notedSupersededBytes);
        _notedSupersededBytes = _store.SupersededBytes;
    }
}
