using K8sConsul.State.Records;

namespace K8sConsul.State.Limits;

/// <summary>
/// Memory that the state does not take now, but will need at a time when nothing can be refused: when a session expires, and when a
/// snapshot is written or loaded. It counts as data, so the writes that cause the need are admitted against it.
/// </summary>
/// <remarks>The sums are derived, like tallies, and no snapshot holds them.</remarks>
internal static class MemoryReserve
{
    /// <summary>A released key's new record or its tombstone, the copied nodes of two trees, and its lock delay.</summary>
    private const int LockBytes = 448;

    /// <summary>A key that is deleted with its session gets two versions. With them, it takes about this many times as much.</summary>
    private const int LockFactorWithHistory = 4;

    /// <summary>A snapshot repeats parts of records. Up to this size of a part, that is ordinary, and nothing is reserved.</summary>
    private const int RepeatedBytesMin = 16 * 1024;

    /// <summary>The copies of a node take no memory, so they only have to keep the snapshot's size in proportion to the data.</summary>
    private const int SnapshotBytesPerReservedByte = 4;

    /// <summary>The header of a string, and the reference to it.</summary>
    private const int TextBytes = 32;

    public static long BytesOf(Tables tables)
    {
        long locks = tables.Get(Schema.Derived.LockReserve, TableKey.Single)?.Value ?? 0;
        long copies = tables.Get(Schema.Derived.CopyReserve, TableKey.Single)?.Value ?? 0;
        return (locks * (tables.Tree(Schema.KvHistory.Rules).Count > 0 ? LockFactorWithHistory : 1)) + copies;
    }

    public static void OnKeyChanged(TableEdits edits, KvRecord? before, KvRecord? after) =>
        edits.Add(Schema.Derived.LockReserve, BytesToRelease(after) - BytesToRelease(before));

    /// <summary>A snapshot has the node again with each of its services and checks.</summary>
    public static void OnNodeChanged(TableEdits edits, NodeRecord? before, NodeRecord? after)
    {
        long change = BytesOfCopy(after) - BytesOfCopy(before);
        if (change == 0)
        {
            return;
        }

        // A prefix also finds the names that go on with a NUL character. Their lengths tell them apart.
        string name = (after ?? before)!.Node;
        int copies = edits.Prefix(Schema.Services, TableKey.Under(name)).Count(service => service.Node.Length == name.Length)
            + edits.Prefix(Schema.Checks, TableKey.Under(name)).Count(check => check.Node.Length == name.Length);
        edits.Add(Schema.Derived.CopyReserve, change * copies);
    }

    public static void OnServiceChanged(TableEdits edits, ServiceRecord? before, ServiceRecord? after) =>
        CountCopyOfNode(edits, before?.Node, after?.Node);

    /// <summary>A check shares the name and the tags of its service. A snapshot has them again with each check.</summary>
    public static void OnCheckChanged(TableEdits edits, CheckRecord? before, CheckRecord? after)
    {
        CountCopyOfNode(edits, before?.Node, after?.Node);
        if (!ReferenceEquals(before?.ServiceTags, after?.ServiceTags) || before?.ServiceName != after?.ServiceName)
        {
            edits.Add(Schema.Derived.CopyReserve, BytesOfServiceCopy(after) - BytesOfServiceCopy(before));
        }
    }

    /// <param name="before">The node of a service or check; null if the record is new.</param>
    /// <param name="after">The same; null if the record is removed.</param>
    private static void CountCopyOfNode(TableEdits edits, string? before, string? after)
    {
        if (before is null || after is null)
        {
            long bytes = BytesOfCopy(edits.Get(Schema.Nodes, new(before ?? after)));
            edits.Add(Schema.Derived.CopyReserve, after is null ? -bytes : bytes);
        }
    }

    private static long BytesToRelease(KvRecord? entry) => entry is { Session.Length: > 0 } ? LockBytes + (2L * entry.Key.Length) : 0;

    private static long BytesOfCopy(NodeRecord? node)
    {
        if (node is null)
        {
            return 0;
        }

        long bytes = (long)node.Id.Length + node.Address.Length + node.Datacenter.Length + node.PeerName.Length
            + (node.Locality is { } locality ? locality.Region.Length + locality.Zone.Length : 0)
            + LengthOf(node.TaggedAddresses) + LengthOf(node.Meta);
        return Math.Max(bytes - RepeatedBytesMin, 0) / SnapshotBytesPerReservedByte;
    }

    private static long LengthOf(StringMap? map)
    {
        long length = 0;
        for (int i = 0; i < map?.Count; i++)
        {
            length += 2 + map[i].Key.Length + map[i].Value.Length;
        }

        return length;
    }

    private static long BytesOfServiceCopy(CheckRecord? check)
    {
        if (check is null)
        {
            return 0;
        }

        long bytes = 2L * check.ServiceName.Length;
        for (int i = 0; i < check.ServiceTags.Count; i++)
        {
            bytes += TextBytes + (2L * check.ServiceTags[i].Length);
        }

        return Math.Max(bytes - RepeatedBytesMin, 0);
    }
}
