using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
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
        byte[] pending = [];
        int pendingBytes = 0;

        // The header has no type byte; all records after it have one.
        int typeBytes = 0;
        foreach (ReadOnlyMemory<byte> piece in pieces)
        {
            ReadOnlyMemory<byte> rest = piece;
            if (pendingBytes > 0)
            {
                Put(piece.Span, ref pending, pendingBytes);
                rest = pending.AsMemory(0, pendingBytes + piece.Length);
            }

            while (rest.Length > typeBytes && LengthOf(rest.Span[typeBytes..]) is { } length)
            {
                if (typeBytes > 0)
                {
                    yield return new StateRecord((CommandType)rest.Span[0], rest.Slice(typeBytes, length));
                }

                rest = rest[(typeBytes + length)..];
                typeBytes = 1;
            }

            if (rest.Length > SnapshotReader.RecordBytesMax)
            {
                throw new MsgPackFormatException($"a record of the snapshot exceeds {SnapshotReader.RecordBytesMax} bytes");
            }

            Put(rest.Span, ref pending, offset: 0);
            pendingBytes = rest.Length;
        }

        if (pendingBytes > 0)
        {
            throw new MsgPackFormatException("the snapshot ends within a record");
        }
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

    /// <returns>Null if the value is incomplete.</returns>
    private static int? LengthOf(ReadOnlySpan<byte> value) => MsgPackMeasure.Measure(value, out long length) switch
    {
        MsgPackExtent.Incomplete => null,
        MsgPackExtent.Invalid => throw new MsgPackFormatException("a record of the snapshot is no MessagePack value"),
        _ => (int)length,
    };

    private static void Put(ReadOnlySpan<byte> bytes, ref byte[] buffer, int offset)
    {
        if (buffer.Length < offset + bytes.Length)
        {
            Array.Resize(ref buffer, Math.Max(buffer.Length * 2, offset + bytes.Length));
        }

        bytes.CopyTo(buffer.AsSpan(offset));
    }
}
