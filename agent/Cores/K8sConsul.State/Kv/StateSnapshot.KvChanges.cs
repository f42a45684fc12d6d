using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    /// <summary>The lowest index that <see cref="KvNamesChanged"/> accepts. A restore or a loaded snapshot raises it to its own.</summary>
    public ulong KvJournalFloor => Journal?.Floor ?? AppliedIndex;

    /// <summary>Null for a version that no command has led to.</summary>
    internal KvJournal? Journal { get; init; }

    /// <summary>The keys under a prefix that were written or deleted after an index, in key order and each once.</summary>
    /// <param name="after">At least <see cref="KvJournalFloor"/>.</param>
    public string[] KvNamesChanged(string prefix, ulong after)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(after, KvJournalFloor);
        return Journal?.Names(prefix, after, AppliedIndex) ?? [];
    }

    /// <inheritdoc cref="RadixTree{T}.After"/>
    public RadixRange<KvRecord> KvEntriesAfter(string prefix, string after, bool skipsBelow) =>
        _tables.After(Schema.Kv, TableKey.Exact(prefix), TableKey.Exact(after), skipsBelow);
}
