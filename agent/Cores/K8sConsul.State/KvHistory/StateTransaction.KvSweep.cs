using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <returns>Why the key cannot get this lifetime, or null.</returns>
    public string? RefuseExpiry(string key, KvExpiry? expiry) => expiry is null ? null : KvExpiry.RefuseFor(KvGet(key));

    /// <summary>Whether <see cref="KvSweep"/> would change anything. Once that is true, it is true for all later times.</summary>
    public bool IsKvSweepDue(DateTimeOffset now) =>
        DueDeadline(now) is not null
        || CountOf(Schema.KvHistory.UndatedVersions) > 0
        || Prefix(Schema.KvHistory.Rules, default).Any(rule => OutdatedVersion(rule, now) is not null);

    /// <returns>The number of steps that it has used.</returns>
    public int KvSweep(DateTimeOffset now, int stepsMax)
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

        foreach (KvRetentionRecord rule in List(Schema.KvHistory.Rules))
        {
            while (steps < stepsMax && OutdatedVersion(rule, now) is { } outdated)
            {
                DropVersions(outdated);
                steps++;
            }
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
    private KvVersionRecord? OutdatedVersion(KvRetentionRecord rule, DateTimeOffset now)
    {
        if (rule.MaxAge <= TimeSpan.Zero || OldestVersion(rule) is not { } oldest)
        {
            return null;
        }

        KvVersionRecord? retiredBy = oldest.ReplacedIndex == 0 ? oldest : VersionOf(oldest.Key, oldest.Number + 1);
        return retiredBy?.Stamp is { } stamp && now - stamp.Time >= rule.MaxAge ? oldest : null;
    }
}
