namespace K8sConsul.Proxy.Compilation;

/// <summary>Compares two versions of a long list. It allocates nothing for the items at either end that have not changed.</summary>
internal static class ListChanges
{
    /// <summary>Compares the items by reference.</summary>
    public static (T[] Removed, T[] Added) Between<T>(IReadOnlyList<T> before, IReadOnlyList<T> after)
        where T : class
    {
        Range middle = Middle(before, after, static (left, right) => ReferenceEquals(left, right));
        T[] old = [.. before.Take(middle)];
        T[] next = [.. after.Take(middle)];
        return ([.. old.Except<T>(next, ReferenceEqualityComparer.Instance)], [.. next.Except<T>(old, ReferenceEqualityComparer.Instance)]);
    }

    /// <returns>The items of <paramref name="after"/>, with the objects of <paramref name="before"/> at both ends where equal.</returns>
    public static T[] KeepUnchanged<T>(IReadOnlyList<T> before, IReadOnlyList<T> after, Func<T, T, bool> isEqual)
    {
        Range middle = Middle(before, after, isEqual);
        return [.. before.Take(..middle.Start), .. after.Take(middle), .. before.Take(middle.End..)];
    }

    /// <summary>What remains of each list without the common beginning and the common end.</summary>
    private static Range Middle<T>(IReadOnlyList<T> before, IReadOnlyList<T> after, Func<T, T, bool> isEqual)
    {
        int count = Math.Min(before.Count, after.Count);
        int start = 0;
        while (start < count && isEqual(before[start], after[start]))
        {
            start++;
        }

        int end = 0;
        while (start + end < count && isEqual(before[^(end + 1)], after[^(end + 1)]))
        {
            end++;
        }

        return start..^end;
    }
}
