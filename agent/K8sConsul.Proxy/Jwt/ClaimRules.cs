using K8sConsul.Contracts.GoJson;
using K8sConsul.Jwt;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Jwt;

/// <summary>What a provider requires of the registered claims of each token (RFC 7519 §4.1).</summary>
internal static class ClaimRules
{
    /// <summary>Consul's default.</summary>
    private const int DefaultClockSkewSeconds = 30;

    /// <returns>Null if the claims are acceptable. As in Envoy, a token need not expire.</returns>
    public static string? FindFault(GoJsonValue claims, JwtProviderSpec provider, DateTimeOffset now)
    {
        if (provider.Issuer.Length > 0 && claims["iss"].Text != provider.Issuer)
        {
            return "the token has another issuer (iss)";
        }

        string[] audiences = CompactJwt.AudiencesOf(claims) ?? [];
        if (provider.Audiences.Count > 0 && !provider.Audiences.Any(audience => audiences.Contains(audience, StringComparer.Ordinal)))
        {
            return "the token is for another audience (aud)";
        }

        long? from = claims["nbf"].IsNull ? long.MinValue : CompactJwt.SecondsOf(claims["nbf"]);
        long? until = ExpiryOf(claims);
        if (from is null || until is null)
        {
            return "a time of the token (nbf, exp) is not a number";
        }

        if (now.ToUnixTimeSeconds() + SkewOf(provider) < from)
        {
            return "the token is not valid yet (nbf)";
        }

        return HasExpired(until.Value, provider, now) ? "the token has expired (exp)" : null;
    }

    /// <returns>Seconds since 1970; null if the claim is no number.</returns>
    public static long? ExpiryOf(GoJsonValue claims) => claims["exp"].IsNull ? long.MaxValue : CompactJwt.SecondsOf(claims["exp"]);

    public static bool HasExpired(long expiry, JwtProviderSpec provider, DateTimeOffset now) =>
        now.ToUnixTimeSeconds() - SkewOf(provider) > expiry;

    private static int SkewOf(JwtProviderSpec provider) =>
        provider.ClockSkewSeconds > 0 ? provider.ClockSkewSeconds : DefaultClockSkewSeconds;
}
