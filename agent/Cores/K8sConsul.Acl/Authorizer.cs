namespace K8sConsul.Acl;

/// <summary>What a token may do: its compiled policies, evaluated together. Immutable.</summary>
public sealed class Authorizer
{
    /// <summary>Used when ACLs are disabled.</summary>
    public static readonly Authorizer Unlimited = new([], allowsByDefault: true, string.Empty) { IsUnlimited = true };

    /// <summary>Everything, for a token that is known without its policies.</summary>
    public static readonly Authorizer Management = Compile(
        Enum.GetValues<AclResource>().Select(static resource => AclRule.All(resource, AclAccess.Write)),
        allowsByDefault: false,
        "initial-management");

    private readonly RuleSet[] _sets;
    private readonly AclAccess _default;

    /// <param name="sets">Referenced, not copied: a token costs the same whatever the size of its policies.</param>
    /// <param name="allowsByDefault">The agent's <c>default_policy</c>, for names without a rule. It never grants <c>acl</c>.</param>
    /// <param name="identity">The token's.</param>
    public Authorizer(IEnumerable<RuleSet> sets, bool allowsByDefault, TokenIdentity identity)
    {
        _sets = [.. sets.Where(static set => !set.IsEmpty).Distinct()];
        _default = allowsByDefault ? AclAccess.Write : AclAccess.Deny;
        Identity = identity;
    }

    /// <summary>For a token of which only the accessor ID is known.</summary>
    public Authorizer(IEnumerable<RuleSet> sets, bool allowsByDefault, string accessorId)
        : this(sets, allowsByDefault, new TokenIdentity(accessorId))
    {
    }

    public TokenIdentity Identity { get; }

    /// <summary>Names the token without giving it away; empty where ACLs are off.</summary>
    public string AccessorId => Identity.AccessorId;

    public bool IsUnlimited { get; private init; }

    public IReadOnlyList<RuleSet> RuleSets => _sets;

    public bool AllowsByDefault => _default != AclAccess.Deny;

    /// <summary>For rules that no other token shares.</summary>
    public static Authorizer Compile(IEnumerable<AclRule> rules, bool allowsByDefault, string accessorId) =>
        new([new RuleSet(rules)], allowsByDefault, accessorId);

    /// <summary>True only if both decide every request alike. Equivalent rules that are arranged differently give false.</summary>
    public bool GrantsSameAs(Authorizer? other) =>
        other is not null && _default == other._default && IsUnlimited == other.IsUnlimited && _sets.AsSpan().SequenceEqual(other._sets);

    public bool May(AclAccess access, AclResource resource, ReadOnlySpan<char> name = default) =>
        AccessTo(resource, name, prefixesOnly: false) >= access;

    /// <summary>True only if <see cref="May"/> holds for every name, so that a list needs no filtering.</summary>
    public bool MayAll(AclAccess access, AclResource resource)
    {
        foreach (RuleSet set in _sets)
        {
            if (set[resource]?.LeastAccess < access)
            {
                return false;
            }
        }

        return AccessTo(resource, string.Empty, prefixesOnly: true) >= access;
    }

    /// <summary>Whether <see cref="May"/> holds for every name that starts with <paramref name="prefix"/>.</summary>
    public bool MayBelow(AclAccess access, AclResource resource, ReadOnlySpan<char> prefix)
    {
        foreach (RuleSet set in _sets)
        {
            foreach (AclRule rule in set[resource] is { } index ? index.Below(prefix) : [])
            {
                // Another policy may grant more for the same name.
                if (rule.Access < access && AccessTo(resource, rule.Name, rule.IsPrefix) < access)
                {
                    return false;
                }
            }
        }

        return AccessTo(resource, prefix, prefixesOnly: true) >= access && May(access, resource, prefix);
    }

    /// <summary>Whether <see cref="May"/> holds for at least one name.</summary>
    public bool MayAny(AclAccess access, AclResource resource) =>
        AccessTo(resource, string.Empty, prefixesOnly: true) >= access
        || _sets.SelectMany(set => set[resource]?.Rules ?? []).Any(rule => AccessTo(resource, rule.Name, rule.IsPrefix) >= access);

    /// <summary>Whether <see cref="May"/> holds for at least one name that starts with <paramref name="prefix"/>.</summary>
    public bool MayAnyBelow(AclAccess access, AclResource resource, ReadOnlySpan<char> prefix)
    {
        foreach (RuleSet set in _sets)
        {
            foreach (AclRule rule in set[resource] is { } index ? index.Below(prefix) : [])
            {
                if (AccessTo(resource, rule.Name, rule.IsPrefix) >= access)
                {
                    return true;
                }
            }
        }

        return AccessTo(resource, prefix, prefixesOnly: true) >= access || May(access, resource, prefix);
    }

    private AclAccess AccessTo(AclResource resource, ReadOnlySpan<char> name, bool prefixesOnly)
    {
        AclRule? decisive = null;
        foreach (RuleSet set in _sets)
        {
            if (set[resource]?.Find(name, prefixesOnly) is { } rule)
            {
                decisive = decisive is { } earlier ? RuleIndex.Decisive(earlier, rule) : rule;
            }
        }

        return decisive?.Access ?? resource switch
        {
            AclResource.Mesh or AclResource.Peering => AccessTo(AclResource.Operator, name, prefixesOnly),
            AclResource.Acl when !IsUnlimited => AclAccess.Deny,
            _ => _default,
        };
    }
}
