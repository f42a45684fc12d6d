using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace K8sConsul.Server.Acl.Login;

/// <summary>The keys with which an identity provider signs JWTs.</summary>
/// <param name="Issuer">Null unless the keys were found by OIDC discovery.</param>
internal sealed record SigningKeys(IReadOnlyList<SecurityKey> Keys, string? Issuer)
{
    /// <summary>The sender of a JWT chooses the name, and an error repeats it.</summary>
    private const int AlgorithmLengthMax = 32;

    private static readonly JsonWebTokenHandler _handler = new() { MapInboundClaims = false };

    /// <summary>Refuses a JWT that no key could verify, before any is fetched.</summary>
    /// <exception cref="ApiRefusedException">500: the text is no JWT, or has another algorithm.</exception>
    public static void Screen(string jwt, IReadOnlyList<string> algorithms)
    {
        if (!_handler.CanReadToken(jwt))
        {
            throw ApiRefusedException.Failed("error parsing token: square/go-jose: compact JWS format must have three parts");
        }

        string algorithm = ReadPart(jwt, 0)["alg"].Text;
        if (!algorithms.Contains(algorithm, StringComparer.Ordinal))
        {
            string shown = GoText.Quote(algorithm[..Math.Min(algorithm.Length, AlgorithmLengthMax)]);
            throw ApiRefusedException.Failed(
                $"the token is signed with the algorithm {shown}, but JWTSupportedAlgs accepts only {string.Join(", ", algorithms)}");
        }
    }

    /// <summary>Checks only the signature of a JWT that has passed <see cref="Screen"/>.</summary>
    /// <returns>Its claims, or null if none of the keys has signed it.</returns>
    /// <exception cref="ApiRefusedException">500: the JWT is malformed.</exception>
    public async Task<GoJsonValue?> VerifyAsync(string jwt, IReadOnlyList<string> algorithms)
    {
        TokenValidationResult result = await _handler.ValidateTokenAsync(jwt, new TokenValidationParameters
        {
            IssuerSigningKeys = Keys,
            ValidAlgorithms = algorithms,
            RequireSignedTokens = true,
            TryAllIssuerSigningKeys = true,

            // The caller checks these by Consul's rules.
            ValidateIssuer = false,
            ValidateAudience = false,
            ValidateLifetime = false,
        }).ConfigureAwait(false);
        if (result.IsValid)
        {
            return ReadPart(jwt, 1);
        }

        return result.Exception is ArgumentException ? throw Malformed() : null;
    }

    /// <summary>Whether a JWT's <c>iss</c> is the issuer of these keys. Google issues tokens both with and without the scheme.</summary>
    public bool MatchesIssuer(string claimed) =>
        Issuer is null || claimed == Issuer || (Issuer, claimed) is ("https://accounts.google.com", "accounts.google.com");

    private static GoJsonValue ReadPart(string jwt, int index)
    {
        try
        {
            return GoJsonParser.ParseRequest(Base64UrlEncoder.DecodeBytes(jwt.Split('.')[index]));
        }
        catch (Exception failure) when (failure is FormatException or GoJsonException)
        {
            throw Malformed();
        }
    }

    private static ApiRefusedException Malformed() => ApiRefusedException.Failed("error parsing token: its header or claims are malformed");
}
