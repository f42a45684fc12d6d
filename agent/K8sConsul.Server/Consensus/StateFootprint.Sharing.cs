using K8sConsul.MessagePack;

namespace K8sConsul.Server.Consensus;

/// <content>The parts that a snapshot repeats, and that the loaded state holds only once.</content>
public static partial class StateFootprint
{
    /// <summary>Shorter parts of a registration are counted each time, which spares ordinary records the search for them.</summary>
    private const int SharedPartBytesMin = 768;

    /// <summary>A version's record and its place in the tree, without the name of its key.</summary>
    private const int VersionBytes = 240;

    /// <summary>A version that is not the present value is also in the lookup by age.</summary>
    private const int RetiredVersionBytes = 200;

    /// <summary>A stamp without its author, and its place in the set that finds equal ones.</summary>
    private const int StampBytes = 80;

    /// <summary>A version takes its key and rule from other records, and all versions of one transaction have the same stamp.</summary>
    /// <param name="seen">The hashes of the parts of earlier records.</param>
    private static long BytesOfVersion(ReadOnlySpan<byte> version, HashSet<int> seen)
    {
        int keyBytes = Member(version, "Key"u8).Length;
        long bytes = VersionBytes + keyBytes;
        bool isPresentValue = Member(version, "ReplacedIndex"u8) is [0] && Member(version, "Operation"u8).EndsWith("set"u8);
        if (!isPresentValue)
        {
            // The key may be deleted, so that the version holds its name too.
            bytes += RetiredVersionBytes + (3L * keyBytes) + ObjectBytes + Member(version, "Value"u8).Length;
        }

        ReadOnlySpan<byte> stamp = Member(version, "Stamp"u8);
        ReadOnlySpan<byte> author = Member(stamp, "Author"u8);
        bytes += IsRepeated(stamp, owner: default, seen) ? 0 : StampBytes;
        return author.IsEmpty || IsRepeated(author, owner: default, seen) ? bytes : bytes + StampBytes + BytesOf(author);
    }

    /// <returns>What the estimate of a registration has counted for parts that earlier records have too.</returns>
    private static long BytesOfRepeatedParts(ReadOnlySpan<byte> record, HashSet<int> seen)
    {
        if (record.Length < SharedPartBytesMin)
        {
            return 0;
        }

        ReadOnlySpan<byte> node = Member(record, "Node"u8);
        ReadOnlySpan<byte> check = FirstItem(Member(record, "Checks"u8));
        return BytesIfRepeated(Member(record, "NodeMeta"u8), node, seen)
            + BytesIfRepeated(Member(record, "TaggedAddresses"u8), node, seen)
            + BytesIfRepeated(Member(record, "Address"u8), node, seen)
            + BytesIfRepeated(Member(check, "ServiceName"u8), owner: default, seen)
            + BytesIfRepeated(Member(check, "ServiceTags"u8), owner: default, seen);
    }

    private static long BytesIfRepeated(ReadOnlySpan<byte> part, ReadOnlySpan<byte> owner, HashSet<int> seen) =>
        part.Length >= SharedPartBytesMin && IsRepeated(part, owner, seen) ? part.Length + BytesOf(part) : 0;

    /// <param name="owner">Equal parts of different owners are not shared.</param>
    private static bool IsRepeated(ReadOnlySpan<byte> part, ReadOnlySpan<byte> owner, HashSet<int> seen)
    {
        var hash = new HashCode();
        hash.AddBytes(owner);
        hash.AddBytes(part);
        return !part.IsEmpty && !seen.Add(hash.ToHashCode());
    }

    private static long BytesOf(ReadOnlySpan<byte> value)
    {
        var reader = new MsgPackReader(value);
        return BytesOfValue(ref reader, isKey: false, depth: 0);
    }

    /// <returns>The encoded value; empty if there is no such member, or no map.</returns>
    private static ReadOnlySpan<byte> Member(ReadOnlySpan<byte> map, ReadOnlySpan<byte> name)
    {
        var reader = new MsgPackReader(map);
        if (map.IsEmpty || reader.PeekKind() != MsgPackKind.Map)
        {
            return default;
        }

        int count = reader.ReadMapHeader();
        ReadOnlySpan<byte> rest = reader.Remaining;
        for (int i = 0; i < count; i++)
        {
            var key = new MsgPackReader(TakeValue(ref rest));
            ReadOnlySpan<byte> value = TakeValue(ref rest);
            if (key.PeekKind() == MsgPackKind.Text && key.ReadTextBytes().SequenceEqual(name))
            {
                return value;
            }
        }

        return default;
    }

    private static ReadOnlySpan<byte> FirstItem(ReadOnlySpan<byte> list)
    {
        var reader = new MsgPackReader(list);
        if (list.IsEmpty || reader.PeekKind() != MsgPackKind.List || reader.ReadListHeader() == 0)
        {
            return default;
        }

        ReadOnlySpan<byte> items = reader.Remaining;
        return TakeValue(ref items);
    }

    /// <summary>The whole record was measured before, so each of its values is complete.</summary>
    private static ReadOnlySpan<byte> TakeValue(scoped ref ReadOnlySpan<byte> values)
    {
        MsgPackMeasure.Measure(values, out long length);
        ReadOnlySpan<byte> value = values[..(int)length];
        values = values[(int)length..];
        return value;
    }
}
