using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <summary>The time and author of the entry that is under way, if its command has them.</summary>
    public KvStamp? Stamp { get; set; }

    /// <summary>False while no key has history or a deadline. Writes then cost nothing for either.</summary>
    private bool TracksKeys => CountOf(Schema.KvHistory.Rules) > 0 || CountOf(Schema.KvHistory.Deadlines) > 0;

    /// <summary>Replaces the earlier versions of each key by a marker. The latest one stays, because it has no value of its own.</summary>
    /// <returns>Whether there were any.</returns>
    public bool KvPurge(string key, bool isPrefix)
    {
        bool hasPurged = false;
        foreach (KvVersionRecord latest in LatestVersions(key, isPrefix))
        {
            if (VersionOf(latest.Key, latest.Number - 1) is not { Operation: not KvOperations.Purge } earlier)
            {
                continue;
            }

            DropVersions(earlier);
            var marker = new KvVersionRecord
            {
                Key = latest.Key,
                Number = earlier.Number,
                Rule = latest.Rule,
                Index = _index,
                Operation = KvOperations.Purge,
                Stamp = Stamp,
            };
            Set(Schema.KvHistory.Versions, marker);
            hasPurged = true;
        }

        // A marker can be larger than the version that it replaces.
        foreach (KvRetentionRecord rule in Scan(Schema.KvHistory.Rules))
        {
            EnforceMaxBytes(rule);
        }

        return hasPurged;
    }

    /// <summary>Keeps the deadline and the history of a key in step with a write. That includes a write which changes no entry.</summary>
    /// <param name="expiry">Null makes the key permanent.</param>
    private void TrackWrite(KvRecord? before, KvRecord after, KvExpiry? expiry)
    {
        KvExpiry? former = ReplaceDeadline(after.Key, expiry);
        if (RuleOf(after.Key) is not { KeepsHistory: true } rule)
        {
            return;
        }

        // Locks and renewals add no version. Gaining a deadline does, because it decides that the key will be deleted.
        bool isSame = before is not null
            && before.Flags == after.Flags
            && (former is null) == (expiry is null)
            && before.Value.AsSpan().SequenceEqual(after.Value);
        if (!isSame)
        {
            AddVersion(rule, before, former, new KvVersionRecord { Key = after.Key, Flags = after.Flags, Ttl = TtlOf(expiry) });
        }
    }

    private void TrackDeletion(KvRecord deleted, string cause)
    {
        KvExpiry? former = ReplaceDeadline(deleted.Key, expiry: null);
        if (RuleOf(deleted.Key) is { KeepsHistory: true } rule)
        {
            AddVersion(rule, deleted, former, new KvVersionRecord { Key = deleted.Key, Operation = KvOperations.Delete, Cause = cause });
        }
    }

    /// <param name="before">The entry before the change, and <paramref name="former"/> its lifetime.</param>
    private void AddVersion(KvRetentionRecord rule, KvRecord? before, KvExpiry? former, KvVersionRecord version)
    {
        KvVersionRecord? latest = First(Schema.KvHistory.Versions, KvHistoryTables.Of(version.Key));
        version = version with { Rule = rule.Prefix, Index = _index, Stamp = Stamp };
        if (latest?.Index == _index)
        {
            // A transaction that writes a key twice leaves one version, because nobody could see the first value.
            Set(Schema.KvHistory.Versions, version with { Number = latest.Number });
            EnforceMaxBytes(rule);
            return;
        }

        latest ??= before is null ? null : BaselineOf(before, former, rule);
        KvVersionRecord? replaced = latest is null ? null : latest with { ReplacedIndex = _index, Value = before?.Value ?? [] };
        version = version with { Number = (replaced?.Number ?? 0) + 1 };
        Set(Schema.KvHistory.Versions, version);
        if (replaced is not null)
        {
            Set(Schema.KvHistory.Versions, replaced);
        }

        // A value that can never fit must not push out the versions of all other keys first.
        if (replaced?.CountedBytes > rule.MaxBytes)
        {
            DropVersions(replaced);
        }

        EnforceMaxVersions(rule, version);
        EnforceMaxBytes(rule);
    }

    private void EnforceMaxVersions(KvRetentionRecord rule, KvVersionRecord latest)
    {
        ulong kept = (ulong)rule.Versions + 1;
        if (latest.Number > kept && VersionOf(latest.Key, latest.Number - kept) is { } surplus)
        {
            DropVersions(surplus);
        }
    }

    private void EnforceMaxBytes(KvRetentionRecord rule)
    {
        while (HistoryBytes(rule) > rule.MaxBytes && OldestVersion(rule) is { } oldest)
        {
            DropVersions(oldest);
        }
    }

    /// <summary>Drops a version, and all older ones of its key. So the versions that are left never have a gap.</summary>
    private void DropVersions(KvVersionRecord newest)
    {
        ulong number = newest.Number;
        while (Remove(Schema.KvHistory.Versions, KvHistoryTables.KeyOf(newest.Key, number)) is not null)
        {
            number--;
        }

        if (newest.IsLatest && Get(Schema.KvHistory.Rules, TableKey.Exact(newest.Rule)) is { } rule && rule.CompleteFrom < newest.Index)
        {
            Set(Schema.KvHistory.Rules, rule with { CompleteFrom = newest.Index });
        }
    }

    private int HistoryBytes(KvRetentionRecord rule) => Get(Schema.KvHistory.Bytes, TableKey.Exact(rule.Prefix))?.Count ?? 0;

    private KvRetentionRecord? RuleOf(string key) => LongestPrefix(Schema.KvHistory.Rules, TableKey.Exact(key));

    private KvVersionRecord? VersionOf(string key, ulong number) => Get(Schema.KvHistory.Versions, KvHistoryTables.KeyOf(key, number));

    private KvVersionRecord? OldestVersion(KvRetentionRecord rule) =>
        First(Schema.KvHistory.VersionsByAge, KvHistoryTables.Of(rule.Prefix));

    private IEnumerable<KvVersionRecord> LatestVersions(string key, bool isPrefix) =>
        Scan(Schema.KvHistory.Versions, KvHistoryTables.VersionsOf(key, isPrefix)).Where(static version => version.IsLatest);

    private static KvVersionRecord BaselineOf(KvRecord entry, KvExpiry? expiry, KvRetentionRecord rule) => new()
    {
        Key = entry.Key,
        Number = 1,
        Rule = rule.Prefix,
        Index = entry.ModifyIndex,
        Cause = KvCauses.Baseline,
        Flags = entry.Flags,
        Ttl = TtlOf(expiry),
    };

    private static TimeSpan TtlOf(KvExpiry? expiry) => expiry?.Ttl ?? TimeSpan.Zero;
}
