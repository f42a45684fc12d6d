using System.Buffers;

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
        buffer.Write(new SnapshotHeader(snapshot.AppliedIndex, snapshot.HighestMarkedVersion()).Encode());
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
}
