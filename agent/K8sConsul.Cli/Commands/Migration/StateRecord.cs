using System.Buffers;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>One record of a snapshot, decoded on demand.</summary>
internal readonly record struct StateRecord(CommandType Type, ReadOnlyMemory<byte> Body)
{
    public static StateRecord Of(CommandType type, Fields fields)
    {
        if (type != CommandType.ConfigEntry)
        {
            return new StateRecord(type, fields.Encode());
        }

        var request = new ArrayBufferWriter<byte>();
        new MsgPackWriter(request).WriteText(fields.Text("Kind"));
        request.Write(new Fields { ["Entry"] = fields.Text("Kind") == "proxy-defaults" ? fields.Encode() : fields }.Encode());
        var body = new ArrayBufferWriter<byte>();
        new MsgPackWriter(body).WriteRaw(request.WrittenSpan);
        return new StateRecord(type, body.WrittenMemory);
    }

    /// <summary>A config entry is stored as bytes that hold its kind and a request. In it, proxy-defaults are bytes once more.</summary>
    public Fields Decode()
    {
        if (Type != CommandType.ConfigEntry)
        {
            return Fields.Decode(Body.Span);
        }

        var outer = new MsgPackReader(Body.Span);
        var reader = new MsgPackReader(outer.ReadBytesSpan());
        string kind = reader.ReadText();
        Fields request = Fields.Decode(reader.Remaining);
        Fields entry = request["Entry"] is byte[] nested ? Fields.Decode(nested) : request.Map("Entry");
        entry["Kind"] = kind;
        if (kind == "mesh")
        {
            entry["Name"] = kind;
        }

        return entry;
    }
}
