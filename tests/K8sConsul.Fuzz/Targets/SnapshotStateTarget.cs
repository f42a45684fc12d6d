using System.Buffers;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.MessagePack;
using K8sConsul.State;
using K8sConsul.State.Migration;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Fuzz;

/// <summary>Restores a state from <c>state.bin</c>. A server that has accepted a state must be able to save it and start from it.</summary>
internal static class SnapshotStateTarget
{
    public static void Run(byte[] input)
    {
        StateSnapshot state;
        try
        {
            state = Read(input);
        }
        catch (MsgPackFormatException)
        {
            return;
        }

        Read(Concatenate(SnapshotWriter.Write(state)));
    }

    /// <summary>Saved states, and each kind of their records alone, because short inputs run faster.</summary>
    public static IEnumerable<byte[]> Seeds()
    {
        byte[][] states = [.. TestData.Files("state.bin"), .. TestData.Files("mesh.bin"), .. SnapshotArchiveTarget.Archives().Select(Extract)];
        return [.. states, .. states.SelectMany(SingleRecords)];
    }

    public static byte[] Concatenate(IEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (ReadOnlyMemory<byte> piece in pieces)
        {
            output.Write(piece.Span);
        }

        return output.WrittenSpan.ToArray();
    }

    private static StateSnapshot Read(byte[] bytes)
    {
        var reader = new SnapshotReader();
        foreach (byte[] piece in bytes.Chunk(100))
        {
            reader.Feed(piece);
        }

        return reader.Finish();
    }

    private static byte[] Extract(byte[] archive)
    {
        using var state = new MemoryStream();
        Require.That(SnapshotArchive.TryRead(new MemoryStream(archive), state, int.MaxValue, out string error) is not null, error);
        return state.ToArray();
    }

    private static IEnumerable<byte[]> SingleRecords(byte[] state) => RecordStream.Split([state])
        .DistinctBy(record => record.Type)
        .Select(record => Concatenate(RecordStream.Join(RecordStream.HeaderOf(state), [record])));
}
