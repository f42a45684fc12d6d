using K8sConsul.Acl;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities;
using K8sConsul.Go;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>One ConsulKeys resource, as <see cref="RetentionPlan"/> sees it.</summary>
/// <param name="Spec">Null if the resource cannot be decoded, or belongs to no cluster.</param>
internal sealed record RetentionClaim(OwnerMark Mark, AccessGrant Grant, ConsulKeysSpec? Spec);

/// <summary>Which retention rules the ConsulKeys resources of a cluster get. Pure.</summary>
/// <remarks>
/// A namespace's rules never ask for more than its grant. Within that, no mistake and no other resource costs a rule its versions, because
/// they cannot be brought back: the existing rules get their bytes first, and only the rest of the grant goes to new or larger ones.
/// </remarks>
internal sealed class RetentionPlan
{
    /// <summary>The servers take 1,024 rules, which one namespace must not use up.</summary>
    public const int RulesPerNamespaceMax = 32;

    // These are the servers' limits. A rule that the servers refused would keep the bytes that a smaller grant has taken away.
    public const long BytesMin = 1024;
    private const long BytesMax = 1L << 30;
    private const int VersionsMax = 1000;
    private const int AgeHoursMax = 87_600;

    private readonly Dictionary<string, KvRetentionEntry> _stored;

    /// <summary>The stored rules that the operator must leave alone.</summary>
    private readonly List<KvRetentionEntry> _foreign;

    /// <summary>The rules that the resources get, by prefix.</summary>
    private readonly SortedDictionary<string, (OwnerMark Owner, KvRetentionEntry Rule)> _planned = new(StringComparer.Ordinal);

    /// <param name="claims">The resources that are not being deleted, the oldest first.</param>
    /// <param name="stored">All rules in Consul.</param>
    /// <param name="isAbandoned">Whether the resource of a mark is known to be gone.</param>
    public RetentionPlan(IReadOnlyList<RetentionClaim> claims, IReadOnlyList<KvRetentionEntry> stored, Func<OwnerMark?, bool> isAbandoned)
    {
        _stored = stored.ToDictionary(static rule => rule.Prefix, StringComparer.Ordinal);
        ILookup<OwnerMark?, KvRetentionEntry> byOwner = stored.ToLookup(static rule => AnyCluster(OwnerMark.Parse(rule.Description)));
        HashSet<OwnerMark?> declared = [.. claims.Select(static claim => AnyCluster(claim.Mark))];
        _foreign =
        [
            .. byOwner.Where(rules => !declared.Contains(rules.Key)).SelectMany(static rules => rules)
                .Where(rule => !isAbandoned(OwnerMark.Parse(rule.Description))),
        ];

        List<(RetentionClaim Claim, KvRetentionEntry Rule)> wishes = [];
        foreach (RetentionClaim claim in claims)
        {
            if (TryReadWish(claim, out KvRetentionEntry? wish) && wish is null)
            {
                continue;
            }

            foreach (KvRetentionEntry rule in byOwner[AnyCluster(claim.Mark)])
            {
                Keep(claim, wish is not null && wish.Prefix == rule.Prefix ? wish : rule);
            }

            if (wish is not null)
            {
                wishes.Add((claim, wish));
            }
        }

        foreach ((RetentionClaim claim, KvRetentionEntry wish) in wishes)
        {
            if (FindObstacle(claim, wish) is { } obstacle)
            {
                Refusals[claim.Mark] = obstacle;
            }
            else
            {
                Assign(claim, wish, wish.MaxBytes);
            }
        }
    }

    /// <summary>The prefixes of the rules to delete.</summary>
    public IEnumerable<string> Deletions =>
        _stored.Values.Except(_foreign).Select(static rule => rule.Prefix).Where(prefix => !_planned.ContainsKey(prefix));

    /// <summary>The rules that differ from those in Consul.</summary>
    public IEnumerable<(OwnerMark Owner, KvRetentionEntry Rule)> Writes =>
        _planned.Values.Where(planned => !IsSame(planned.Rule, _stored.GetValueOrDefault(planned.Rule.Prefix)));

    /// <summary>Why resources do not get the rule that they ask for.</summary>
    public Dictionary<OwnerMark, ReconcileException> Refusals { get; } = [];

    /// <summary>A resource adopts its rule in the snapshot of an earlier cluster.</summary>
    private static OwnerMark? AnyCluster(OwnerMark? mark) => mark is null ? null : mark with { ClusterUid = "" };

    private static AclRule WriteAccessTo(string prefix) => new(AclResource.Key, IsPrefix: true, prefix, AclAccess.Write);

    private static bool IsSame(KvRetentionEntry rule, KvRetentionEntry? stored) => stored is not null
        && rule.Description == stored.Description && rule.Versions == stored.Versions
        && rule.MaxAge == stored.MaxAge && rule.MaxBytes == stored.MaxBytes;

    /// <exception cref="ReconcileException">A limit is out of range.</exception>
    private static KvRetentionEntry RuleOf(string prefix, KeyHistorySpec history)
    {
        long bytes = AccessGrant.BytesOf(history.MaxBytes);
        if (bytes is < BytesMin or > BytesMax)
        {
            throw ReconcileException.InvalidSpec("spec.history.maxBytes must be between 1Ki and 1Gi");
        }

        if (history.Versions is < 1 or > VersionsMax)
        {
            throw ReconcileException.InvalidSpec($"spec.history.versions must be between 1 and {VersionsMax}");
        }

        if (!GoDuration.TryParse(history.MaxAge, out TimeSpan age, out _) || age.TotalHours is < 0 or > AgeHoursMax)
        {
            throw ReconcileException.InvalidSpec($"spec.history.maxAge must be a duration of at most {AgeHoursMax}h");
        }

        return new KvRetentionEntry { Prefix = prefix, Versions = history.Versions, MaxAge = GoDuration.Format(age), MaxBytes = bytes };
    }

