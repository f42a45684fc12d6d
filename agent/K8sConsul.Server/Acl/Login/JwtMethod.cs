using System.Security.Cryptography;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Filter;
using K8sConsul.Go;
using K8sConsul.Jwt;
using Microsoft.IdentityModel.Tokens;

namespace K8sConsul.Server.Acl.Login;

/// <summary>An identity provider has signed what the token says; its keys are configured, or asked for.</summary>
internal sealed class JwtMethod(JwtSettings settings, TimeProvider time, Action<Exception> onFetchFailure) : AuthMethod
{
    private const string BadSignature = "no known key successfully validated the token signature";

    /// <summary>The sender of a JWT chooses the name, and an error repeats it.</summary>
    private const int AlgorithmLengthMax = 32;

    /// <summary>In an ordinary map <c>matches</c> holds for a missing key, which would grant a rule to JWTs without the claim.</summary>
    private static readonly FilterSchema<VerifiedIdentity> Maps = new FilterSchema<VerifiedIdentity>()
        .TextMapOrEmpty("value", static identity => identity.Values)
        .TextListMap("list", static identity => identity.Lists);

    /// <summary>The configured keys, from their first use on. Importing a key costs several times as much as verifying with it.</summary>
    private SigningKeys? _ownKeys;

    public ProviderDocuments Provider { get; } = new(settings, time, onFetchFailure);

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
        new VerifiedClaims(await VerifyClaimsAsync(bearerToken, cancellationToken).ConfigureAwait(false)).Identify(settings);

    /// <summary>Checks the signature, issuer, audience and lifetime of a JWT, and returns its claims.</summary>
    /// <exception cref="ApiRefusedException">500: the JWT is invalid, or the keys cannot be fetched.</exception>
    public async Task<GoJsonValue> VerifyClaimsAsync(string bearerToken, CancellationToken cancellationToken)
    {
        if (bearerToken.Length == 0)
        {
            throw ApiRefusedException.Failed("missing jwt");
        }

        (GoJsonValue claims, SigningKeys keys) = await VerifySignatureAsync(bearerToken, cancellationToken).ConfigureAwait(false);
        if (!keys.MatchesIssuer(claims["iss"].Text))
        {
            throw InvalidClaims($"invalid issuer (iss) claim, expected {GoText.Quote(keys.Issuer!)}");
        }

        return (WrongWith(claims) ?? WrongWithAge(claims)) is { } wrong ? throw InvalidClaims(wrong) : claims;
    }

    /// <returns>The claims, which are not checked, and the keys of which one has signed them.</returns>
    /// <exception cref="ApiRefusedException">500: the JWT is malformed or has another signature, or the keys cannot be fetched.</exception>
    public async Task<(GoJsonValue Claims, SigningKeys Keys)> VerifySignatureAsync(string jwt, CancellationToken cancellationToken)
    {
        Screen(jwt);
        bool hasOwnKeys = settings.PublicKeys.Count > 0;
        SigningKeys keys = hasOwnKeys
            ? _ownKeys ??= new SigningKeys([.. settings.PublicKeys.Select(KeyOf)], Issuer: null)
            : await Provider.Keys.GetAsync(cancellationToken).ConfigureAwait(false);
        SignatureCheck check = await keys.VerifyAsync(jwt, settings.Algorithms).ConfigureAwait(false);

        // A new key usually has a new ID, but some providers keep the ID or send none.
        if (check == SignatureCheck.NoKey && !hasOwnKeys && await RefreshAsync(keys, cancellationToken).ConfigureAwait(false) is { } newer)
        {
            keys = newer;
            check = await keys.VerifyAsync(jwt, settings.Algorithms).ConfigureAwait(false);
        }

        return check switch
        {
            SignatureCheck.Valid => (CompactJwt.ClaimsOf(jwt) ?? throw Malformed(), keys),
            SignatureCheck.Malformed => throw Malformed(),
            _ => throw ApiRefusedException.Failed(BadSignature),
        };
    }

    /// <exception cref="ApiRefusedException">500: the claim <c>aud</c> has another type.</exception>
    public static string[] AudiencesOf(GoJsonValue claims) =>
        CompactJwt.AudiencesOf(claims) ?? throw InvalidClaims("the audience (aud) is not a string or a list of strings");

    /// <summary>Refuses a JWT that no key could verify, before any is fetched.</summary>
    private void Screen(string jwt)
    {
        if (!CompactJwt.HasParts(jwt))
        {
            throw ApiRefusedException.Failed("error parsing token: square/go-jose: compact JWS format must have three parts");
        }

        string algorithm = CompactJwt.AlgorithmOf(jwt) ?? throw Malformed();
        if (!settings.Algorithms.Contains(algorithm, StringComparer.Ordinal))
        {
            string shown = GoText.Quote(algorithm[..Math.Min(algorithm.Length, AlgorithmLengthMax)]);
            string accepted = string.Join(", ", settings.Algorithms);
            throw ApiRefusedException.Failed(
                $"the token is signed with the algorithm {shown}, but JWTSupportedAlgs accepts only {accepted}");
        }
    }

    private async Task<SigningKeys?> RefreshAsync(SigningKeys outdated, CancellationToken cancellationToken)
    {
        try
        {
            return await Provider.Keys.RefreshAsync(outdated, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException failure)
        {
            throw ApiRefusedException.Failed($"{BadSignature}, and the keys cannot be fetched again: {failure.Message}");
        }
    }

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

    /// <summary>Consul's rules: a token needs one of its three times, which then stands for the others.</summary>
    private string? WrongWith(GoJsonValue claims)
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
        string[] audiences = AudiencesOf(claims);
        return now + skew < from ? "square/go-jose/jwt: validation failed, token not valid yet (nbf)"
            : now - skew > until ? "square/go-jose/jwt: validation failed, token is expired (exp)"
            : settings.BoundIssuer.Length > 0 && !string.Equals(claims["iss"].Text, settings.BoundIssuer, StringComparison.Ordinal) ? "invalid issuer (iss) claim"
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

    private static SecurityKey KeyOf(string pem)
    {
        try
        {
            if (pem.Contains("BEGIN RSA PUBLIC KEY", StringComparison.Ordinal))
            {
                return RsaKey(pem);
            }

            var elliptic = ECDsa.Create();
            new PemText(pem).ImportInto(elliptic);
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
            new PemText(pem).ImportInto(rsa);
        }
        catch (CryptographicException failure)
        {
            throw ApiRefusedException.Failed("error parsing public key: " + failure.Message);
        }

        return new RsaSecurityKey(rsa);
    }

    /// <summary>Zero if the claim is absent.</summary>
    private static long SecondsOf(GoJsonValue claims, string name) =>
        claims[name].IsNull ? 0 : CompactJwt.SecondsOf(claims[name]) ?? throw InvalidClaims($"the time ({name}) is not a number");

    private static ApiRefusedException Malformed() => ApiRefusedException.Failed("error parsing token: its header or claims are malformed");

    private static ApiRefusedException InvalidClaims(string reason) => ApiRefusedException.Failed("error validating claims: " + reason);
}
