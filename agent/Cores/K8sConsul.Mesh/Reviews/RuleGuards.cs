namespace K8sConsul.Mesh.Reviews;

/// <summary>A set of <see cref="GuardKinds"/>.</summary>
[Flags]
internal enum GuardSet
{
    None = 0,
    Deny = 1,
    Jwt = 2,
    Addresses = 4,
    Limits = 8,
    ExternalAuth = 16,

    /// <summary>Those that decide who may call.</summary>
    Access = Jwt | Addresses | ExternalAuth,
}

/// <summary>The ways in which a rule or a permission can refuse a request.</summary>
internal sealed record RuleGuards
{
    public static RuleGuards None { get; } = new();

    public bool Denies { get; init; }

    /// <summary>It responds with a redirect or an error, so no request reaches a service through it.</summary>
    public bool ForwardsNothing { get; init; }

    public JwtFilter? Jwt { get; init; }

    public IReadOnlyList<string>? Addresses { get; init; }

    public GatewayExternalAuth? ExternalAuth { get; init; }

    public GatewayLimits? Limits { get; init; }

    /// <inheritdoc cref="GatewayRule.ExemptFrom"/>
    public IReadOnlyList<string> ExemptFrom { get; init; } = [];

    /// <inheritdoc cref="GatewayRule.ExactGuards"/>
    public bool AreExact { get; init; }

    public bool Restricts => Denies || RestrictsAccess || Limits is not null;

    /// <summary>Whether it has one of <see cref="GuardSet.Access"/>.</summary>
    public bool RestrictsAccess => Jwt is not null || Addresses is not null || ExternalAuth is not null;

    /// <summary>The addresses and claims that <see cref="Lack"/> compares.</summary>
    public int ItemCount => (Addresses?.Count ?? 0) + (Jwt?.Providers.Sum(static provider => provider.VerifyClaims.Count) ?? 0);

    public static RuleGuards Of(ListenerPolicy policy) =>
        new() { Jwt = policy.Jwt, Addresses = policy.AllowedAddresses, ExternalAuth = policy.ExternalAuth };

    /// <summary>With what a listener's default adds to them.</summary>
    public RuleGuards Under(ListenerPolicy defaults)
    {
        if (!defaults.Restricts())
        {
            return this;
        }

        var own = new GatewayRule { Jwt = Jwt, AllowedAddresses = Addresses, ExternalAuth = ExternalAuth, ExemptFrom = ExemptFrom };
        ListenerPolicy added = own.InheritFrom(defaults);
        return this with
        {
            Jwt = Jwt ?? added.Jwt,
            Addresses = Addresses ?? added.AllowedAddresses,
            ExternalAuth = ExternalAuth ?? added.ExternalAuth,
        };
    }

    /// <summary>Those of the other guards that a request gets past if it meets these instead. Limits may differ in size.</summary>
    /// <returns>Without the kinds from which the rule is exempt.</returns>
    public GuardSet Lack(RuleGuards other)
    {
        if (Denies || ForwardsNothing)
        {
            return GuardSet.None;
        }

        return Unless(!other.Denies, GuardKinds.Deny, GuardSet.Deny)
            | Unless(Requires(other.Jwt), GuardKinds.Jwt, GuardSet.Jwt)
            | Unless(AdmitsOnly(other.Addresses), GuardKinds.Addresses, GuardSet.Addresses)
            | Unless(Asks(other.ExternalAuth), GuardKinds.ExternalAuth, GuardSet.ExternalAuth)
            | Unless(HasKindsOf(other.Limits), GuardKinds.Limits, GuardSet.Limits);

        GuardSet Unless(bool isMet, string kind, GuardSet lacking) =>
            isMet || ExemptFrom.Contains(kind, StringComparer.Ordinal) ? GuardSet.None : lacking;
    }

    private static bool Implies(JwtProviderReference own, JwtProviderReference wanted) =>
        own.Name == wanted.Name
        && wanted.VerifyClaims.All(claim =>
            own.VerifyClaims.Any(it => it.Value == claim.Value && it.Path.SequenceEqual(claim.Path, StringComparer.Ordinal)));

    private bool Requires(JwtFilter? wanted) =>
        wanted is null || Jwt?.Providers.All(own => wanted.Providers.Any(it => Implies(own, it))) == true;

    private bool AdmitsOnly(IReadOnlyList<string>? wanted) =>
        wanted is null || Addresses?.Except(wanted, StringComparer.Ordinal).Any() == false;

    private bool Asks(GatewayExternalAuth? wanted) => wanted is null || ExternalAuth?.AsksLike(wanted) == true;

    private bool HasKindsOf(GatewayLimits? wanted) =>
        (wanted is not { MaxRequestBytes: > 0 } || Limits is { MaxRequestBytes: > 0 })
        && (wanted?.Rate is null || Limits?.Rate is not null)
        && (wanted?.ClientRate is null || Limits?.ClientRate is not null);
}
