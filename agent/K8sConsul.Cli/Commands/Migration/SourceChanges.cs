using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>What has happened at the source since the snapshot that a switch copies. Pure.</summary>
/// <param name="Before">That snapshot.</param>
/// <param name="After">The second one.</param>
/// <param name="Listed">The sessions just before the first snapshot. ACLs may hide some in both lists.</param>
/// <param name="Left">The sessions just before the commit, which may be long after the second snapshot.</param>
/// <param name="KeysChanged">Whether any key had changed before <paramref name="Left"/> was read.</param>
internal sealed record SourceChanges(Inventory Before, Inventory After, List<string> Listed, List<string> Left, bool KeysChanged)
{
    public List<string> EndedSessions =>
    [
        .. Before.Ids
            .Where(id => id.Kind == ItemId.Session && !After.Contains(id))
            .Select(static id => id.Name)
            .Union(Listed.Except(Left, StringComparer.Ordinal), StringComparer.Ordinal),
    ];

    /// <returns>What programs have written directly to the source.</returns>
    public List<string> Writes(DateTimeOffset now)
    {
        IEnumerable<ItemId> created = Left.Select(static id => new ItemId(ItemId.Session, id)).Where(id => !Before.Contains(id));
        List<string> writes = [.. Expiries.OtherWrites(Before, After, now).Union(created).Select(static id => id.ToString())];

        // The end of a session changes keys too, and the index does not tell which.
        return writes.Count == 0 && KeysChanged && EndedSessions.Count == 0 ? ["a key"] : writes;
    }
}
