using System.Security.Cryptography;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Filter;
using K8sConsul.Go;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace K8sConsul.Server.Acl.Login;

/// <summary>An identity provider has signed what the token says; its keys are configured, or asked for.</summary>
internal sealed class JwtMethod(JwtSettings settings, TimeProvider time) : AuthMethod
{
    /// <summary>In an ordinary map <c>matches</c> holds for a missing key, which would grant a rule to JWTs without the claim.</summary>
    private static readonly FilterSchema<VerifiedIdentity> Maps = new FilterSchema<VerifiedIdentity>()
        .TextMapOrEmpty("value", static identity => identity.Values)
        .TextListMap("list", static identity => identity.Lists);

    public override IReadOnlyList<string> Variables { get; } = [.. settings.ClaimMappings.Values.Select(static name => "value." + name)];

    public override IEnumerable<FilterSchema<VerifiedIdentity>> Schemas
    {
        get
        {
            yield return Maps;

            // Stored selectors may spell a mapped name that contains dots as a path: value.org.team.
            IEnumerable<string> names = settings.ClaimMappings.Values.Concat(settings.ListClaimMappings.Values);
            if (names.Any(static name => name.Contains('.', StringComparison.Ordinal)))
            {
                yield return PathSchema();
            }
        }
    }

    public override async Task<VerifiedIdentity> VerifyAsync(string bearerToken, CancellationToken cancellationToken) =>
        Identify(await VerifyClaimsAsync(bearerToken, provider: null, cancellationToken).ConfigureAwait(false));

    /// <summary>Checks the signature, issuer, audience and lifetime of a JWT, and returns its claims.</summary>
    /// <param name="provider">The discovery document, if the caller has it already.</param>
    /// <exception cref="ApiRefusedException">500: the JWT is invalid, or the keys cannot be fetched.</exception>
    public async Task<GoJsonValue> VerifyClaimsAsync(string bearerToken, OidcDiscovery? provider, CancellationToken cancellationToken)
    {
        if (bearerToken.Length == 0)
        {
            throw ApiRefusedException.Failed("missing jwt");
        }

        var handler = new JsonWebTokenHandler { MapInboundClaims = false };
        if (!handler.CanReadToken(bearerToken))
        {
            throw ApiRefusedException.Failed("error parsing token: square/go-jose: compact JWS format must have three parts");
        }

        (IReadOnlyList<SecurityKey> keys, string? issuer) = await KeysAsync(provider, cancellationToken).ConfigureAwait(false);
        TokenValidationResult result = await handler.ValidateTokenAsync(bearerToken, new TokenValidationParameters
        {
            IssuerSigningKeys = keys,
            ValidAlgorithms = settings.Algorithms,
            RequireSignedTokens = true,
            TryAllIssuerSigningKeys = true,

            // These follow Consul's rules, below.
            ValidateIssuer = false,
            ValidateAudience = false,
            ValidateLifetime = false,
        }).ConfigureAwait(false);
        if (!result.IsValid)
        {
            throw ApiRefusedException.Failed("no known key successfully validated the token signature");
        }

        var token = (JsonWebToken)result.SecurityToken;
        GoJsonValue claims = GoJsonParser.Parse(Encoding.UTF8.GetBytes(Base64UrlEncoder.Decode(token.EncodedPayload)));
        if (issuer is not null && !IsIssuedBy(token, issuer))
        {
            throw ApiRefusedException.Failed($"error validating claims: invalid issuer (iss) claim, expected {GoText.Quote(issuer)}");
        }

        if ((WrongWith(token, claims) ?? WrongWithAge(claims)) is { } wrong)
        {
            throw ApiRefusedException.Failed("error validating claims: " + wrong);
        }

        return claims;
    }

    /// <summary>Applies the claim mappings to verified claims.</summary>
    public VerifiedIdentity Identify(GoJsonValue claims) =>
        new(Map(claims, settings.ClaimMappings, TextOf), Map(claims, settings.ListClaimMappings, ListOf));

