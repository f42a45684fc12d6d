namespace K8sConsul.Mesh;

/// <summary>The guards that a listener of an API gateway gives its rules, as its <c>Default</c> or its <c>Override</c>.</summary>
[MeshRecord]
public sealed partial record ListenerPolicy
{
    /// <summary>Null if requests need no token.</summary>
    [MeshField("JWT")]
    public JwtFilter? Jwt { get; init; }

    /// <inheritdoc cref="GatewayRule.AllowedAddresses"/>
    public IReadOnlyList<string>? AllowedAddresses { get; init; }

    /// <summary>Null unless another service decides about each request.</summary>
    [Since(FormatVersion.Release25)]
    public GatewayExternalAuth? ExternalAuth { get; init; }

    public bool Restricts() => Jwt is not null || AllowedAddresses is not null || ExternalAuth is not null;

    /// <summary>A rule that has only these guards.</summary>
    public GatewayRule ToRule() => new() { Jwt = Jwt, AllowedAddresses = AllowedAddresses, ExternalAuth = ExternalAuth };

    /// <param name="kind">One of the <see cref="GuardKinds"/>.</param>
    public bool Has(string kind) => kind switch
    {
        GuardKinds.Jwt => Jwt is not null,
        GuardKinds.Addresses => AllowedAddresses is not null,
        GuardKinds.ExternalAuth => ExternalAuth is not null,
        _ => false,
    };

    /// <returns>Why it cannot be enforced; null if it is valid.</returns>
    public string? FindError() => GatewayRuleChecks.Validate(ToRule());

    /// <summary>Every release accepts a JWT block without providers and ignores it, so it needs no format version.</summary>
    internal ListenerPolicy WithoutEmptyJwt() => Jwt is { Providers.Count: 0 } ? this with { Jwt = null } : this;
}
