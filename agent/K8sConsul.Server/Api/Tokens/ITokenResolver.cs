using K8sConsul.Acl;

namespace K8sConsul.Api.Tokens;

/// <summary>Resolves token secrets, and signals when the result changes. The empty secret is the anonymous token.</summary>
public interface ITokenResolver
{
    /// <returns>Null for a token that is unknown or has expired.</returns>
    /// <exception cref="ApiRefusedException">The token's servers cannot be reached, or one of its policies is unreadable.</exception>
    ValueTask<Authorizer?> ResolveAsync(string secret, CancellationToken cancellationToken);

    /// <summary>Completes when the token no longer resolves to <paramref name="known"/>, or on cancellation. It does not throw.</summary>
    /// <param name="secret">The token's secret.</param>
    /// <param name="known">Null for a token that did not resolve.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task WaitForChangeAsync(string secret, Authorizer? known, CancellationToken cancellationToken);
}
