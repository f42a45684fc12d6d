namespace K8sConsul.State;

/// <summary>The order of keys in the store, which is that of their UTF-8 bytes.</summary>
public static class KvOrder
{
    public static int Compare(string left, string right)
    {
        int common = left.AsSpan().CommonPrefixLength(right);
        return common == left.Length || common == right.Length
            ? left.Length - right.Length
            : Rank(left[common]) - Rank(right[common]);
    }

    /// <summary>An ordinal comparison would put a surrogate pair before the characters from U+E000 on.</summary>
    private static int Rank(char unit) => char.IsSurrogate(unit) ? unit + char.MaxValue : unit;
}
