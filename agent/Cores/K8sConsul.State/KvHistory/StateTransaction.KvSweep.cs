using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <returns>Why the key cannot get this lifetime, or null.</returns>
    public string? RefuseExpiry(string key, KvExpiry? expiry) => expiry is null ? null : KvExpiry.RefuseFor(KvGet(key));

    /// <summary>Whether <see cref="KvSweep"/> would change anything because of the time.</summary>
    public bool IsKvSweepDue(DateTimeOffset now) =>
        DueDeadline(now) is not null
        || CountOf(Schema.KvHistory.UndatedVersions) > 0
        || Prefix(Schema.KvHistory.Rules, default).Any(rule => OutdatedVersion(rule, now) is not null);

    /// <returns>The number of steps that it has used.</returns>
    public int KvSweep(DateTimeOffset now, long historyBytesMax, int stepsMax)
    {
        Stamp = new KvStamp(now, Author: null);
        int steps = 0;
        while (steps < stepsMax && DueDeadline(now) is { } deadline)
        {
            KvDelete(deadline.Key, KvCauses.Expiry);

            // An edited snapshot may have a deadline without a key, which must not stay due for ever.
            ReplaceDeadline(deadline.Key, expiry: null);
            steps++;
        }

        while (steps < stepsMax && First(Schema.KvHistory.UndatedVersions, default) is { } undated)
        {
            Set(Schema.KvHistory.Versions, undated with { Stamp = Stamp });
            steps++;
        }

        foreach (KvRetentionRecord rule in Scan(Schema.KvHistory.Rules))
        {
            while (steps < stepsMax && OutdatedVersion(rule, now) is { } outdated)
            {
                steps += DropUpTo(outdated, rule, stepsMax - steps);
            }
        }

        return steps + TrimHistory(historyBytesMax, stepsMax - steps);
    }

    /// <returns>The number of steps that it has used.</returns>
    private int DropUpTo(KvVersionRecord last, KvRetentionRecord rule, int stepsMax)
    {
        int steps = 0;
        while (steps < stepsMax && VersionOf(last.Key, last.Number) is not null && OldestVersion(rule) is { } oldest)
        {
            DropVersions(oldest);
            steps++;
        }

        return steps;
    }

    /// <summary>Takes from the rule that keeps the most, so that a busy prefix cannot push out the history of a quiet one.</summary>
    /// <returns>The number of steps that it has used.</returns>
    private int TrimHistory(long bytesMax, int stepsMax)
    {
        List<KvRetentionRecord> rules = [.. Scan(Schema.KvHistory.Rules)];
        var sizes = new SortedSet<(int Bytes, int Position)>(rules.Select((rule, position) => (HistoryBytes(rule), position)));
        long total = sizes.Sum(static size => (long)size.Bytes);
        int steps = 0;
        while (steps < stepsMax && total > bytesMax && sizes.Count > 0 && OldestVersion(rules[sizes.Max.Position]) is { } oldest)
        {
            (int before, int position) = sizes.Max;
            DropVersions(oldest);
            int after = HistoryBytes(rules[position]);
            sizes.Remove((before, position));
            sizes.Add((after, position));
            total -= before - after;
            steps++;
        }

        return steps;
    }

    /// <returns>The lifetime that the key had before.</returns>
    private KvExpiry? ReplaceDeadline(string key, KvExpiry? expiry)
    {
        if (expiry is null)
        {
            return Remove(Schema.KvHistory.Deadlines, TableKey.Exact(key))?.Expiry;
        }

        KvDeadlineRecord? former = Get(Schema.KvHistory.Deadlines, TableKey.Exact(key));
        Set(Schema.KvHistory.Deadlines, new KvDeadlineRecord(key, expiry));
        return former?.Expiry;
    }

    private KvDeadlineRecord? DueDeadline(DateTimeOffset now) =>
        First(Schema.KvHistory.DeadlinesByTime, default) is { } first && first.Expiry.Deadline <= now ? first : null;

    /// <summary>The age of a value counts from its replacement, so that an old value can be restored after today's mistake.</summary>
    /// <remarks>A time in the future says nothing about an age. Such a version is at least as old as the next one of its rule.</remarks>
    /// <returns>A version that is too old, as are all that were replaced before it; or null.</returns>
    private KvVersionRecord? OutdatedVersion(KvRetentionRecord rule, DateTimeOffset now)
    {
        if (rule.MaxAge <= TimeSpan.Zero)
        {
            return null;
        }

        foreach (KvVersionRecord version in Prefix(Schema.KvHistory.VersionsByAge, KvHistoryTables.Of(rule.Prefix)))
        {
            KvVersionRecord? retiredBy = version.ReplacedIndex == 0 ? version : VersionOf(version.Key, version.Number + 1);
            if (retiredBy?.Stamp is not { } stamp)
            {
                return null;
            }

            if (stamp.Time <= now)
            {
                return now - stamp.Time >= rule.MaxAge ? version : null;
            }
        }

        return null;
    }
}
