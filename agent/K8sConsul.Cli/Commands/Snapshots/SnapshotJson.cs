using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;

namespace K8sConsul.Cli.Commands.Snapshots;

/// <summary>The contents of a snapshot as JSON.</summary>
internal static class SnapshotJson
{
    private const byte UInt64Code = 0xcf;

    /// <summary>Go's binary time: version 1, seconds since the year 1, nanoseconds, zone offset.</summary>
    private const int TimeBytes = 1 + 8 + 4 + 2;

    private const int DepthMax = State.Snapshots.SnapshotReader.RecordDepthMax;

    public static void WriteMeta(GoJsonWriter json, SnapshotMeta meta)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(meta.ID);
        json.Name("Size"u8);
        json.Number(meta.Size);
        json.Name("Index"u8);
        json.Number(meta.Index);
        json.Name("Term"u8);
        json.Number(meta.Term);
        json.Name("Version"u8);
        json.Number(meta.Version);
        json.EndObject();
    }

    /// <exception cref="MsgPackFormatException">The record is malformed.</exception>
    public static void WriteRecord(GoJsonWriter json, CommandType type, ReadOnlySpan<byte> body)
    {
        var reader = new MsgPackReader(body);
        if (type == CommandType.ConfigEntry)
        {
            // The record is a byte string with more MessagePack inside.
            json.Value(GoJsonParser.Parse(MeshJson.Serialize(MeshPack.ReadEntry(ref reader))));
            return;
        }

        WriteValue(json, ref reader, binaryField: type is CommandType.Kv or CommandType.KvVersion ? "Value" : "Hash", depth: 0);
    }

    /// <param name="binaryField">The format does not tell bytes from text. This top-level field is base64 even if it is UTF-8.</param>
    private static void WriteValue(GoJsonWriter json, ref MsgPackReader reader, string? binaryField, int depth)
    {
        switch (depth < DepthMax ? reader.PeekKind() : throw new MsgPackFormatException($"values nest deeper than {DepthMax}"))
        {
            case MsgPackKind.Map:
                json.BeginObject();
                for (int left = reader.ReadMapHeader(); left > 0; left--)
                {
                    WriteField(json, ref reader, binaryField, depth + 1);
                }

                json.EndObject();
                break;
            case MsgPackKind.List:
                json.BeginArray();
                for (int left = reader.ReadListHeader(); left > 0; left--)
                {
                    WriteValue(json, ref reader, binaryField: null, depth + 1);
                }

                json.EndArray();
                break;
            case MsgPackKind.Text or MsgPackKind.Bytes:
                json.String(TextOf(reader.ReadBytesSpan()));
                break;
            case MsgPackKind.Integer when reader.Remaining[0] == UInt64Code:
                json.Number(reader.ReadUInt());
                break;
            case MsgPackKind.Integer:
                json.Number(reader.ReadInt());
                break;
            case MsgPackKind.Float:
                double number = reader.ReadDouble();
                json.Number(double.IsFinite(number) ? number : throw new MsgPackFormatException("a number is not finite"));
                break;
            case MsgPackKind.Bool:
                json.Bool(reader.ReadBool());
                break;
            case MsgPackKind.Nil:
                reader.Skip();
                json.Null();
                break;
            default:
                ReadOnlySpan<byte> extension = reader.Remaining;
                reader.Skip();
                json.Base64(extension[..^reader.Remaining.Length]);
                break;
        }
    }

    private static void WriteField(GoJsonWriter json, ref MsgPackReader reader, string? binaryField, int depth)
    {
        string name = reader.PeekKind() == MsgPackKind.Integer ? reader.ReadUInt().ToString(CultureInfo.InvariantCulture) : reader.ReadText();
        json.Name(name);
        if (name == binaryField && reader.PeekKind() is MsgPackKind.Text or MsgPackKind.Bytes)
        {
            json.Base64(reader.ReadBytesSpan());
        }
        else
        {
            WriteValue(json, ref reader, binaryField: null, depth);
        }
    }

    private static string TextOf(ReadOnlySpan<byte> raw)
    {
        if (raw is { Length: TimeBytes } and [1, ..])
        {
            UInt128 ticks = ((UInt128)BinaryPrimitives.ReadUInt64BigEndian(raw[1..]) * (ulong)TimeSpan.TicksPerSecond)
                + (BinaryPrimitives.ReadUInt32BigEndian(raw[9..]) / 100);
            if (ticks <= (ulong)DateTime.MaxValue.Ticks)
            {
                return new DateTime((long)ticks, DateTimeKind.Utc).ToString("yyyy-MM-ddTHH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture);
            }
        }

        return Utf8.IsValid(raw) ? Encoding.UTF8.GetString(raw) : Convert.ToBase64String(raw);
    }
}
