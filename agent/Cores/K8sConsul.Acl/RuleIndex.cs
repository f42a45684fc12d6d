namespace K8sConsul.Acl;

/// <summary>The rules of one resource, sorted by name. Immutable; a lookup is a binary search and allocates nothing.</summary>
internal sealed class RuleIndex
{
    /// <summary>At most one prefix rule and one exact rule per name, in that order.</summary>
    private readonly AclRule[] _rules;

    /// <summary>For each rule, the position of the nearest earlier prefix rule that covers its name; -1 for none.</summary>
    private readonly int[] _parents;

    /// <param name="rules">At least one.</param>
    public RuleIndex(IEnumerable<AclRule> rules)
    {
        _rules =
        [
            .. rules
                .GroupBy(static rule => (rule.Name, rule.IsPrefix))
                .Select(static same => same.Aggregate(static (left, right) => Decisive(left, right)))
                .OrderBy(static rule => rule.Name, StringComparer.Ordinal)
                .ThenByDescending(static rule => rule.IsPrefix),
        ];
        _parents = new int[_rules.Length];
        for (int i = 0; i < _rules.Length; i++)
        {
            _parents[i] = Match(i - 1, _rules[i].Name, prefixesOnly: true);
        }

        LeastAccess = _rules.Min(static rule => rule.Access);
    }

    public IReadOnlyList<AclRule> Rules => _rules;

    public AclAccess LeastAccess { get; }

    /// <summary>Of two rules that match a name: the exact one, then the longer prefix, then a deny, then the wider access.</summary>
    public static AclRule Decisive(in AclRule left, in AclRule right) => Rank(left).CompareTo(Rank(right)) >= 0 ? left : right;

    /// <returns>The most specific rule that matches, or null.</returns>
    public AclRule? Find(ReadOnlySpan<char> name, bool prefixesOnly) =>
        Match(CountUpTo(name) - 1, name, prefixesOnly) is >= 0 and var at ? _rules[at] : null;

    /// <summary>The rules whose names start with <paramref name="prefix"/> and are longer than it.</summary>
    public ReadOnlySpan<AclRule> Below(scoped ReadOnlySpan<char> prefix)
    {
        int start = CountUpTo(prefix);
        int end = start;
        while (end < _rules.Length && _rules[end].Name.AsSpan().StartsWith(prefix, StringComparison.Ordinal))
        {
            end++;
        }

        return _rules.AsSpan(start..end);
    }

    private static (bool IsExact, int Length, bool IsDeny, int Access) Rank(in AclRule rule) =>
        (!rule.IsPrefix, rule.Name.Length, rule.Access == AclAccess.Deny, (int)rule.Access);

    /// <summary>Every prefix of a name also covers the last rule that sorts before the name, so it is among that rule's parents.</summary>
    private int Match(int at, ReadOnlySpan<char> name, bool prefixesOnly)
    {
        for (; at >= 0; at = _parents[at])
        {
            AclRule rule = _rules[at];
            if (rule.IsPrefix ? name.StartsWith(rule.Name, StringComparison.Ordinal) : !prefixesOnly && name.SequenceEqual(rule.Name))
            {
                break;
            }
        }

        return at;
    }

    /// <summary>How many rules have a name that sorts before <paramref name="name"/> or equals it.</summary>
    private int CountUpTo(ReadOnlySpan<char> name)
    {
        int low = 0;
        int high = _rules.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = name.SequenceCompareTo(_rules[middle].Name) >= 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
