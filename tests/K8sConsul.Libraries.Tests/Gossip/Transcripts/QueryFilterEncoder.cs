using K8sConsul.Gossip.Wire;
using K8sConsul.MessagePack;

namespace K8sConsul.Gossip.Tests.Transcripts;

/// <summary>Encodes the filters that other members may put on a query. The product only reads them.</summary>
internal static class QueryFilterEncoder
{
    private const byte NodeFilter = 0;
    private const byte TagFilter = 1;

    public static byte[] ForNodes(IReadOnlyList<string> names)
    {
        var output = WireFields.Begin(NodeFilter);
        var writer = new MsgPackWriter(output);
        writer.WriteListHeader(names.Count);
        foreach (string name in names)
        {
            writer.WriteText(name);
        }

        return output.WrittenSpan.ToArray();
    }

    public static byte[] ForTag(string tag, string expression)
    {
        var output = WireFields.Begin(TagFilter);
        var writer = new MsgPackWriter(output);
        writer.WriteMapHeader(2);
        writer.WriteText("Expr");
        writer.WriteText(expression);
        writer.WriteText("Tag");
        writer.WriteText(tag);
        return output.WrittenSpan.ToArray();
    }
}
