using System.Runtime.CompilerServices;
using K8sConsul.State.Limits;
using K8sConsul.State.Radix;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

/// <summary>
/// Changes to the tables that become visible together. What is done to a record is done in every lookup and tally of its
/// table. A tree is edited from its first change on; the others are shared with the version before.
/// </summary>
internal class TableEdits(Tables tables)
{
    /// <summary>A scan copies up to this many references, which is cheaper than freezing the tree.</summary>
    private const int CopiedRecordsMax = 64;

    /// <summary>An entry of a hash set, while the set grows.</summary>
    private const int ChangedKeyBytes = 48;

    /// <summary>Release 2.3 lists the records of a removed prefix three times, in lists that grow by doubling.</summary>
    private const int RemovedRecordBytesInRelease23 = 48;

    private readonly IRadixEdit?[] _edits = new IRadixEdit?[Schema.TreeCount];

    // The keys of KeyWatches that have changed; null while there was none.
    private HashSet<int>? _changedKeys;

    /// <summary>Collects the names for the <see cref="KvJournal"/>; null where the edits are not those of the log.</summary>
    public List<string>? ChangedKvNames { get; set; }

    public ApplyMeter Meter { get; } = new();

    /// <summary>Sees each record that is stored. Null except in a <see cref="Rehearsal"/>.</summary>
    public RecordCheck? RecordCheck { get; set; }

    /// <summary>Only for the edits that load a snapshot.</summary>
    public Snapshots.SharedParts SharedParts => field ??= new(this);

    /// <summary>The tables without these edits.</summary>
    protected Tables Original => tables;

    public T? Get<T>(Lookup<T> lookup, in TableKey key)
        where T : class
    {
        using var bytes = new KeyBuffer(stackalloc byte[KeyBuffer.StackBytes]);
        bytes.Append(key);
        return Begun(lookup) is { } edit ? edit.Get(bytes.Bytes) : tables.Tree(lookup).Get(bytes.Bytes);
    }

    /// <summary>The records under a prefix, or all, as they are now. The caller may change the table while it goes through them.</summary>
    public IEnumerable<T> Scan<T>(Lookup<T> lookup, in TableKey prefix = default)
        where T : class
    {
        List<T> few = [];
        foreach (T record in Prefix(lookup, prefix))
        {
            if (few.Count == CopiedRecordsMax)
            {
                return Freeze(lookup, prefix);
            }

            few.Add(record);
        }

        return few;
    }

    /// <summary>The records under a prefix, as a range that later changes leave alone. Those changes copy their paths once more.</summary>
    public RadixRange<T> Freeze<T>(Lookup<T> lookup, in TableKey prefix)
        where T : class
    {
        using var bytes = new KeyBuffer(stackalloc byte[KeyBuffer.StackBytes]);
        bytes.Append(prefix);
        return (Begun(lookup)?.Tree() ?? tables.Tree(lookup)).Prefix(bytes.Bytes);
    }

    /// <summary>The records under a prefix. The range is invalid after the next change of this lookup.</summary>
    public RadixRange<T> Prefix<T>(Lookup<T> lookup, in TableKey prefix)
        where T : class
    {
        using var bytes = new KeyBuffer(stackalloc byte[KeyBuffer.StackBytes]);
        bytes.Append(prefix);
        return (Begun(lookup)?.Peek ?? tables.Tree(lookup)).Prefix(bytes.Bytes);
    }

    public T? First<T>(Lookup<T> lookup, in TableKey prefix)
        where T : class
    {
        RadixRange<T>.Enumerator records = Prefix(lookup, prefix).GetEnumerator();
        return records.MoveNext() ? records.Current : null;
    }

    /// <summary>The record with the longest key that this one begins with.</summary>
    public T? LongestPrefix<T>(Lookup<T> lookup, in TableKey key)
        where T : class
    {
        using var bytes = new KeyBuffer(stackalloc byte[KeyBuffer.StackBytes]);
        bytes.Append(key);
        return (Begun(lookup)?.Peek ?? tables.Tree(lookup)).LongestPrefix(bytes.Bytes);
    }

