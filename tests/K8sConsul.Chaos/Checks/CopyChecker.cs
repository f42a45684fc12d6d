using K8sConsul.Contracts.Model;

namespace K8sConsul.Chaos.Checks;

/// <summary>Judges a copy of a prefix by a consistent read with <c>?recurse</c> that began after the copy was complete.</summary>
/// <remarks>
/// The index of that listing is the last change below the prefix. If it is not above the copy's index, the two must be equal. Otherwise
/// the copy must still have each listed key that has not changed since.
/// </remarks>
internal static class CopyChecker
{
    /// <returns>The first difference, or null.</returns>
    public static string? Compare(IReadOnlyList<KvPair> copy, ulong index, IReadOnlyList<KvPair> listing, ulong listingIndex)
    {
        string[] held = [.. copy.Select(Describe)];
        string[] unchanged = [.. listing.Where(entry => entry.ModifyIndex <= index).Select(Describe)];
        if (unchanged.Except(held, StringComparer.Ordinal).FirstOrDefault() is { } lacking)
        {
            return $"the copy at index {index} lacks {lacking}";
        }

        if (listingIndex > index || held.SequenceEqual(unchanged, StringComparer.Ordinal))
        {
            return null;
        }

        return held.Except(unchanged, StringComparer.Ordinal).FirstOrDefault() is { } extra
            ? $"the copy at index {index} has {extra}, which ?recurse lacks at index {listingIndex}"
            : $"the copy at index {index} has its keys twice or in another order";
    }

    private static string Describe(KvPair entry) =>
        $"{entry.Key}={Convert.ToHexString(entry.Value ?? [])} (created {entry.CreateIndex}, modified {entry.ModifyIndex}, "
        + $"flags {entry.Flags}, locks {entry.LockIndex}, session {entry.Session})";
}