    public bool HasAllMappedClaims(GoJsonValue claims) =>
        settings.ClaimMappings.Keys.Concat(settings.ListClaimMappings.Keys).All(claim => Find(claims, claim) is { IsNull: false });

    private FilterSchema<VerifiedIdentity> PathSchema()
    {
        var schema = new FilterSchema<VerifiedIdentity>();
        foreach (string name in Leaves(settings.ClaimMappings.Values))
        {
            schema.Text("value." + name, identity => identity.Values.GetValueOrDefault(name));
        }

        foreach (string name in Leaves(settings.ListClaimMappings.Values))
        {
            schema.TextList("list." + name, identity => identity.Lists.GetValueOrDefault(name));
        }

        return schema;

        static IEnumerable<string> Leaves(IReadOnlyList<string> names) => names
            .Distinct(StringComparer.Ordinal)
            .Where(name => !names.Any(other => other.StartsWith(name + ".", StringComparison.Ordinal)));
    }

    private static Dictionary<string, T> Map<T>(GoJsonValue claims, IReadOnlyDictionary<string, string> mappings, Func<GoJsonValue, T> read)
    {
        var attributes = new Dictionary<string, T>(StringComparer.Ordinal);
        foreach ((string claim, string name) in mappings)
        {
            if (Find(claims, claim) is { IsNull: false } value)
            {
                attributes[name] = read(value);
            }
        }

        return attributes;
    }

    /// <summary>Google issues tokens both with and without the scheme.</summary>
    private static bool IsIssuedBy(JsonWebToken token, string issuer) =>
        token.Issuer == issuer || (issuer, token.Issuer) is ("https://accounts.google.com", "accounts.google.com");

    /// <summary>Consul's rules: a token needs one of its three times, which then stands for the others.</summary>
    private string? WrongWith(JsonWebToken token, GoJsonValue claims)
    {
        long issued = SecondsOf(claims, "iat");
        long from = SecondsOf(claims, "nbf");
        long until = SecondsOf(claims, "exp");
        if (issued == 0 && from == 0 && until == 0)
        {
            throw ApiRefusedException.Failed("no issue time, notbefore, or expiration time encoded in token");
        }

        until = until != 0 ? until : Math.Max(issued, from) + (long)settings.ExpirationLeeway.TotalSeconds;
        from = from != 0 ? from : issued != 0 ? issued : until - (long)settings.NotBeforeLeeway.TotalSeconds;
        long now = time.GetUtcNow().ToUnixTimeSeconds();
        long skew = (long)settings.ClockSkewLeeway.TotalSeconds;
        string[] audiences = [.. token.Audiences];
        return now + skew < from ? "square/go-jose/jwt: validation failed, token not valid yet (nbf)"
            : now - skew > until ? "square/go-jose/jwt: validation failed, token is expired (exp)"
            : settings.BoundIssuer.Length > 0 && !string.Equals(token.Issuer, settings.BoundIssuer, StringComparison.Ordinal) ? "invalid issuer (iss) claim"
            : settings.BoundAudiences.Count == 0 && audiences.Length > 0 ? "audience claim found in JWT but no audiences are bound"
            : settings.BoundAudiences.Count > 0 && !settings.BoundAudiences.Intersect(audiences, StringComparer.Ordinal).Any() ? "aud claim does not match any bound audience"
            : null;
    }

    private string? WrongWithAge(GoJsonValue claims)
    {
        if (settings.MaxAge == TimeSpan.Zero)
        {
            return null;
        }

        long issued = SecondsOf(claims, "iat");
        if (issued <= 0)
        {
            return "the token has no issue time (iat), which MaxJWTAge requires";
        }

        long ageSeconds = time.GetUtcNow().ToUnixTimeSeconds() - issued;
        if (-ageSeconds > settings.ClockSkewLeeway.TotalSeconds)
        {
            return "the token was issued in the future (iat)";
        }

        return ageSeconds > settings.MaxAge.TotalSeconds + settings.ClockSkewLeeway.TotalSeconds
            ? $"the token was issued more than {GoDuration.Format(settings.MaxAge)} ago (iat, MaxJWTAge)"
            : null;
    }

