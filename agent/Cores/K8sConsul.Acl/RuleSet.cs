namespace K8sConsul.Acl;

/// <summary>A compiled policy, shared by all tokens that link it. Immutable; sets with the same rules are equal.</summary>
public sealed class RuleSet : IEquatable<RuleSet>
{
    private static readonly int ResourceCount = Enum.GetValues<AclResource>().Length;

    private readonly RuleIndex?[] _indexes = new RuleIndex?[ResourceCount];
    private readonly int _hash;

    public RuleSet(IEnumerable<AclRule> rules)
    {
        foreach (IGrouping<AclResource, AclRule> group in rules.GroupBy(static rule => rule.Resource))
        {
            _indexes[(int)group.Key] = new RuleIndex(group);
        }

        _hash = Rules.Aggregate(0, HashCode.Combine);
    }

    /// <summary>Sorted by resource and name, without duplicates.</summary>
    public IEnumerable<AclRule> Rules => _indexes.SelectMany(static index => index?.Rules ?? []);

    internal bool IsEmpty => Array.TrueForAll(_indexes, static index => index is null);

    internal RuleIndex? this[AclResource resource] => _indexes[(int)resource];

    public bool Equals(RuleSet? other) =>
        ReferenceEquals(this, other) || (other is not null && _hash == other._hash && Rules.SequenceEqual(other.Rules));

    public override bool Equals(object? obj) => Equals(obj as RuleSet);

    public override int GetHashCode() => _hash;
}
