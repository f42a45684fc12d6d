namespace K8sConsul.Mesh.Reviews;

/// <summary>The ways in which a rule or a permission can refuse a request.</summary>
internal sealed record RuleGuards
{
    public static RuleGuards None { get; } = new();

    public bool Denies { get; init; }

    /// <summary>It responds with a redirect or an error, so no request reaches a service through it.</summary>
    public bool ForwardsNothing { get; init; }

    public JwtFilter? Jwt { get; init; }

    public IReadOnlyList<string>? Addresses { get; init; }

    public GatewayLimits? Limits { get; init; }

    public bool Restricts => Denies || Jwt is not null || Addresses is not null || Limits is not null;

    /// <summary>The addresses and claims that <see cref="Replace"/> compares.</summary>
    public int ItemCount => (Addresses?.Count ?? 0) + (Jwt?.Providers.Sum(static provider => provider.VerifyClaims.Count) ?? 0);

    /// <summary>Whether a request gains nothing if it meets these guards in place of the others. Limits may differ in size.</summary>
    public bool Replace(RuleGuards other)
    {
        if (Denies || ForwardsNothing)
        {
            return true;
        }

        return !other.Denies && Requires(other.Jwt) && AdmitsOnly(other.Addresses) && HasKindsOf(other.Limits);
    }

    private static bool Implies(JwtProviderReference own, JwtProviderReference wanted) =>
        own.Name == wanted.Name
        && wanted.VerifyClaims.All(claim =>
            own.VerifyClaims.Any(it => it.Value == claim.Value && it.Path.SequenceEqual(claim.Path, StringComparer.Ordinal)));

    private bool Requires(JwtFilter? wanted) =>
        wanted is null || Jwt?.Providers.All(own => wanted.Providers.Any(it => Implies(own, it))) == true;

    private bool AdmitsOnly(IReadOnlyList<string>? wanted) =>
        wanted is null || Addresses?.Except(wanted, StringComparer.Ordinal).Any() == false;

    private bool HasKindsOf(GatewayLimits? wanted) =>
        (wanted is not { MaxRequestBytes: > 0 } || Limits is { MaxRequestBytes: > 0 })
        && (wanted?.Rate is null || Limits?.Rate is not null)
        && (wanted?.ClientRate is null || Limits?.ClientRate is not null);
}
