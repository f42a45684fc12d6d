using K8sConsul.Go;
using K8sConsul.State.Limits;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <summary>Release 2.3 copies the rows of a tree to a list of their own, and then to the results, which grow by doubling.</summary>
    private const int TreeRowBytesInRelease23 = 96;

    /// <summary>Counting ends here, and the entry counts as one that release 2.3 cannot apply.</summary>
    private const int CountedTreeRowsMax = 16_000_000;

    /// <summary>The rows of all trees that the entry under way has read.</summary>
    private int _treeRows;

    public KvRecord? KvGet(string key) => Get(Schema.Kv, TableKey.Exact(key));

    /// <summary>The entries under a prefix as they are now, without copying them.</summary>
    public RadixRange<KvRecord> KvTree(string prefix)
    {
        RadixRange<KvRecord> tree = Freeze(Schema.Kv, TableKey.Exact(prefix));
        foreach (KvRecord _ in tree)
        {
            if (_treeRows == CountedTreeRowsMax)
            {
                Meter.HoldInRelease23(ApplyMeter.UnboundedBytes);
                break;
            }

            _treeRows++;
            Meter.HoldInRelease23(TreeRowBytesInRelease23);
            Meter.Visit();
        }

        return tree;
    }

    /// <summary>The highest index and the number of the settings under a prefix.</summary>
    public (ulong Index, ulong Count) KvSettings(string prefix)
    {
        ulong index = 0;
        ulong count = 0;
        foreach (KvRecord entry in Freeze(Schema.Kv, TableKey.Exact(prefix)))
        {
            Meter.Visit();
            if (entry.IsSetting)
            {
                index = Math.Max(index, entry.ModifyIndex);
                count++;
            }
        }

        return (index, count);
    }

    /// <summary>A plain write: whoever holds the key keeps it, and the lock count is what the request says.</summary>
    /// <param name="expiry">Null makes the key permanent. Call <see cref="RefuseExpiry"/> first.</param>
    public KvRecord KvSet(KvRecord entry, KvExpiry? expiry) => KvSet(entry, KvGet(entry.Key), expiry);

    /// <param name="expected">The index the entry must have; 0 means that the key must not exist.</param>
    public bool KvSetCas(KvRecord entry, ulong expected, KvExpiry? expiry, out KvRecord? stored)
    {
        KvRecord? existing = KvGet(entry.Key);
        bool matches = expected == 0 ? existing is null : existing?.ModifyIndex == expected;
        stored = matches ? KvSet(entry, existing, expiry) : null;
        return matches;
    }

    /// <summary>Acquires a key for <see cref="KvRecord.Session"/>.</summary>
    /// <returns>A reason to refuse the request; <paramref name="acquired"/> is false when another session holds the key.</returns>
    public string? KvLock(KvRecord entry, out bool acquired, out KvRecord? stored)
    {
        acquired = false;
        stored = null;
        if (entry.Session.Length == 0)
        {
            return "missing session";
        }

        if (Get(Schema.Sessions, new(entry.Session)) is null)
        {
            return $"invalid session {GoText.Quote(entry.Session)}";
        }

        KvRecord? existing = KvGet(entry.Key);
        if (existing is { Session.Length: > 0 } && !string.Equals(existing.Session, entry.Session, StringComparison.Ordinal))
        {
            return null;
        }

        bool fresh = existing is null or { Session.Length: 0 };
        ulong lockIndex = existing?.LockIndex ?? 0;
        stored = Put(entry, existing, entry.Session, fresh ? lockIndex + 1 : lockIndex);
        acquired = true;
        return null;
    }

    /// <summary>Gives up a key held by <see cref="KvRecord.Session"/>, storing value and flags of the request.</summary>
    public string? KvUnlock(KvRecord entry, out bool released, out KvRecord? stored)
    {
        released = false;
        stored = null;
        if (entry.Session.Length == 0)
        {
            return "missing session";
        }

        KvRecord? existing = KvGet(entry.Key);
        if (existing is null || !string.Equals(existing.Session, entry.Session, StringComparison.Ordinal))
        {
            return null;
        }

        stored = Put(entry, existing, session: string.Empty, existing.LockIndex);
        released = true;
        return null;
    }

    /// <param name="cause">One of <see cref="KvCauses"/>, for the key's history.</param>
    public void KvDelete(string key, string cause = KvCauses.Request)
    {
        if (Remove(Schema.Kv, TableKey.Exact(key)) is not { } deleted)
        {
            return;
        }

        if (TracksKeys)
        {
            TrackDeletion(deleted, cause);
        }

        Set(Schema.Tombstones, new TombstoneRecord(key, _index));
        Touch(Schema.Tombstones);
        Touch(Schema.Kv);
    }

    /// <returns>False when the key exists with another index; a missing key counts as deleted, whatever the index.</returns>
    public bool KvDeleteCas(string key, ulong expected)
    {
        KvRecord? existing = KvGet(key);
        if (existing is null)
        {
            return true;
        }

        if (existing.ModifyIndex != expected)
        {
            return false;
        }

        KvDelete(key);
        return true;
    }

    /// <summary>
    /// Deletes all under a prefix with a single tombstone for the prefix; none for the empty prefix, whose readers see the
    /// index of the whole table anyway.
    /// </summary>
    /// <remarks>
    /// Older tombstones below the prefix go: readers of a longer prefix would find one of them, take its index, and
    /// never learn of this deletion. Without any they read the index of the whole table.
    /// </remarks>
    public void KvDeleteTree(string prefix)
    {
        if (TracksKeys)
        {
            foreach (KvRecord deleted in Scan(Schema.Kv, TableKey.Exact(prefix)))
            {
                TrackDeletion(deleted, KvCauses.Request);
            }
        }

        if (!RemovePrefix(Schema.Kv, TableKey.Exact(prefix)))
        {
            return;
        }

        RemovePrefix(Schema.Tombstones, TableKey.Exact(prefix));
        if (prefix.Length > 0)
        {
            Set(Schema.Tombstones, new TombstoneRecord(prefix, _index));
            Touch(Schema.Tombstones);
        }

        Touch(Schema.Kv);
    }

    /// <summary>Forgets tombstones up to and including an index. No index moves: the deletions were reported long ago.</summary>
    public void ReapTombstones(ulong upTo)
    {
        foreach (TombstoneRecord tombstone in Scan(Schema.Tombstones))
        {
            if (tombstone.Index <= upTo)
            {
                Remove(Schema.Tombstones, TableKey.Exact(tombstone.Key));
            }
        }
    }

    private KvRecord KvSet(KvRecord entry, KvRecord? existing, KvExpiry? expiry) =>
        Put(entry, existing, existing?.Session ?? string.Empty, entry.LockIndex, expiry);

    /// <summary>Stores an entry unless it is what is there already; then only its deadline changes, and nobody wakes.</summary>
    private KvRecord Put(KvRecord entry, KvRecord? existing, string session, ulong lockIndex, KvExpiry? expiry = null)
    {
        KvRecord stored = entry with
        {
            // The text that is there already: of what a write leaves behind the collector then has less to move.
            Key = existing?.Key ?? entry.Key,
            Session = session,
            LockIndex = lockIndex,
            CreateIndex = existing?.CreateIndex ?? _index,
            ModifyIndex = _index,
        };
        if (expiry is not null || TracksKeys)
        {
            TrackWrite(existing, stored, expiry);
        }

        if (existing is not null && existing.IsSame(stored))
        {
            return existing;
        }

        Set(Schema.Kv, stored);
        Touch(Schema.Kv);
        return stored;
    }
}
