using K8sConsul.Mesh;
using K8sConsul.Proxy.Jwt;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

/// <summary>The step of a request that verifies its tokens. It waits only while a provider's keys are fetched.</summary>
internal static class JwtStep
{
    private static readonly LocalReply _noToken = Unauthorized("a token is required", "Bearer");
    private static readonly LocalReply _invalidToken = Unauthorized("invalid token", "Bearer error=\"invalid_token\"");

    /// <summary>A 401 would make a client discard a token that may be valid.</summary>
    private static readonly LocalReply _noKeys =
        new(503, 14, "the token cannot be verified", ProxyError.ConfigurationError) { CauseCode = "jwt_keys_unavailable" };

    /// <summary>Sets <see cref="Exchange.Tokens"/>.</summary>
    /// <returns>Null unless the exchange had to end first.</returns>
    public static async ValueTask<LocalReply?> VerifyAsync(Exchange exchange, JwtVerifiers verifiers, IEnumerable<string> providers)
    {
        try
        {
            exchange.Tokens = await exchange.WaitAsync(
                cancellationToken => verifiers.VerifyAsync(exchange.Request, providers, cancellationToken));
            return null;
        }
        catch (InterruptedException interrupted)
        {
            return interrupted.Reply;
        }
    }

    /// <summary>Enforces the requirement of a route, with the responses of RFC 6750 §3.1.</summary>
    /// <param name="providers">Those that the filter names.</param>
    /// <param name="keepsTokens">As in <see cref="VerifiedTokens.Forward"/>.</param>
    /// <returns>Null if the request may go on.</returns>
    public static async ValueTask<LocalReply?> CheckAsync(
        Exchange exchange, JwtVerifiers verifiers, JwtFilter filter, IEnumerable<string> providers, bool keepsTokens)
    {
        if (await VerifyAsync(exchange, verifiers, providers) is { } interruption)
        {
            return interruption;
        }

        TokenVerdict verdict = exchange.Tokens!.Judge(filter);
        if (verdict.IsAccepted)
        {
            exchange.Tokens.Forward(exchange.Request, keepsTokens);
            return null;
        }

        LocalReply refusal = verdict.Outcome switch
        {
            TokenOutcome.NoToken => _noToken,
            TokenOutcome.Invalid => _invalidToken,
            TokenOutcome.LacksClaim => LocalReply.Denied,
            TokenOutcome.NoKeys => _noKeys,
            _ => LocalReply.InvalidRoute,
        };
        return refusal.Because(verdict.Reason);
    }

    private static LocalReply Unauthorized(string text, string challenge) =>
        new(401, 16, text, ProxyError.RequestDenied) { CauseCode = "jwt_refused", Header = ("WWW-Authenticate", challenge) };
}
