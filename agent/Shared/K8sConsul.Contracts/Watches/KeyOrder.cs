namespace K8sConsul.Contracts.Watches;

/// <summary>The order in which servers list keys: that of their UTF-8 bytes.</summary>
internal static class KeyOrder
{
    public static IComparer<string> Comparer { get; } = Comparer<string>.Create(Compare);

    public static int Compare(string left, string right)
    {
        int common = left.AsSpan().CommonPrefixLength(right);
        return common < left.Length && common < right.Length ? Rank(left[common]) - Rank(right[common]) : left.Length - right.Length;
    }

    /// <summary>In UTF-16 the surrogates come before U+E000, but the characters that they encode come after U+FFFF.</summary>
    private static int Rank(char unit) => char.IsSurrogate(unit) ? unit + 0x10000 : unit;
}
