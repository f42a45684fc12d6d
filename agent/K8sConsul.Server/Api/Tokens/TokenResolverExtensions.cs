using K8sConsul.Acl;

namespace K8sConsul.Api.Tokens;

public static class TokenResolverExtensions
{
    /// <summary>Whether the token still resolves to <paramref name="known"/>. False after cancellation.</summary>
    public static async ValueTask<bool> IsUnchangedAsync(
        this ITokenResolver tokens, string secret, Authorizer? known, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return false;
        }

        try
        {
            Authorizer? current = await tokens.ResolveAsync(secret, cancellationToken).ConfigureAwait(false);
            return current?.GrantsSameAs(known) ?? known is null;
        }
        catch (ApiRefusedException)
        {
            // The caller gets the error when it resolves the token itself.
            return known is null;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}
