using System.Buffers;
using K8sConsul.MessagePack;
using K8sConsul.Raft;
using K8sConsul.State;
using K8sConsul.Storage;
using SnapshotReader = K8sConsul.State.Snapshots.SnapshotReader;

namespace K8sConsul.Server.Consensus;

/// <summary>Reads the state out of a stored snapshot. Simulated servers do it by this code too.</summary>
internal static class SnapshotLoading
{
    private const int ReadBufferBytes = 1024 * 1024;

    /// <exception cref="StorageException">The snapshot cannot be read.</exception>
    /// <exception cref="StateInvariantException">Its bytes are whole and hold no state.</exception>
    public static StateSnapshot Load(ISnapshotStore snapshots, SnapshotMeta meta)
    {
        using ISnapshotReader file = snapshots.Open(meta);
        return Read(file, new SnapshotReader());
    }

    /// <summary>Decodes every record, with memory for only a few of them.</summary>
    /// <inheritdoc cref="Load" path="/exception"/>
    public static void Check(ISnapshotReader file) => Read(file, new SnapshotReader { DiscardsRecords = true });

    private static StateSnapshot Read(ISnapshotReader file, SnapshotReader reader)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ReadBufferBytes);
        try
        {
            long offset = 0;
            for (int read = file.Read(offset, buffer); read > 0; read = file.Read(offset, buffer))
            {
                reader.Feed(buffer.AsSpan(0, read));
                offset += read;
            }

            return reader.Finish();
        }
        catch (MsgPackFormatException damage)
        {
            throw new StateInvariantException($"snapshot {file.Meta.Last} passed its checksum and cannot be read: {damage.Message}");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
