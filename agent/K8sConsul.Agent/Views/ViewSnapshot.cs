using System.Text;
using K8sConsul.State.Radix;

namespace K8sConsul.Agent.Views;

/// <summary>The content of a view at one index. Immutable. Tokens that see the same records get the same object.</summary>
internal abstract class ViewSnapshot(RadixTree<ViewRecord> tree)
{
    /// <summary>It shares with the snapshot before it all that has not changed.</summary>
    public RadixTree<ViewRecord> Tree => tree;

    public int Count => tree.Count;

    public required ulong Index { get; init; }

    public required bool IsFilteredByAcls { get; init; }

    /// <summary>No two snapshots of a store have the same.</summary>
    public required long Version { get; init; }

    /// <summary>A hash of the records. A restore or an ACL change alters them without raising the index.</summary>
    public required long Digest { get; init; }

    /// <summary>The responses that were rendered from it.</summary>
    public ResponseBodies Bodies { get; } = new();
}

/// <inheritdoc/>
internal sealed class ViewSnapshot<T>(RadixTree<ViewRecord> tree) : ViewSnapshot(tree)
{
    /// <summary>In the server's order. Built at the first read, so that an update costs only what it changes.</summary>
    public IReadOnlyList<T> Records => field ??= [.. WithPrefix(string.Empty)];

    public T? Find(string key) => ValueOrDefault(Tree.Get(Encoding.UTF8.GetBytes(key)));

    public IEnumerable<T> WithPrefix(string keyPrefix) =>
        Tree.Prefix(Encoding.UTF8.GetBytes(keyPrefix)).Select(static record => ((ViewRecord<T>)record).Value);

    /// <summary>The records that differ, in the order of their keys.</summary>
    /// <param name="older">Any snapshot of the topic. If this one descends from it, the cost follows the changes.</param>
    public IReadOnlyList<ViewChange<T>> ChangesSince(ViewSnapshot<T> older)
    {
        List<ViewRecord> different = [.. RadixDifference.Between(older.Tree, Tree)];
        different.Sort(static (first, second) => first.Key.SequenceCompareTo(second.Key));
        List<ViewChange<T>> changes = [];
        foreach (ViewRecord record in different)
        {
            ViewRecord? before = older.Tree.Get(record.Key);
            ViewRecord? after = Tree.Get(record.Key);

            // A record that was replaced is listed in both of its versions.
            if (record == (after ?? before) && before?.Hash != after?.Hash)
            {
                changes.Add(new ViewChange<T>(Encoding.UTF8.GetString(record.Key), ValueOrDefault(before), ValueOrDefault(after)));
            }
        }

        return changes;
    }

    private static T? ValueOrDefault(ViewRecord? record) => record is ViewRecord<T> found ? found.Value : default;
}

/// <summary>A record was added (no <paramref name="Before"/>), removed (no <paramref name="After"/>) or replaced.</summary>
internal readonly record struct ViewChange<T>(string Key, T? Before, T? After);
