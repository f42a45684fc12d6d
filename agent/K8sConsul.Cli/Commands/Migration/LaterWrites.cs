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
        ulong sessionsIndex = old.All(CommandType.Index).FirstOrDefault(static row => row.Text("Key") == "sessions")?.Number("Value") ?? 0;
        IEnumerable<ItemId> written = old.Records
            .Select(record => Find(record, index))
            .OfType<ItemId>()
            .Where(id => !theirs.HasAgent(id.Node) && IsLacking(id))
            .Distinct();
        IEnumerable<ItemId> deleted = ours.Ids.Where(id => id.Kind == ItemId.Key && !theirs.Contains(id) && IsAsCopied(ours[id], index));
        return
        [
            .. written.Select(id => new LaterWrite(id, MayBeRelease(id) ? LaterChange.WrittenOrReleased : LaterChange.Written)),
            .. deleted.Select(static id => new LaterWrite(id, LaterChange.Deleted)),
        ];

        bool IsLacking(ItemId id) => id.Kind == ItemId.Key
            ? !IsRelease(id) && !(ours.Contains(id) && Comparison.HaveSameValue(theirs[id], ours[id]))
            : !theirs.Contains(id) || differing.Contains(id);

        bool IsRelease(ItemId id) => (!theirs[id].Has("Session") && theirs[id].Has("LockIndex"))
            || (MayBeRelease(id) && ours.Contains(id) && ours[id].Has("Session"));

        // A plain write resets the lock index of a key that stays held, so a release may leave no trace at the old servers.
        bool MayBeRelease(ItemId id) => id.Kind == ItemId.Key
            && MayHaveLostHolder(theirs[id], index, sessionsIndex)
            && !(ours.Contains(id) && WasFreeAtSwitch(ours[id], index));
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
    private static bool WasFreeAtSwitch(Fields key, ulong index) => key.Number("ModifyIndex") <= index && !key.Has("Session");

    private static bool IsAsCopied(Fields key, ulong index) => WasFreeAtSwitch(key, index) && !key.Has("LockIndex");

    /// <summary>Whether a key of the old servers existed at the switch, is free, and may have last changed with a session's end.</summary>
    /// <param name="sessionsIndex">That of the last change of any session there.</param>
    private static bool MayHaveLostHolder(Fields key, ulong index, ulong sessionsIndex) =>
        !key.Has("Session") && key.Number("CreateIndex") <= index && key.Number("ModifyIndex") <= sessionsIndex;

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
