using System.Buffers;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Commands;

namespace K8sConsul.State.Snapshots;

/// <summary>
/// The state as a stream of records in the layout of Consul's <c>state.bin</c>: a header map with <c>LastIndex</c>, then
/// a type byte and a MessagePack map per record.
/// </summary>
public static class SnapshotWriter
{
    /// <summary>Chunks are handed out when they reach this size, so that a snapshot never stands in memory as a whole.</summary>
    private const int ChunkBytes = 64 * 1024;

    /// <summary>The snapshot in pieces. A piece is valid until the next one is asked for.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Write(StateSnapshot snapshot)
    {
        var buffer = new ArrayBufferWriter<byte>(2 * ChunkBytes);
        WriteHeader(buffer, snapshot);
        foreach (SnapshotForm form in Schema.SnapshotForms)
        {
            foreach (int written in form.Write(buffer, snapshot.Tables))
            {
                if (written >= ChunkBytes)
                {
                    yield return buffer.WrittenMemory;
                    buffer.ResetWrittenCount();
                }
            }
        }

        yield return buffer.WrittenMemory;
    }

    /// <summary>
    /// A format version above that of release 2.0 stands under a key that is a number. That release expects only text keys, so it
    /// refuses the snapshot instead of skipping the fields that it does not know.
    /// </summary>
    private static void WriteHeader(ArrayBufferWriter<byte> buffer, StateSnapshot snapshot)
    {
        var writer = new MsgPackWriter(buffer);
        long version = snapshot.HighestMarkedVersion();
        writer.WriteMapHeader(version > 0 ? 2 : 1);
        if (version > 0)
        {
            writer.WriteInt(StateCommand.VersionPrefix);
            writer.WriteInt(version);
        }

        writer.Field("LastIndex"u8, snapshot.AppliedIndex);
    }
}
