using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>What has happened at the source since the snapshot that a switch copies. Pure.</summary>
/// <param name="Before">That snapshot.</param>
/// <param name="After">The second one.</param>
/// <param name="Listed">The sessions just before the first snapshot. ACLs may hide some in both lists.</param>
/// <param name="Left">The sessions just before the commit, which may be long after the second snapshot.</param>
/// <param name="KeysIndex">That of the last change of any key, from just before <paramref name="Left"/> was read.</param>
internal sealed record SourceChanges(Inventory Before, SourceState After, List<string> Listed, List<string> Left, ulong KeysIndex)
{
    public List<string> EndedSessions =>
    [
        .. Before.Ids
            .Where(id => id.Kind == ItemId.Session && !After.Inventory.Contains(id))
            .Select(static id => id.Name)
            .Union(Listed.Except(Left, StringComparer.Ordinal), StringComparer.Ordinal),
    ];

    /// <returns>What programs have written directly to the source.</returns>
    public List<string> Writes(DateTimeOffset now)
    {
        IEnumerable<ItemId> created = Left.Select(static id => new ItemId(ItemId.Session, id)).Where(id => !Before.Contains(id));
        List<string> writes = [.. Expiries.OtherWrites(Before, After.Inventory, now).Union(created).Select(static id => id.ToString())];
        return writes.Count == 0 && KeysIndex > After.Archive.LastIndex && !HasHolderEnded() ? ["a key"] : writes;
    }

    /// <summary>The end of a session changes its keys too, and the index does not tell which keys have changed.</summary>
    private bool HasHolderEnded() => SessionFacts.AllOf(After.Archive)
        .Where(static session => session.Keys.Count > 0)
        .Select(static session => session.Id)
        .Except(Left, StringComparer.Ordinal)
        .Any();
}

/// <summary>A snapshot with its inventory, which is costly and is therefore made where the snapshot is read.</summary>
internal sealed record SourceState(StateArchive Archive)
{
    public Inventory Inventory { get; } = Archive.ToInventory();
}
