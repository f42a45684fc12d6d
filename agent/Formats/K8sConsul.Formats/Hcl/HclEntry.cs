using System.Diagnostics;

namespace K8sConsul.Hcl;

/// <summary>One assignment or block as it was written, for readers that must see every repeated key.</summary>
/// <remarks>A label is a nested block (<c>a "b" { }</c> is <c>a { b { } }</c>), and a list is one entry per item.</remarks>
/// <param name="Key">As spelled.</param>
/// <param name="Value">The scalar; null for a block.</param>
/// <param name="Members">The entries of a block; empty for a scalar.</param>
public sealed record HclEntry(string Key, ConfigValue? Value, IReadOnlyList<HclEntry> Members)
{
    /// <exception cref="HclRefusedException">A literal is invalid, or labels nest too deeply.</exception>
    internal static HclEntry[] From(IReadOnlyList<HclItem> items, int depth) => [.. items.SelectMany(item => From(item, depth))];

    private static HclEntry[] From(HclItem item, int depth)
    {
        depth += item.Keys.Count;
        if (depth > SourceLimits.NestingMax)
        {
            throw new HclRefusedException(item.Position, $"more than {SourceLimits.NestingMax} levels of nesting");
        }

        HclEntry[] entries = From(item.KeyText(item.Keys.Count - 1), item.Value, depth);
        for (int label = item.Keys.Count - 2; label >= 0; label--)
        {
            entries = [new HclEntry(item.KeyText(label), Value: null, entries)];
        }

        return entries;
    }

    private static HclEntry[] From(string key, HclNode node, int depth) => node switch
    {
        HclLiteralNode literal => [new HclEntry(key, HclMerge.ToScalar(literal.Token), [])],
        HclObjectNode block => [new HclEntry(key, Value: null, From(block.Items, depth))],
        HclListNode list => [.. list.Items.SelectMany(item => From(key, item, depth))],
        _ => throw new UnreachableException(),
    };
}
