using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using K8sConsul.Mesh.Serialization;
using K8sConsul.MessagePack;

namespace K8sConsul.Mesh;

/// <summary>Records as in Consul's snapshots. Reading skips unknown fields and throws only <see cref="MsgPackFormatException"/>.</summary>
public static class MeshPack
{
    private const byte Float32Code = 0xca;
    private const byte UInt64Code = 0xcf;

    public static void Write(MsgPackWriter writer, object? record) => WriteTree(writer, MeshTree.Encode(record, stored: true));

    public static T Read<T>(ref MsgPackReader reader)
        where T : IMeshRecord<T> => Decode(ReadTree(ref reader, depth: 0), static tree => MeshTree.Decode<T>(tree));

    /// <summary>Writes Consul's <c>ConfigEntryRequest</c>: a byte string that holds the kind, then a map with the entry.</summary>
    public static void WriteEntry(MsgPackWriter writer, ConfigEntry entry)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var request = new MsgPackWriter(buffer);
        request.WriteText(entry.Kind);
        request.WriteMapHeader(1);
        request.WriteText("Entry");

        // Consul wraps this one kind in a second byte string.
        Write(request, entry is ProxyDefaultsEntry ? Serialize(entry) : entry);
        writer.WriteRaw(buffer.WrittenSpan);
    }

    /// <summary>Reads what <see cref="WriteEntry"/> or Consul wrote. An unknown kind becomes an <see cref="OpaqueEntry"/>.</summary>
    public static ConfigEntry ReadEntry(ref MsgPackReader reader)
    {
        var request = new MsgPackReader(reader.ReadBytesSpan());
        string kind = request.ReadText();
        object? entry = ReadMap(ref request, depth: 0).GetValueOrDefault("Entry")
            ?? throw new MsgPackFormatException("a config entry record has no entry");
        if (entry is byte[] bytes)
        {
            var wrapped = new MsgPackReader(bytes);
            entry = ReadTree(ref wrapped, depth: 1);
        }

        return Decode(entry, tree => MeshTree.DecodeEntry(tree, strict: false, kind));
    }

    private static byte[] Serialize(ConfigEntry entry)
    {
        var buffer = new ArrayBufferWriter<byte>();
        Write(new MsgPackWriter(buffer), entry);
        return buffer.WrittenSpan.ToArray();
    }

    private static T Decode<T>(object? tree, Func<object?, T> decode)
    {
        try
        {
            return decode(tree);
        }
        catch (MeshFormatException failure)
        {
            throw new MsgPackFormatException(failure.Message);
        }
    }

    private static object? ReadTree(ref MsgPackReader reader, int depth)
    {
        if (depth > MsgPackReader.DepthMax)
        {
            throw new MsgPackFormatException($"values nest deeper than {MsgPackReader.DepthMax}");
        }

        return reader.TryReadNil() ? null : reader.PeekKind() switch
        {
            MsgPackKind.Map => ReadMap(ref reader, depth),
            MsgPackKind.List => ReadList(ref reader, depth),
            MsgPackKind.Bool => reader.ReadBool(),
            MsgPackKind.Integer when reader.Remaining is [UInt64Code, >= 0x80, ..] => reader.ReadUInt(),
            MsgPackKind.Integer => reader.ReadInt(),
            MsgPackKind.Float => ReadFloat(ref reader),
            _ => TextOrBytes(reader.ReadBytesSpan()),
        };
    }

    private static object TextOrBytes(ReadOnlySpan<byte> raw) => Utf8.IsValid(raw) ? Encoding.UTF8.GetString(raw) : raw.ToArray();

    private static double ReadFloat(ref MsgPackReader reader)
    {
        // Consul stores weights with 32 bits. Widening through text keeps 33.33 from becoming 33.33000183.
        bool isNarrow = reader.Remaining[0] == Float32Code;
        double number = reader.ReadDouble();
        return !double.IsFinite(number) ? throw new MsgPackFormatException("a number is not finite")
            : isNarrow ? double.Parse(((float)number).ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture)
            : number;
    }

    private static Dictionary<string, object?> ReadMap(ref MsgPackReader reader, int depth)
    {
        // The count comes from the input, so it only decides about the room for an ordinary record.
        const int CapacityMax = 16;
        int count = reader.ReadMapHeader();
        var map = new Dictionary<string, object?>(Math.Min(count, CapacityMax), StringComparer.Ordinal);
        for (int left = count; left > 0; left--)
        {
            map[reader.ReadText()] = ReadTree(ref reader, depth + 1);
        }

        return map;
    }

    private static List<object?> ReadList(ref MsgPackReader reader, int depth)
    {
        List<object?> list = [];
        for (int left = reader.ReadListHeader(); left > 0; left--)
        {
            list.Add(ReadTree(ref reader, depth + 1));
        }

        return list;
    }

    private static void WriteTree(MsgPackWriter writer, object? tree)
    {
        switch (tree)
        {
            case string text:
                writer.WriteText(text);
                break;
            case IReadOnlyDictionary<string, object?> map:
                writer.WriteMapHeader(map.Count);
                foreach ((string key, object? value) in map)
                {
                    writer.WriteText(key);
                    WriteTree(writer, value);
                }

                break;
            case IReadOnlyList<object?> list:
                writer.WriteListHeader(list.Count);
                foreach (object? item in list)
                {
                    WriteTree(writer, item);
                }

                break;
            case byte[] bytes:
                writer.WriteRaw(bytes);
                break;
            case bool flag:
                writer.WriteBool(flag);
                break;
            case long number:
                writer.WriteInt(number);
                break;
            case ulong number:
                writer.WriteUInt(number);
                break;
            case double number:
                writer.WriteDouble(number);
                break;
            default:
                writer.WriteNil();
                break;
        }
    }
}
