using System.Buffers;
using System.Text;
using K8sConsul.MessagePack;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Migration;

/// <summary>A MessagePack map with all its fields. Typed records drop the unknown ones, which a migration must report.</summary>
/// <remarks>A value is null, a bool, a number, bytes (also for text), a list of values or a map. A string is stored as its bytes.</remarks>
public sealed class Fields
{
    private const byte UInt64Code = 0xcf;

    private readonly SortedDictionary<string, object?> _values = new(StringComparer.Ordinal);

    /// <summary>A copy, so that the caller may remove fields.</summary>
    public IReadOnlyList<string> Names => [.. _values.Keys];

    public object? this[string name]
    {
        get => _values.GetValueOrDefault(name);
        set => _values[name] = value is string text ? Encoding.UTF8.GetBytes(text) : value;
    }

    /// <exception cref="MsgPackFormatException">The bytes are no map.</exception>
    public static Fields Decode(ReadOnlySpan<byte> body)
    {
        var reader = new MsgPackReader(body);
        return Read(ref reader, depth: 0) as Fields ?? throw new MsgPackFormatException("a record is not a map");
    }

    /// <summary>Go's zero values, which one program writes and another omits.</summary>
    public static bool IsZero(object? value) => value is Fields map
        ? map._values.Values.All(IsZero)
        : value is null or false or 0L or 0UL or 0d or byte[] { Length: 0 } or List<object?> { Count: 0 };

    public static object ListOf(IEnumerable<string> texts) => texts.Select(static object? (text) => Encoding.UTF8.GetBytes(text)).ToList();

    public bool Has(string name) => !IsZero(this[name]);

    public string Text(string name) => this[name] is byte[] bytes ? Encoding.UTF8.GetString(bytes) : string.Empty;

    /// <returns>Zero for a field that is absent, negative or no integer.</returns>
    public ulong Number(string name) => this[name] switch
    {
        ulong number => number,
        long number and > 0 => (ulong)number,
        _ => 0,
    };

    public Fields Map(string name) => this[name] as Fields ?? new Fields();

    public IEnumerable<Fields> Maps(string name) => Items(name).OfType<Fields>();

    public IEnumerable<string> Texts(string name) => Items(name).OfType<byte[]>().Select(Encoding.UTF8.GetString);

    public void Append(string name, object? item) => this[name] = Items(name).Append(item).ToList();

    public Fields Remove(params ReadOnlySpan<string> names)
    {
        foreach (string name in names)
        {
            _values.Remove(name);
        }

        return this;
    }

    public byte[] Encode()
    {
        var buffer = new ArrayBufferWriter<byte>();
        Write(new MsgPackWriter(buffer), this);
        return buffer.WrittenSpan.ToArray();
    }

    private List<object?> Items(string name) => this[name] as List<object?> ?? [];

    private static object? Read(ref MsgPackReader reader, int depth)
    {
        switch (depth < SnapshotReader.RecordDepthMax ? reader.PeekKind() : throw new MsgPackFormatException("values nest too deeply"))
        {
            case MsgPackKind.Map:
                var map = new Fields();
                for (int left = reader.ReadMapHeader(); left > 0; left--)
                {
                    map[reader.ReadText()] = Read(ref reader, depth + 1);
                }

                return map;
            case MsgPackKind.List:
                List<object?> list = [];
                for (int left = reader.ReadListHeader(); left > 0; left--)
                {
                    list.Add(Read(ref reader, depth + 1));
                }

                return list;
            case MsgPackKind.Integer when reader.Remaining[0] == UInt64Code:
                return reader.ReadUInt();
            case MsgPackKind.Integer:
                return reader.ReadInt();
            case MsgPackKind.Float:
                return reader.ReadDouble();
            case MsgPackKind.Bool:
                return reader.ReadBool();
            default:
                return reader.ReadBytes();
        }
    }

    private static void Write(MsgPackWriter writer, object? value)
    {
        switch (value)
        {
            case Fields map:
                writer.WriteMapHeader(map._values.Count);
                foreach ((string name, object? field) in map._values)
                {
                    writer.WriteText(name);
                    Write(writer, field);
                }

                break;
            case List<object?> list:
                writer.WriteListHeader(list.Count);
                foreach (object? item in list)
                {
                    Write(writer, item);
                }

                break;
            case byte[] bytes: writer.WriteRaw(bytes); break;
            case ulong number: writer.WriteUInt(number); break;
            case long number: writer.WriteInt(number); break;
            case double number: writer.WriteDouble(number); break;
            case bool flag: writer.WriteBool(flag); break;
            case null: writer.WriteNil(); break;
            default: throw new ArgumentException("not a MessagePack value", nameof(value));
        }
    }
}
