using K8sConsul.Contracts.Model;
using K8sConsul.State.Records;

namespace K8sConsul.Cli.Commands.Kv.History;

/// <summary>The writes that return settings to an earlier state, or the reason why there are none. Pure.</summary>
internal sealed class RollbackPlan
{
    /// <param name="pages">All pages of the keys that have changed since.</param>
    /// <param name="moment">The earlier state, for the reason: "that index" or "that time".</param>
    /// <param name="isPartial">Whether keys that cannot be rolled back are left as they are, and are no reason to refuse.</param>
    /// <param name="isOneKey">Whether the user has named the key. It is then a setting, even if a session once held it.</param>
    public RollbackPlan(IReadOnlyList<KvPastPage> pages, string moment = "that index", bool isPartial = false, bool isOneKey = false)
    {
        ILookup<bool, KvPastEntry> isLock = pages
            .SelectMany(static page => page.Keys)
            .Where(static key => key.Changed)
            .ToLookup(key => key.Current?.IsLock() == true || LockFlags.Contains(key.Flags) || (key.Lock && !isOneKey));
        KvPastEntry[] settings = [.. isLock[false]];
        Locks = [.. isLock[true].Select(static key => key.Key)];
        IsComplete = pages.All(static page => page.Complete);

        // One key that is named as unknown leaves no other that could be missing.
        Obstacle = FindObstacle(settings, IsComplete || (isOneKey && settings is [{ Known: false }]), moment);
        IsRefused = Obstacle is not null && !isPartial;
        Writes = new KeyWrites(IsRefused ? [] : settings.Where(static key => key is { Known: true, Superseded: false }).Select(ChangeOf));
        Excluded = [.. pages.SelectMany(static page => page.Excluded).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Whether the history knows which keys existed then.</summary>
    public bool IsComplete { get; }

    /// <summary>What prevents a whole rollback; null if nothing does.</summary>
    public string? Obstacle { get; }

    /// <summary>If so, the plan has no writes.</summary>
    public bool IsRefused { get; }

    public KeyWrites Writes { get; }

    /// <summary>The locks and keys of sessions that differ, and are left as they are.</summary>
    public IReadOnlyList<string> Locks { get; }

    /// <summary>The prefixes that have no history, and are left as they are.</summary>
    public IReadOnlyList<string> Excluded { get; }

    /// <summary>Gives all reasons, because a partial rollback leaves out the keys of each.</summary>
    private static string? FindObstacle(KvPastEntry[] settings, bool isComplete, string moment)
    {
        List<string> reasons = [];
        if (NamesOf(settings, static key => !key.Known) is { } unknown)
        {
            reasons.Add($"the history does not have the state of {unknown} at {moment}");
        }

        if (NamesOf(settings, static key => key is { Known: true, Superseded: true }) is { } superseded)
        {
            reasons.Add($"a later change has written {superseded}");
        }

        if (!isComplete)
        {
            reasons.Add(reasons.Count == 0
                ? $"the history does not reach back to {moment} for all keys"
                : "the history may have lost any number of further keys, which it cannot name");
        }

        return reasons.Count == 0 ? null : string.Join(", and ", reasons);
    }

    /// <returns>Null if no key matches.</returns>
    private static string? NamesOf(KvPastEntry[] keys, Func<KvPastEntry, bool> matches) =>
        keys.Where(matches).Select(static key => key.Key).ToList() is [_, ..] names ? KeyNames.Of(names) : null;

    private static KeyChange ChangeOf(KvPastEntry past) =>
        new(past.Key, past.Current, past.Exists ? past.Value ?? [] : null) { Flags = past.Flags, Ttl = past.TTL };
}