    public int CountOf<T>(Lookup<T> lookup)
        where T : class => Begun(lookup)?.Count ?? tables.Tree(lookup).Count;

    public bool Has<T>(Lookup<T> lookup, in TableKey prefix)
        where T : class => !Prefix(lookup, prefix).IsEmpty;

    /// <summary>Stores a record in place of the one with its key.</summary>
    public void Set<T>(Table<T> table, T record)
        where T : class
    {
        T? former = Put(table, table.KeyOf(record), record);
        foreach (Lookup<T> lookup in table.Lookups)
        {
            // A record that keeps its key is replaced in place, which leaves its neighbours and their watchers alone.
            if (former is not null && (lookup.KeysOf is not null || !lookup.KeyOf(former).IsSpelledAs(lookup.KeyOf(record))))
            {
                Change(lookup, former, isThere: false);
            }

            Change(lookup, record, isThere: true);
        }

        Derive(table, former, record);
        RecordCheck?.OnStored(table, former, record);
    }

    public void Add(Lookup<Sum> sum, long change)
    {
        if (change == 0)
        {
            return;
        }

        long value = (Get(sum, TableKey.Single)?.Value ?? 0) + change;
        Change(sum, TableKey.Single, new Sum(value), isThere: value != 0);
    }

    /// <summary>Changes how often a value occurs. Exact watches wake only when the value comes or goes.</summary>
    public void Count<T>(Tally<T> tally, T value, int change)
    {
        TableKey key = tally.KeyOfValue(value);
        using var bytes = new KeyBuffer(stackalloc byte[KeyBuffer.StackBytes]);
        bytes.Append(key);
        RadixTransaction<Counted<T>> edit = Begin(tally);
        Counted<T>? former = edit.Get(bytes.Bytes);
        int count = (former?.Count ?? 0) + change;
        if (count == 0)
        {
            edit.Remove(bytes.Bytes);
        }
        else
        {
            edit.Set(bytes.Bytes, former is null ? new Counted<T>(value, count) : former with { Count = count });
        }

        Meter.ChangeTree(bytes.Length, edit.TakeCreatedBytes());
        if (tally.HasExactWatches && (former is null || count == 0))
        {
            NoteGroup(tally, key);
            NoteKey(tally.Slot, key: []);
        }
    }

    /// <returns>The record that was removed, or null.</returns>
    public T? Remove<T>(Table<T> table, in TableKey key)
        where T : class
    {
        T? removed = Take(table, key);
        if (removed is not null)
        {
            Forget(table, removed);
        }

        return removed;
    }

    /// <returns>Whether there were any.</returns>
    public bool RemovePrefix<T>(Table<T> table, in TableKey prefix)
        where T : class
    {
        if (!Has(table, prefix))
        {
            return false;
        }

        using var bytes = new KeyBuffer(stackalloc byte[KeyBuffer.StackBytes]);
        bytes.Append(prefix);
        RadixTransaction<T> edit = Begin(table);
        RadixRange<T> removed = edit.RemovePrefix(bytes.Bytes);
        Meter.ChangeTree(bytes.Length, edit.TakeCreatedBytes());
        foreach (T record in removed)
        {
            Meter.HoldInRelease23(RemovedRecordBytesInRelease23);
            Meter.Step();
            NoteGroup(table, table.KeyOf(record));
            Forget(table, record);
        }

        return true;
    }

    /// <summary>The memory that the changed trees keep alive beside the original ones.</summary>
    public long MeasureKeptBytes() => _edits.Sum(static edit => edit?.MeasureKeptBytes() ?? 0);

    public Tables Commit() => tables.With(_edits, tables.KeyVersion + (_changedKeys is null ? 0 : 1));

    /// <summary>Wakes the watchers of what changed. Only after the committed tables are published.</summary>
    public void Notify()
    {
        foreach (IRadixEdit? edit in _edits)
        {
            edit?.Notify();
        }

        if (_changedKeys is { Count: > 0 } keys)
        {
            tables.KeyWatches.Fire(keys, tables.KeyVersion + 1);
            keys.Clear();
        }
    }

