using System.Globalization;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Finds what programs have written directly to the old servers after a switch.</summary>
internal static class LaterWrites
{
    /// <param name="index">That of the snapshot which the switch copied.</param>
    /// <returns>Of deletions only those of keys, because no other leaves a record.</returns>
    public static IEnumerable<ItemId> In(StateArchive source, ulong index)
    {
        var catalog = new Inventory(source.Records.Where(static record => record.Type == CommandType.Register));
        return source.Records
            .Select(record => Find(record, index))
            .OfType<ItemId>()
            .Where(id => !catalog.HasAgent(id.Node))
            .Distinct();
    }

    private static ItemId? Find(StateRecord record, ulong index)
    {
        switch (record.Type)
        {
            case CommandType.Register:
                (ItemId id, Fields part) = ItemId.OfRegistration(record.Decode()).Last();
                return IfLater(id, part);
            case CommandType.Kv or CommandType.Tombstone:
                // Nobody renews the sessions there any more, so the old servers release their locks.
                Fields key = record.Decode();
                return key.Has("LockIndex") && !key.Has("Session") ? null : IfLater(ItemId.OfKey(key), key);
            case CommandType.ConfigEntry:
                Fields entry = record.Decode();
                return IfLater(ItemId.OfEntry(entry), entry);
            case CommandType.LegacyIntention:
                Fields intention = record.Decode();
                return IfLater(ItemId.OfIntention(intention), intention);
            case var type when ItemId.FormOf(type) is (string kind and not (ItemId.CaKey or ItemId.CaRoot), string nameField):
                Fields item = record.Decode();
                return IfLater(new ItemId(kind, item.Text(nameField)), item);
            default:
                return null;
        }

        ItemId? IfLater(ItemId found, Fields fields) =>
            Convert.ToUInt64(fields["ModifyIndex"], CultureInfo.InvariantCulture) > index ? found : null;
    }
}
