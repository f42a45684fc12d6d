namespace K8sConsul.Vault;

/// <summary>The result of one check of the token.</summary>
/// <param name="Failure">Null if Vault accepts the token.</param>
/// <param name="EndsAt">When a given token expires that Vault does not extend. Null while it is extended, and for logins.</param>
/// <param name="Generation">Grows when the token is replaced. Vault revokes the leases of a token when that token expires.</param>
public sealed record VaultTokenStatus(VaultException? Failure, DateTimeOffset? EndsAt, int Generation)
{
    /// <summary>The token has expired or was revoked, and no other has replaced it. Its leases have ended with it.</summary>
    public bool HasLapsed { get; init; }
}
