using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Server.Kv;
using K8sConsul.State;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.Server.KvHistory;

/// <summary>Builds one page of the keys as they were, which is the plan of a rollback. Pure.</summary>
/// <param name="key">A key, or with <paramref name="isPrefix"/> a prefix.</param>
internal sealed class PastPages(StateSnapshot state, string key, bool isPrefix)
{
    /// <summary>Whether to list only the keys that differ now.</summary>
    public bool OnlyChanged { get; init; }

    public int Limit { get; init; } = PageLimit.Default;

    /// <summary>The last key of the page before; empty for the first page.</summary>
    public string After { get; init; } = string.Empty;

    private RadixRange<KvVersionRecord> Versions => state.KvVersions(key, isPrefix);

    /// <summary>The keys just after an index.</summary>
    /// <exception cref="ApiRefusedException">400: the index is invalid, or the keys have no history.</exception>
    public PastPage AtIndex(ulong at)
    {
        if (at == 0 || at > state.AppliedIndex)
        {
            throw ApiRefusedException.BadRequest($"Invalid at {at}: it must be an index from 1 to the present one, {state.AppliedIndex}");
        }

        RequireHistory();
        if (state.KvRestoreThatUndid(at) is { } restore)
        {
            throw ApiRefusedException.BadRequest(
                $"The keys at index {at} are not known, because an older snapshot was restored at index {restore}");
        }

        if (!isPrefix)
        {
            var past = PastJson.Of(key, at, state);
            return PageOf(at, past.Changed || !OnlyChanged ? [past] : []) with { Complete = past.Known };
        }

        IEnumerable<PastJson> keys = state.KvKeysWithHistory(key, After).Select(name => PastJson.Of(name, at, state));
        return PageOf(at, keys.Where(past => past.Changed || (past.Exists && !OnlyChanged))) with { Excluded = ExcludedPrefixes() };
    }

    /// <summary>The keys at a time: just before the change that follows the last one up to that time.</summary>
    /// <exception cref="ApiRefusedException">400: the keys have no history, or a restore may have undone that time.</exception>
    public PastPage AtTime(DateTimeOffset time)
    {
        IEnumerable<KvVersionRecord> changes = Versions.Where(static version => version.IsChange);
        ulong earlier = changes.Where(version => IsPast(version.Stamp?.Time)).Max(static version => (ulong?)version.Index) ?? 0;
        ulong? later = changes.Where(version => version.Index > earlier).Min(static version => (ulong?)version.Index);
        PastPage page = AtIndex((later - 1) ?? state.AppliedIndex);

        // A restore has no time in the history, and the changes that it has undone are gone.
        if (state.KvRestores().Exists(restore => earlier < restore && restore <= page.At))
        {
            throw ApiRefusedException.BadRequest(
                "The keys at that time are not known, because an older snapshot was restored around then. "
                + $"For the keys as they were restored, use the index {page.At}");
        }

        // The time lies somewhere between the two changes, so a gap between them is harmless only if it has a time itself.
        bool reachesBack = (!isPrefix && earlier > 0) || state.KvGaps(key, isPrefix).All(gap => gap.Index <= earlier || IsPast(gap.Time));
        return page with { Complete = page.Complete && reachesBack };

        // The API shows times in milliseconds, and the time of a version must select that version.
        bool IsPast(DateTimeOffset? other) => other?.ToUnixTimeMilliseconds() <= time.ToUnixTimeMilliseconds();
    }

    /// <summary>The keys of one change, as they were before it.</summary>
    /// <param name="index">Of any version that the change has made.</param>
    /// <exception cref="ApiRefusedException">400: the history has no such change.</exception>
    public PastPage BeforeChange(ulong index)
    {
        RequireHistory();
        var change = KvChangeId.Find(Versions, index, key);
        List<KvVersionRecord> versions = [.. Versions.Where(change.Includes)];
        ulong first = versions.Min(static version => version.Index);
        IEnumerable<PastJson> keys = versions
            .Where(version => Utf8Text.Compare(version.Key, After) > 0)
            .GroupBy(static version => version.Key, StringComparer.Ordinal)
            .Select(ofKey => BeforeChange(ofKey.Key, first: ofKey.Last().Index, last: ofKey.First().Index));
        PastPage page = PageOf(first - 1, keys.Where(past => past.Changed || !OnlyChanged));
        if (!isPrefix)
        {
            return page with { Complete = true };
        }

        ulong last = versions.Max(static version => version.Index);
        IEnumerable<string> names = state.KvKeysWithHistory(key, after: string.Empty);
        return page with
        {
            Overwritten = names.FirstOrDefault(name => HasLostVersionsSince(name, last)),
            SameMessageAt = versions[0].Stamp is { Message: { Length: > 0 } message } ? FindOtherChange(change, message) : 0,
        };
    }

    /// <summary>A deployment that was interrupted and repeated is several changes with one message.</summary>
    /// <returns>The index of the latest other change with the message that is still in effect for a key; 0 if there is none.</returns>
    private ulong FindOtherChange(KvChangeId change, string message) => Versions
        .Where(version => version.IsLatest && version.Stamp?.Message == message && !change.Includes(version))
        .Max(static version => (ulong?)version.Index) ?? 0;

    /// <param name="first">The index of the key's first version in the change, and <paramref name="last"/> that of its last.</param>
    private PastJson BeforeChange(string name, ulong first, ulong last)
    {
        var past = PastJson.Of(name, first - 1, state);
        return past with { Superseded = past.Changed && !state.KvAt(name, last).IsSame(state.KvNow(name)) };
    }

    private bool HasLostVersionsSince(string name, ulong index) =>
        !state.KvAt(name, index).IsKnown && !state.IsKvLockSince(name, index);

    private PastPage PageOf(ulong at, IEnumerable<PastJson> keys)
    {
        (List<PastJson> page, string next) = Pages.Take(
            keys,
            Limit,
            static past => past.Key.Length + (past.Value?.Length ?? 0) + (past.Current?.Value?.Length ?? 0),
            static past => past.Key);
        ulong completeFrom = state.KvGaps(key, isPrefix).Max(static gap => (ulong?)gap.Index) ?? 0;
        return new PastPage(state.AppliedIndex, at, Complete: completeFrom <= at, completeFrom, Excluded: [], page, next);
    }

    private void RequireHistory()
    {
        if (!state.KeepsKvHistory(key, isPrefix))
        {
            throw ApiRefusedException.BadRequest($"{GoText.Quote(key)} has no history, because no retention rule asks for it");
        }
    }

    private List<string> ExcludedPrefixes()
    {
        List<string> excluded = state.KeepsKvHistory(key) ? [] : [key];
        excluded.AddRange(state.KvRetentionsFor(key)
            .Where(rule => !rule.KeepsHistory && rule.Prefix.Length > key.Length)
            .Select(static rule => rule.Prefix));
        return excluded;
    }
}
