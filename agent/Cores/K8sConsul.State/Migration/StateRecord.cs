using System.Buffers;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;

namespace K8sConsul.State.Migration;

/// <summary>One record of a snapshot, decoded on demand.</summary>
public readonly record struct StateRecord(CommandType Type, ReadOnlyMemory<byte> Body)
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

    /// <summary>The same record with bytes of its own.</summary>
    public StateRecord Copy() => this with { Body = Body.ToArray() };

    /// <exception cref="MsgPackFormatException">The record does not have the form of its type.</exception>
    public Fields Decode() => Type switch
    {
        CommandType.ConfigEntry => DecodeEntry(),
        HashiCorpTypes.Peering or HashiCorpTypes.PeeringTrustBundle => DecodePeerName(),
        _ => Fields.Decode(Body.Span),
    };

    /// <summary>Consul's <c>pbpeering.Peering</c> and <c>PeeringTrustBundle</c> are bytes, and have the peer's name in field 2.</summary>
    private Fields DecodePeerName()
    {
        var reader = new MsgPackReader(Body.Span);
        return new Fields { ["Name"] = Protobuf.LeadingText(reader.ReadBytesSpan(), fieldNumber: 2) };
    }

    /// <summary>A config entry is stored as bytes that hold its kind and a request. In it, proxy-defaults are bytes once more.</summary>
    private Fields DecodeEntry()
    {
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
