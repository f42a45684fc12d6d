using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Finds what programs have written directly to the old servers after a switch, and what nobody has repeated at ours.</summary>
/// <remarks>Nobody renews the copied sessions there, so the old leader releases or deletes their keys. Those are no writes.</remarks>
internal static class LaterWrites
{
    /// <param name="index">That of the snapshot which the switch copied.</param>
    /// <returns>Of deletions only those of keys. Sessions are left out, because they cannot be repeated.</returns>
    public static List<LaterWrite> In(StateArchive old, Inventory ours, ulong index)
    {
        Inventory theirs = old.ToInventory();
        HashSet<ItemId> differing = [.. theirs.NotIn(ours).Select(static difference => difference.Id)];
        IEnumerable<ItemId> written = old.Records
            .Select(record => Find(record, index))
            .OfType<ItemId>()
            .Where(id => !theirs.HasAgent(id.Node) && IsLacking(id))
            .Distinct();
        IEnumerable<ItemId> deleted = ours.Ids.Where(id => id.Kind == ItemId.Key && !theirs.Contains(id) && IsAsCopied(ours[id], index));
        return
        [
            .. written.Select(static id => new LaterWrite(id, IsDeletion: false)),
            .. deleted.Select(static id => new LaterWrite(id, IsDeletion: true)),
        ];

        bool IsLacking(ItemId id) => id.Kind == ItemId.Key
            ? IsKeyLacking(theirs[id], ours.Contains(id) ? ours[id] : null)
            : !theirs.Contains(id) || differing.Contains(id);
    }

    /// <summary>The sessions that programs have created at the old servers since the switch, or used there to take a lock.</summary>
    public static List<SessionFacts> SessionsIn(StateArchive old, Inventory ours, ulong index)
    {
        HashSet<string> takers = old.Locks()
            .Where(key => key.Number("ModifyIndex") > index && !HasSameHolder(key))
            .Select(static key => key.Text("Session"))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        return SessionFacts.AllOf(old).FindAll(session => session.CreateIndex > index || takers.Contains(session.Id));

        bool HasSameHolder(Fields key) =>
            ours.Contains(ItemId.OfKey(key)) && ours[ItemId.OfKey(key)].Text("Session") == key.Text("Session");
    }

    /// <summary>A key that a session held at the switch is still held at our servers, or has changed there since.</summary>
    private static bool IsAsCopied(Fields key, ulong index) =>
        key.Number("ModifyIndex") <= index && !key.Has("Session") && !key.Has("LockIndex");

    private static bool IsKeyLacking(Fields theirs, Fields? ours)
    {
        // A plain write resets the lock index of a key that stays held, so a release may leave no trace at the old servers.
        bool wasReleased = !theirs.Has("Session") && (theirs.Has("LockIndex") || ours?.Has("Session") == true);
        return !wasReleased && (ours is null || !Comparison.HaveSameValue(theirs, ours));
    }

    private static ItemId? Find(StateRecord record, ulong index)
    {
        switch (record.Type)
        {
            case CommandType.Register:
                (ItemId id, Fields part) = ItemId.OfRegistration(record.Decode()).Last();
                return IfLater(id, part);
            case CommandType.Kv:
                Fields key = record.Decode();
                return IfLater(ItemId.OfKey(key), key);
            case CommandType.ConfigEntry:
                Fields entry = record.Decode();
                return IfLater(ItemId.OfEntry(entry), entry);
            case CommandType.LegacyIntention:
                Fields intention = record.Decode();
                return IfLater(ItemId.OfIntention(intention), intention);
            case var type when ItemId.FormOf(type) is (string kind and not (ItemId.CaKey or ItemId.CaRoot or ItemId.Session), string field):
                Fields item = record.Decode();
                return IfLater(new ItemId(kind, item.Text(field)), item);
            default:
                return null;
        }

        ItemId? IfLater(ItemId found, Fields fields) => fields.Number("ModifyIndex") > index ? found : null;
    }
}