    /// <param name="wish">Null if the resource asks for no history, or is refused.</param>
    /// <returns>False if the spec is refused, so that it says nothing about the rule that the resource has.</returns>
    private bool TryReadWish(RetentionClaim claim, out KvRetentionEntry? wish)
    {
        wish = null;
        if (claim.Spec is not { } spec)
        {
            return false;
        }

        try
        {
            KeyRules.Check(spec, claim.Grant);
            if (spec.History is { } history)
            {
                // A mirror needs only read access.
                claim.Grant.Require(WriteAccessTo(spec.Prefix));
                wish = RuleOf(spec.Prefix, history);
            }

            return true;
        }
        catch (ReconcileException refusal)
        {
            Refusals[claim.Mark] = refusal;
            return false;
        }
    }

    /// <summary>Keeps an existing rule with at most its present bytes, as far as the grant still allows.</summary>
    private void Keep(RetentionClaim claim, KvRetentionEntry rule)
    {
        long left = claim.Grant.HasMistypedHistory ? long.MaxValue : BytesLeftFor(claim, rule.Prefix);
        long bytes = Math.Min(Math.Min(rule.MaxBytes, _stored[rule.Prefix].MaxBytes), left);
        if (bytes >= BytesMin && claim.Grant.Allows(WriteAccessTo(rule.Prefix)))
        {
            Assign(claim, rule, bytes);
        }
    }

    private ReconcileException? FindObstacle(RetentionClaim claim, KvRetentionEntry wish)
    {
        bool isNew = !_planned.TryGetValue(wish.Prefix, out (OwnerMark Owner, KvRetentionEntry Rule) holder);
        if (!isNew && holder.Owner != claim.Mark)
        {
            return new ReconcileException(Reasons.Duplicate, $"the ConsulKeys {holder.Owner.Resource} has the history of this prefix");
        }

        // A mistyped prefix deletes the resource's keys, so their history is needed most.
        if (isNew && _planned.Values.Where(planned => planned.Owner == claim.Mark).ToList() is [var former, ..])
        {
            return ReconcileException.InvalidSpec(
                $"spec.prefix has changed, and the history of \"{former.Rule.Prefix}\" is kept: "
                + "restore the prefix, or remove spec.history to purge that history, and then add it again");
        }

        // The longest prefix decides, so a namespace could otherwise shorten an administrator's history, or record what is excluded.
        bool mayOverride = !isNew || claim.Grant.IsUnlimited;
        KvRetentionEntry? foreign = _foreign.Find(rule =>
            rule.Prefix == wish.Prefix || (!mayOverride && wish.Prefix.StartsWith(rule.Prefix, StringComparison.Ordinal)));
        if (foreign is not null)
        {
            return new ReconcileException(
                Reasons.NameConflict,
                $"the retention rule for \"{foreign.Prefix}\" covers this prefix and belongs to no resource: remove it or spec.history");
        }

        if (!mayOverride && FindOwnerInOtherNamespace(claim, wish.Prefix) is { } owner)
        {
            return new ReconcileException(Reasons.Duplicate, $"the history of the ConsulKeys {owner.Resource} covers this prefix");
        }

        if (claim.Grant.HasMistypedHistory)
        {
            return claim.Grant.Forbidden("has a grant whose history.maxBytes is below 1Ki, and needs one such as 16Mi");
        }

        long left = BytesLeftFor(claim, wish.Prefix);
        if (wish.MaxBytes > left)
        {
            return claim.Grant.Forbidden(claim.Grant.HistoryBytes == 0
                ? "has no grant for history"
                : $"has {left} bytes of history.maxBytes left for this resource, which asks for {wish.MaxBytes}");
        }

        return isNew && !claim.Grant.IsUnlimited && RulesOfNamespace(claim).Skip(RulesPerNamespaceMax - 1).Any()
            ? new ReconcileException("TooLarge", $"a namespace can have the history of {RulesPerNamespaceMax} prefixes: use a shorter one")
            : null;
    }

    private OwnerMark? FindOwnerInOtherNamespace(RetentionClaim claim, string prefix) => _planned.Values
        .Where(planned => prefix.StartsWith(planned.Rule.Prefix, StringComparison.Ordinal))
        .Select(static planned => planned.Owner)
        .FirstOrDefault(owner => owner.Resource.Namespace != claim.Mark.Resource.Namespace);

    private IEnumerable<KvRetentionEntry> RulesOfNamespace(RetentionClaim claim) => _planned.Values
        .Where(planned => planned.Owner.Resource.Namespace == claim.Mark.Resource.Namespace)
        .Select(static planned => planned.Rule);

    private long BytesLeftFor(RetentionClaim claim, string prefix) =>
        claim.Grant.HistoryBytes - RulesOfNamespace(claim).Where(rule => rule.Prefix != prefix).Sum(static rule => rule.MaxBytes);

    private void Assign(RetentionClaim claim, KvRetentionEntry rule, long bytes)
    {
        var assigned = new KvRetentionEntry
        {
            Prefix = rule.Prefix,
            Description = claim.Mark.ToString(),
            Versions = rule.Versions,
            MaxAge = rule.MaxAge,
            MaxBytes = bytes,
        };
        _planned[rule.Prefix] = (claim.Mark, assigned);
    }
}
