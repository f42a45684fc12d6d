using K8sConsul.MessagePack;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Migration;

/// <summary>Converts between the bytes of a snapshot and its records, without decoding them and without holding them all.</summary>
public static class RecordStream
{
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
}
