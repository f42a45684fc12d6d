using System.Buffers;
using K8sConsul.MessagePack;

namespace K8sConsul.Fuzz;

/// <summary>Copies a value of any shape, and compares the two ways to find its end.</summary>
internal static class MessagePackTarget
{
    public static void Run(byte[] input)
    {
        MsgPackExtent extent = MsgPackMeasure.Measure(input, out long length);
        Require.That(extent != MsgPackExtent.Incomplete || length > input.Length, "an incomplete value needs no more bytes");
        var reader = new MsgPackReader(input);
        try
        {
            reader.Skip();
        }
        catch (MsgPackFormatException)
        {
            return;
        }

        Require.That(extent == MsgPackExtent.Complete && length == reader.Position, "Measure and Skip disagree");
        Require.RoundTrip(input, Rewrite, failure => failure is MsgPackFormatException);
    }

    /// <summary>Gossip messages without their type byte.</summary>
    public static IEnumerable<byte[]> Seeds() =>
        TestData.Vectors("msgpack_tolerance.jsonl", "derived.jsonl").Where(message => message.Length > 1).Select(message => message[1..]);

    private static byte[] Rewrite(byte[] value)
    {
        var output = new ArrayBufferWriter<byte>();
        var reader = new MsgPackReader(value);
        Copy(ref reader, new MsgPackWriter(output));
        return output.WrittenSpan.ToArray();
    }

    /// <summary>The recursion is bounded, because <see cref="MsgPackReader.Skip()"/> has accepted the value.</summary>
    private static void Copy(ref MsgPackReader reader, MsgPackWriter writer)
    {
        int children = 0;
        switch (reader.PeekKind())
        {
            case MsgPackKind.Bool:
                writer.WriteBool(reader.ReadBool());
                break;
            case MsgPackKind.Integer when reader.Remaining[0] == 0xcf:
                writer.WriteUInt(reader.ReadUInt());
                break;
            case MsgPackKind.Integer:
                writer.WriteInt(reader.ReadInt());
                break;
            case MsgPackKind.Float:
                writer.WriteDouble(reader.ReadDouble());
                break;
            case MsgPackKind.Text:
                writer.WriteText(reader.ReadText());
                break;
            case MsgPackKind.Bytes:
                writer.WriteText(Convert.ToHexString(reader.ReadBytesSpan()));
                break;
            case MsgPackKind.List:
                children = reader.ReadListHeader();
                writer.WriteListHeader(children);
                break;
            case MsgPackKind.Map:
                children = 2 * reader.ReadMapHeader();
                writer.WriteMapHeader(children / 2);
                break;
            default:
                // The writer has no extension values.
                reader.Skip();
                writer.WriteNil();
                break;
        }

        for (; children > 0; children--)
        {
            Copy(ref reader, writer);
        }
    }
}
