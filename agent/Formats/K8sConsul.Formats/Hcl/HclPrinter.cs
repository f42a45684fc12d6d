using System.Text;
using K8sConsul.Go;

namespace K8sConsul.Hcl;

/// <summary>Writes an HCL text anew as Go's printer does: two blanks of indent, an empty line between items. Comments are left out.</summary>
public static class HclPrinter
{
    /// <summary>Unfolding repeats the key for each label, so a longer key stays one block. No real key is this long.</summary>
    private const int UnfoldedKeyLengthMax = 64;

    /// <param name="source">HCL, or JSON in which the labels of a block are members: <c>{"key": {"a": {…}}}</c> for <c>key "a" {…}</c>.</param>
    /// <param name="rename">Gives the first keys at the top their new names.</param>
    /// <param name="error">Why the source was refused; empty when printed.</param>
    /// <returns>Null when refused; without a newline at the end.</returns>
    public static string? TryPrint(ReadOnlySpan<byte> source, Func<string, string> rename, out string error)
    {
        if (HclParser.TryReadItems(source, out error) is not { } items)
        {
            return null;
        }

        var text = new StringBuilder();
        AppendItems(text, items.SelectMany(Unfold).Select(item => Rename(item, rename)), depth: 0);
        return text.ToString();
    }

    /// <summary>A member of JSON whose members are all objects is a block for each of them.</summary>
    private static IEnumerable<HclItem> Unfold(HclItem item)
    {
        return item is { Keys: [{ Type: HclTokenType.JsonText } key], Value: HclObjectNode { Items.Count: > 0 } labels }
            && key.Text.Length <= UnfoldedKeyLengthMax
            && labels.Items.All(static label => label.Value is HclObjectNode)
            ? labels.Items.Select(label => new HclItem([.. item.Keys, .. label.Keys], label.Value))
            : [item];
    }

    private static HclItem Rename(HclItem item, Func<string, string> rename)
    {
        string name = item.KeyText(0);
        string renamed = rename(name);
        return string.Equals(name, renamed, StringComparison.Ordinal)
            ? item
            : item with { Keys = [new HclToken(HclTokenType.Ident, item.Position, renamed), .. item.Keys.Skip(1)] };
    }

    private static void AppendItems(StringBuilder text, IEnumerable<HclItem> items, int depth)
    {
        bool isFirst = true;
        foreach (HclItem item in items)
        {
            text.Append(isFirst ? string.Empty : "\n\n").Append(' ', depth * 2);
            isFirst = false;
            text.AppendJoin(' ', item.Keys.Select((key, place) => place == 0 && depth > 0 ? item.KeyText(0) : Written(key)));

            // A key with an object is a block, unless an equals sign was there; the parser does not tell, and both mean the same.
            text.Append(item.Value is HclObjectNode ? " " : " = ");
            AppendValue(text, item.Value, depth);
        }
    }

    private static void AppendValue(StringBuilder text, HclNode value, int depth)
    {
        switch (value)
        {
            case HclLiteralNode literal:
                text.Append(Written(literal.Token));
                break;
            case HclListNode list:
                text.Append('[');
                for (int i = 0; i < list.Items.Count; i++)
                {
                    text.Append(i == 0 ? string.Empty : ", ");
                    AppendValue(text, list.Items[i], depth);
                }

                text.Append(']');
                break;
            case HclObjectNode { Items.Count: 0 }:
                text.Append("{}");
                break;
            case HclObjectNode members:
                text.Append("{\n");
                AppendItems(text, members.Items, depth + 1);
                text.Append('\n').Append(' ', depth * 2).Append('}');
                break;
            default:
                throw new System.Diagnostics.UnreachableException();
        }
    }

    private static string Written(HclToken token)
    {
        return token.Type switch
        {
            HclTokenType.JsonText => GoText.Quote(token.Text),
            HclTokenType.Heredoc => token.Text.TrimEnd('\n'),
            _ => token.Text,
        };
    }
}
