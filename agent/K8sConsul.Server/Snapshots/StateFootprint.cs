using K8sConsul.MessagePack;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Snapshots;

/// <summary>Estimates how much memory the state in a snapshot will take, without building it.</summary>
/// <remarks>The constants are measured. <c>StateFootprintTests</c> compares the estimate with the heap, for several kinds of data.</remarks>
internal static class StateFootprint
{
    /// <summary>A key's record and its place in the tree.</summary>
    private const int KeyBytes = 200;

    /// <summary>Any other record takes this and its encoded length, which grows with the number of its fields and so of its indexes.</summary>
    private const int RecordBytes = 190;

    /// <summary>Each name of a service has a record of its index, and tallies that the snapshot does not contain.</summary>
    private const int TallyBytes = 450;

    /// <summary>The header of a string, an array or a map.</summary>
    private const int ObjectBytes = 24;

    /// <summary>The limit of the reader of snapshots. A longer record is refused there.</summary>
    private const int RecordBytesMax = 64 * 1024 * 1024;

    /// <summary>Reads <paramref name="state"/> from its start. It stops at damage, which the restore itself reports.</summary>
    public static long Estimate(Stream state, CancellationToken cancellationToken)
    {
        state.Position = 0;
        byte[] buffer = new byte[2 * RestoreCommand.PieceBytes];
        int filled = 0;
        long total = 0;

        // The header stands alone. Every record after it follows a byte that says what it is.
        int typeBytes = 0;
        while (state.ReadAtLeast(buffer.AsSpan(filled), buffer.Length - filled, throwOnEndOfStream: false) is > 0 and var read)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Span<byte> rest = buffer.AsSpan(0, filled + read);
            while (rest.Length > typeBytes && MsgPackMeasure.Measure(rest[typeBytes..], out long length) == MsgPackExtent.Complete)
            {
                bool isKey = typeBytes > 0 && (CommandType)rest[0] is CommandType.Kv or CommandType.Tombstone;
                var reader = new MsgPackReader(rest.Slice(typeBytes, (int)length));
                total += (isKey ? KeyBytes : RecordBytes + length) + BytesOfValue(ref reader, isKey);
                total += typeBytes > 0 && (CommandType)rest[0] == CommandType.Index ? TallyBytes : 0;
                rest = rest[(typeBytes + (int)length)..];
                typeBytes = 1;
            }

            rest.CopyTo(buffer);
            filled = rest.Length;
            if (filled == buffer.Length && filled <= RecordBytesMax)
            {
                Array.Resize(ref buffer, 2 * filled);
            }
        }

        return total;
    }

    /// <summary>Texts take two bytes for each character. The name of a key is also held as bytes, and its value only as bytes.</summary>
    private static long BytesOfValue(ref MsgPackReader reader, bool isKey)
    {
        long bytes = 0;
        switch (reader.PeekKind())
        {
            case MsgPackKind.Map:
                for (int left = reader.ReadMapHeader(); left > 0; left--)
                {
                    bool isBinary = ReadsValueName(ref reader) && isKey && reader.PeekKind() is MsgPackKind.Text or MsgPackKind.Bytes;
                    bytes += isBinary ? ObjectBytes + reader.ReadBytesSpan().Length : BytesOfValue(ref reader, isKey);
                }

                return bytes;
            case MsgPackKind.List:
                for (int left = reader.ReadListHeader(); left > 0; left--)
                {
                    bytes += IntPtr.Size + BytesOfValue(ref reader, isKey);
                }

                return bytes;
            case MsgPackKind.Text or MsgPackKind.Bytes:
                int length = reader.ReadBytesSpan().Length;
                return length == 0 ? 0 : ObjectBytes + ((isKey ? 3L : 2L) * length);
            default:
                reader.Skip();
                return 0;
        }
    }

    /// <summary>Reads the name of a member, and says whether it is <c>Value</c>.</summary>
    private static bool ReadsValueName(ref MsgPackReader reader)
    {
        if (reader.PeekKind() == MsgPackKind.Text)
        {
            return reader.ReadTextBytes().SequenceEqual("Value"u8);
        }

        reader.Skip();
        return false;
    }
}
