using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    /// <summary>One key. Its index is the entry's own; that of a missing key is the index of the whole table.</summary>
    public (ulong Index, KvRecord? Entry) KvGet(string key, WatchSet? watches = null)
    {
        KvRecord? entry = _tables.Get(Schema.Kv, TableKey.Exact(key), watches);
        return (entry?.ModifyIndex ?? KvTableIndex(), entry);
    }

    /// <summary>All entries under a prefix, in key order.</summary>
    /// <remarks>
    /// The index is the highest of the entries and tombstones under the prefix, so that a deletion raises it and a write
    /// elsewhere does not. Where neither is found it is that of the whole table, as it is for the empty prefix.
    /// </remarks>
    public (ulong Index, RadixRange<KvRecord> Entries) KvList(string prefix, WatchSet? watches = null)
    {
        RadixRange<KvRecord> entries = _tables.Prefix(Schema.Kv, TableKey.Exact(prefix), watches);
        ulong index = 0;
        if (prefix.Length > 0)
        {
            foreach (KvRecord entry in entries)
            {
                index = Math.Max(index, entry.ModifyIndex);
            }

            foreach (TombstoneRecord tombstone in _tables.Prefix(Schema.Tombstones, TableKey.Exact(prefix), watches))
            {
                index = Math.Max(index, tombstone.Index);
            }
        }

        return (index == 0 ? KvTableIndex() : index, entries);
    }

    /// <summary>The entries of <see cref="KvList"/> without their index, for which all of them would be visited.</summary>
    public RadixRange<KvRecord> KvEntries(string prefix) => _tables.Prefix(Schema.Kv, TableKey.Exact(prefix));

    /// <summary>The deletions under a prefix. The key of a tombstone is that of one entry, or the prefix of a deleted tree.</summary>
    public RadixRange<TombstoneRecord> KvTombstones(string prefix) => _tables.Prefix(Schema.Tombstones, TableKey.Exact(prefix));

    public int KvCount => _tables.Tree(Schema.Kv).Count;

    public int KvTombstoneCount => _tables.Tree(Schema.Tombstones).Count;

    public ulong KvTableIndex() => Math.Max(IndexOf(Schema.Kv), IndexOf(Schema.Tombstones));

    /// <summary>The highest tombstone, for the collector; 0 when there is none.</summary>
    public ulong TombstoneIndexMax()
    {
        ulong highest = 0;
        foreach (TombstoneRecord tombstone in _tables.All(Schema.Tombstones))
        {
            highest = Math.Max(highest, tombstone.Index);
        }

        return highest;
    }
}
