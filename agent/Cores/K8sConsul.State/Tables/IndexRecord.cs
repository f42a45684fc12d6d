using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;

namespace K8sConsul.State;

/// <summary>The last Raft index that touched a table or a named part of one.</summary>
[Versioned]
public sealed partial record IndexRecord(string Name, ulong Value)
{
    internal static void Write(MsgPackWriter writer, IndexRecord index)
    {
        writer.WriteMapHeader(2);
        writer.Field("Key"u8, index.Name);
        writer.Field("Value"u8, index.Value);
    }

    internal static IndexRecord Read(ref MsgPackReader reader)
    {
        var index = new IndexRecord(string.Empty, 0);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            index = name switch
            {
                _ when name.SequenceEqual("Key"u8) => index with { Name = reader.ReadText() },
                _ when name.SequenceEqual("Value"u8) => index with { Value = reader.ReadUInt() },
                _ => CatalogCodec.Skip(ref reader, index),
            };
        }

        return index;
    }
}