    /// <returns>The signing keys, and the issuer if they were found by OIDC discovery.</returns>
    private async Task<(IReadOnlyList<SecurityKey> Keys, string? Issuer)> KeysAsync(
        OidcDiscovery? provider, CancellationToken cancellationToken)
    {
        if (settings.PublicKeys.Count > 0)
        {
            return ([.. settings.PublicKeys.Select(KeyOf)], null);
        }

        if (settings.KeysUrl.Length > 0)
        {
            return (SigningKeys(await GetAsync(settings.KeysUrl, settings.KeysAuthorities).ConfigureAwait(false)), null);
        }

        provider ??= await OidcDiscovery.FetchAsync(settings, cancellationToken).ConfigureAwait(false);
        return (SigningKeys(await GetAsync(provider.KeysUrl, settings.DiscoveryAuthorities).ConfigureAwait(false)), provider.Issuer);

        Task<GoJsonValue> GetAsync(string address, string authorities) =>
            IdentityProviderClient.AskAsync(address, authorities, bearer: string.Empty, body: null, cancellationToken);
    }

    private static SecurityKey[] SigningKeys(GoJsonValue keySet)
    {
        try
        {
            return [.. new JsonWebKeySet(ServiceBody.Compact(keySet)).GetSigningKeys()];
        }
        catch (ArgumentException)
        {
            throw ApiRefusedException.Failed("the provider's response is not a JSON Web Key Set");
        }
    }

    private static SecurityKey KeyOf(string pem)
    {
        try
        {
            if (pem.Contains("BEGIN RSA PUBLIC KEY", StringComparison.Ordinal))
            {
                return RsaKey(pem);
            }

            var elliptic = ECDsa.Create();
            elliptic.ImportFromPem(pem);
            return new ECDsaSecurityKey(elliptic);
        }
        catch (CryptographicException)
        {
            // The same form of PEM holds keys of both kinds.
            return RsaKey(pem);
        }
        catch (ArgumentException)
        {
            throw ApiRefusedException.Failed("error parsing public key: it is not PEM");
        }
    }

    private static RsaSecurityKey RsaKey(string pem)
    {
        var rsa = RSA.Create();
        try
        {
            rsa.ImportFromPem(pem);
        }
        catch (CryptographicException failure)
        {
            throw ApiRefusedException.Failed("error parsing public key: " + failure.Message);
        }

        return new RsaSecurityKey(rsa);
    }

    /// <summary>A claim by name, or by JSON pointer when the name begins with a slash.</summary>
    private static GoJsonValue? Find(GoJsonValue claims, string name)
    {
        GoJsonValue? found = claims;
        foreach (string part in name.StartsWith('/') ? name[1..].Split('/') : [name])
        {
            string key = part.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);
            found = found?.Members.LastOrDefault(member => string.Equals(member.Key, key, StringComparison.Ordinal)).Value;
        }

        return found;
    }

    private static string TextOf(GoJsonValue? value) => value?.Kind switch
    {
        GoJsonKind.String or GoJsonKind.Number => value.Text,
        GoJsonKind.Bool => value.Bool ? "true" : "false",
        _ => string.Empty,
    };

    /// <summary>Providers write a list with one member as that member.</summary>
    private static IReadOnlyList<string> ListOf(GoJsonValue? value) => value?.Kind switch
    {
        GoJsonKind.Array => [.. value.Items.Select(TextOf)],
        null or GoJsonKind.Null => [],
        _ => [TextOf(value)],
    };

    private static long SecondsOf(GoJsonValue claims, string name) =>
        Find(claims, name) is { Kind: GoJsonKind.Number } number ? (long)JsonDecode.Float(number, name) : 0;
}
