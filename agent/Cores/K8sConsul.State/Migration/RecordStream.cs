using System.Buffers;
using K8sConsul.MessagePack;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Migration;

/// <summary>Converts between the bytes of a snapshot and its records, without decoding them and without holding them all.</summary>
public static class RecordStream
{
    private const int ChunkBytes = 32 * 1024;

    /// <exception cref="MsgPackFormatException">The bytes do not begin with a header, or the snapshot needs a newer release.</exception>
    public static SnapshotHeader HeaderOf(ReadOnlySpan<byte> start)
    {
        var reader = new MsgPackReader(start);
        return start.IsEmpty ? throw new MsgPackFormatException("the snapshot is empty") : SnapshotHeader.Read(ref reader);
    }

    /// <summary>
    /// The records after the header. A record is valid until the next one is asked for. If the snapshot is one piece, all records are
    /// slices of it, and stay valid.
    /// </summary>
    /// <exception cref="MsgPackFormatException">A record is malformed, too large or cut off.</exception>
    public static IEnumerable<StateRecord> Split(IEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        var splitter = new RecordSplitter();
        foreach (StateRecord record in pieces.SelectMany(splitter.Feed))
        {
            yield return record;
        }

        splitter.Finish();
    }

    /// <summary>The pieces of a snapshot with these records.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Join(SnapshotHeader header, IEnumerable<StateRecord> records)
    {
        yield return header.Encode();
        foreach (StateRecord record in records)
        {
            yield return new[] { (byte)record.Type };
            yield return record.Body;
        }
    }

    /// <summary>As <see cref="Join"/>, for a reader that has a cost for each piece. A chunk is valid until the next is asked for.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> InChunks(SnapshotHeader header, IEnumerable<StateRecord> records)
    {
        var chunk = new ArrayBufferWriter<byte>(2 * ChunkBytes);
        foreach (ReadOnlyMemory<byte> piece in Join(header, records))
        {
            chunk.Write(piece.Span);
            if (chunk.WrittenCount >= ChunkBytes)
            {
                yield return chunk.WrittenMemory;
                chunk.ResetWrittenCount();
            }
        }

        yield return chunk.WrittenMemory;
    }
}
