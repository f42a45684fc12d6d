using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Server.Consensus;

/// <summary>Estimates how much memory the state in a snapshot will take, without building it.</summary>
/// <remarks>The constants are measured. <c>StateFootprintTests</c> compares the estimate with the heap for several kinds of data.</remarks>
public static partial class StateFootprint
{
    /// <summary>A key's record and its place in the tree.</summary>
    private const int KeyBytes = 200;

    /// <summary>A version or a deadline of a key has a second lookup, and further objects for its time and author.</summary>
    private const int KeyHistoryBytes = 300;

    /// <summary>Any other record takes this and its encoded length, which grows with the number of its fields and indexes.</summary>
    private const int RecordBytes = 190;

    /// <summary>Each name of a service has a record of its index, and tallies that the snapshot does not contain.</summary>
    private const int TallyBytes = 450;

    /// <summary>What a sidecar takes beyond another instance: the settings of its proxy, and its places in the mesh's indexes.</summary>
    private const int SidecarBytes = 600;

    /// <summary>The header of a string, an array or a map.</summary>
    private const int ObjectBytes = 24;

    /// <summary>The limit of the reader of snapshots. A longer record is refused there.</summary>
    private const int RecordBytesMax = 64 * 1024 * 1024;

    /// <summary>Reads <paramref name="state"/> from its start. It stops at damage, which the restore itself reports.</summary>
    /// <param name="sharesParts">False if a server may run release 2.3, whose records each keep a copy of what they repeat.</param>
    /// <exception cref="MsgPackFormatException">A record nests too deeply.</exception>
    public static long Estimate(Stream state, bool sharesParts, CancellationToken cancellationToken)
    {
        state.Position = 0;
        byte[] buffer = new byte[2 * RestoreCommand.PieceBytes];
        int filled = 0;
        long total = 0;
        HashSet<int> seenParts = [];

        // The header stands alone. Every record after it follows a byte that says what it is.
        int typeBytes = 0;
        while (state.ReadAtLeast(buffer.AsSpan(filled), buffer.Length - filled, throwOnEndOfStream: false) is > 0 and var read)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Span<byte> rest = buffer.AsSpan(0, filled + read);
            while (rest.Length > typeBytes && MsgPackMeasure.Measure(rest[typeBytes..], out long length) == MsgPackExtent.Complete)
            {
                CommandType? type = typeBytes > 0 ? (CommandType)rest[0] : null;
                ReadOnlySpan<byte> record = rest.Slice(typeBytes, (int)length);
                total += type switch
                {
                    CommandType.KvVersion when sharesParts => BytesOfVersion(record, seenParts),
                    CommandType.Register when sharesParts => BytesOfRecord(type, record) - BytesOfRepeatedParts(record, seenParts),
                    _ => BytesOfRecord(type, record),
                };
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

    /// <summary>What the records of one registration take. Zero if they cannot be encoded, which the API would refuse.</summary>
    public static long Estimate(RegisterCommand registration)
    {
        try
        {
            // An entry begins with the byte of its type, as a record of a snapshot does.
            byte[] entry = registration.EncodeWithoutVersion();
            return RecordBytes + BytesOf(entry.AsSpan(1));
        }
        catch (MsgPackFormatException)
        {
            return 0;
        }
    }

    /// <param name="type">Null for the header.</param>
    private static long BytesOfRecord(CommandType? type, ReadOnlySpan<byte> record)
    {
        bool isKeyHistory = type is CommandType.KvVersion or CommandType.KvDeadline;
        bool isKey = isKeyHistory || type is CommandType.Kv or CommandType.Tombstone;
        var reader = new MsgPackReader(record);
        long bytes = (isKey ? KeyBytes : RecordBytes + record.Length) + BytesOfValue(ref reader, isKey, depth: 0);
        return bytes + (isKeyHistory ? KeyHistoryBytes : 0) + (type == CommandType.Index ? TallyBytes : 0);
    }

    /// <summary>Texts take two bytes for each character. The name of a key is also held as bytes, and its value only as bytes.</summary>
    private static long BytesOfValue(ref MsgPackReader reader, bool isKey, int depth)
    {
        if (depth >= SnapshotReader.RecordDepthMax)
        {
            throw new MsgPackFormatException($"values nest deeper than {SnapshotReader.RecordDepthMax}");
        }

        long bytes = 0;
        switch (reader.PeekKind())
        {
            case MsgPackKind.Map:
                for (int left = reader.ReadMapHeader(); left > 0; left--)
                {
                    bytes += BytesOfMember(ref reader, isKey, depth + 1);
                }

                return bytes;
            case MsgPackKind.List:
                for (int left = reader.ReadListHeader(); left > 0; left--)
                {
                    bytes += IntPtr.Size + BytesOfValue(ref reader, isKey, depth + 1);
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

    private static long BytesOfMember(ref MsgPackReader reader, bool isKey, int depth)
    {
        if (reader.PeekKind() != MsgPackKind.Text)
        {
            reader.Skip();
            return BytesOfValue(ref reader, isKey, depth);
        }

        ReadOnlySpan<byte> name = reader.ReadTextBytes();
        if (isKey && name.SequenceEqual("Value"u8) && reader.PeekKind() is MsgPackKind.Text or MsgPackKind.Bytes)
        {
            return ObjectBytes + reader.ReadBytesSpan().Length;
        }

        if (name.SequenceEqual("Meta"u8) && reader.PeekKind() == MsgPackKind.Map)
        {
            return BytesOfMetadata(ref reader, depth + 1);
        }

        bool isDestination = name.SequenceEqual("DestinationServiceName"u8);
        long bytes = BytesOfValue(ref reader, isKey, depth);
        return isDestination && bytes > 0 ? bytes + SidecarBytes : bytes;
    }

    /// <summary>Unlike the names of fields, those of metadata are kept.</summary>
    private static long BytesOfMetadata(ref MsgPackReader reader, int depth)
    {
        long bytes = 0;
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            bytes += IntPtr.Size + BytesOfValue(ref reader, isKey: false, depth);
            bytes += IntPtr.Size + BytesOfValue(ref reader, isKey: false, depth);
        }

        return bytes;
    }
}