    private RadixTransaction<T>? Begun<T>(Lookup<T> lookup)
        where T : class => Unsafe.As<RadixTransaction<T>?>(_edits[lookup.Slot]);

    private RadixTransaction<T> Begin<T>(Lookup<T> lookup)
        where T : class
    {
        RadixTransaction<T>? edit = Begun(lookup);
        if (edit is null)
        {
            _edits[lookup.Slot] = edit = tables.Tree(lookup).Edit();
            edit.BytesOfValue = lookup.BytesOfValue;
        }

        return edit;
    }

    private T? Put<T>(Lookup<T> lookup, in TableKey key, T record)
        where T : class
    {
        using var bytes = new KeyBuffer(stackalloc byte[KeyBuffer.StackBytes]);
        bytes.Append(key);
        RadixTransaction<T> edit = Begin(lookup);
        T? former = edit.Set(bytes.Bytes, record);
        Meter.ChangeTree(bytes.Length, edit.TakeCreatedBytes());
        if (former is null && lookup.HasExactWatches)
        {
            NoteKey(lookup.Slot, bytes.Bytes);
        }

        NoteGroup(lookup, key);
        return former;
    }

    /// <summary>Where the key is missing no edit begins.</summary>
    private T? Take<T>(Lookup<T> lookup, in TableKey key)
        where T : class
    {
        using var bytes = new KeyBuffer(stackalloc byte[KeyBuffer.StackBytes]);
        bytes.Append(key);
        T? removed = Begun(lookup) is null && tables.Tree(lookup).Get(bytes.Bytes) is null ? null : Begin(lookup).Remove(bytes.Bytes);
        if (removed is not null)
        {
            Meter.ChangeTree(bytes.Length, Begin(lookup).TakeCreatedBytes());
            NoteGroup(lookup, key);
        }

        return removed;
    }

    /// <summary>Notes a change among the keys that have the same first name as this one.</summary>
    private void NoteGroup<T>(Lookup<T> lookup, in TableKey key)
        where T : class
    {
        if (lookup.HasExactWatches && key.First is { } first && (key.Second ?? key.Text) is not null)
        {
            using var bytes = new KeyBuffer(stackalloc byte[KeyBuffer.StackBytes]);
            bytes.Append(TableKey.Under(first));
            NoteKey(lookup.Slot, bytes.Bytes);
        }
    }

    private void NoteKey(int slot, ReadOnlySpan<byte> key)
    {
        _changedKeys ??= [];
        if (_changedKeys.Add(KeyWatches.HashOf(slot, key)))
        {
            Meter.Hold(ChangedKeyBytes);
        }
    }

    private void Derive<T>(Table<T> table, T? before, T? after)
        where T : class
    {
        if (before is not null)
        {
            Meter.Supersede(before);
        }

        foreach (Derivation<T> derive in table.Derivations)
        {
            derive(this, before, after);
        }
    }

    /// <summary>Takes a record that its table has lost out of the lookups and tallies.</summary>
    private void Forget<T>(Table<T> table, T record)
        where T : class
    {
        foreach (Lookup<T> lookup in table.Lookups)
        {
            Change(lookup, record, isThere: false);
        }

        Derive(table, record, after: null);
    }

    private void Change<T>(Lookup<T> lookup, T record, bool isThere)
        where T : class
    {
        if (lookup.KeysOf is { } keysOf)
        {
            foreach (TableKey key in keysOf(record))
            {
                Change(lookup, key, record, isThere);
            }
        }
        else if (lookup.KeyOf(record) is { IsNone: false } key)
        {
            Change(lookup, key, record, isThere);
        }
    }

    private void Change<T>(Lookup<T> lookup, in TableKey key, T record, bool isThere)
        where T : class
    {
        if (isThere)
        {
            Put(lookup, key, record);
        }
        else
        {
            Take(lookup, key);
        }
    }
}
