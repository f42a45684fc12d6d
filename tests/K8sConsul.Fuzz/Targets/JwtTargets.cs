using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Jwt;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Jwt;
using K8sConsul.Server.Acl.Login;
using K8sConsul.State.Acl;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Fuzz;

/// <summary>Tokens for an auth method and for a provider of the proxy, and the key sets that both read. Neither fetches anything.</summary>
internal static class JwtTargets
{
    private const long Now = 1_900_000_000;

    /// <summary>The larger of the two default clock skews.</summary>
    private const int SkewSeconds = 60;
    private const int KeysMax = 16;
    private const string Header = """{"alg":"ES256","kid":"one","typ":"JWT"}""";
    private const string Claims = """{"iss":"us","aud":"web","sub":"ann","exp":1900000100}""";

    private static readonly ECDsa _key = KeyOf("issuer"u8);
    private static readonly byte[] _secret = new byte[32];
    private static readonly AuthMethod _method = CreateMethod();
    private static readonly JwtVerifier _proxy = CreateVerifier();

    /// <summary>Tokens that no key set may verify: with an unpublished key, with a symmetric key, and without a signature.</summary>
    private static readonly string[] _forged =
    [
        Sign(Header, Claims, text => KeyOf("stranger"u8).SignData(text, HashAlgorithmName.SHA256)),
        Sign("""{"alg":"HS256","kid":"oct"}""", Claims, text => HMACSHA256.HashData(_secret, text)),
        Sign("""{"alg":"RS256","kid":"rsa"}""", Claims, _ => new byte[256]),
        Sign("""{"alg":"none"}""", Claims, _ => []),
    ];

    /// <summary>
    /// An input with a line break is a header and claims, which are signed here, because mutation cannot make a valid signature.
    /// Any other input is a whole token.
    /// </summary>
    public static void RunToken(byte[] input)
    {
        int end = Array.IndexOf(input, (byte)'\n');
        string token = end < 0 ? Encoding.UTF8.GetString(input) : Sign(input.AsSpan(0, end), input.AsSpan(end + 1), SignAsIssuer);
        if (IsAcceptedByServer(token))
        {
            RequireValid(token, "the auth method", isZeroAbsent: true);
        }

        if (IsAcceptedByProxy(token))
        {
            RequireValid(token, "the proxy", isZeroAbsent: false);
        }
    }

    public static IEnumerable<byte[]> TokenSeeds()
    {
        string valid = Sign(Header, Claims, SignAsIssuer);
        Require.That(IsAcceptedByServer(valid) && IsAcceptedByProxy(valid), "a valid token is refused");
        string[] seeds =
        [
            valid,
            .. _forged,
            $"{Header}\n{Claims}",
            Header + "\n" + """{"iss":"us","aud":["a","web"],"iat":1.9e9,"nbf":"1900000000","org":{"teams":["x",1]},"groups":["a",true]}""",
            Header + "\n" + """{"iss":"us","aud":"web","exp":1899999000,"exp":1900000001,"_claim_names":{"groups":"s"},"hasgroups":true}""",
            """{"alg":"ES256","crit":["b64"],"b64":true,"zip":"DEF","cty":"JWT","x5t":"AA"}""" + "\n" + Claims,
            Base64Url.EncodeToString("""{"alg":"ES256","enc":"A128CBC-HS256"}"""u8) + $".{valid.Split('.')[1]}.AAAA.AAAA.AAAA",
        ];
        return seeds.Select(Encoding.UTF8.GetBytes);
    }

    public static void RunKeySet(byte[] input)
    {
        GoJsonValue document;
        try
        {
            document = GoJsonParser.ParseRequest(input);
        }
        catch (GoJsonException)
        {
            return;
        }

        if (SigningKeys.ReadKeySet(document, KeysMax) is not { } keys)
        {
            return;
        }

        // A key with both a certificate and a modulus is read as two.
        Require.That(keys.Keys.Count <= 2 * KeysMax, $"the set has {keys.Keys.Count} keys");
        foreach (string token in _forged)
        {
            SignatureCheck check = keys.VerifyAsync(token, SigningKeys.AsymmetricAlgorithms).GetAwaiter().GetResult();
            Require.That(check != SignatureCheck.Valid, $"the set verifies the forged token {token}");
        }
    }

    public static IEnumerable<byte[]> KeySetSeeds()
    {
        using var rsa = RSA.Create(2048);
        var request = new CertificateRequest("CN=issuer", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.FromUnixTimeSeconds(Now));
        string modulus = Base64Url.EncodeToString(rsa.ExportParameters(includePrivateParameters: false).Modulus);
        string[] keys =
        [
            PublicKey(),
            $$"""{"kty":"RSA","kid":"rsa","use":"sig","alg":"RS256","key_ops":["verify"],"n":"{{modulus}}","e":"AQAB"}""",
            $$"""{"kty":"RSA","kid":"rsa","x5c":["{{Convert.ToBase64String(certificate.RawData)}}"]}""",
            $$"""{"kty":"oct","kid":"oct","k":"{{Base64Url.EncodeToString(_secret)}}","ttl":1e3}""",
        ];
        return keys.Append(string.Join(',', keys)).Select(KeySet);
    }

    private static bool IsAcceptedByServer(string token)
    {
        try
        {
            _method.VerifyAsync(token, CancellationToken.None).GetAwaiter().GetResult();
            return true;
        }
        catch (ApiRefusedException)
        {
            return false;
        }
    }

    private static bool IsAcceptedByProxy(string token) =>
        _proxy.VerifyAsync([token], [], CancellationToken.None).AsTask().GetAwaiter().GetResult().IsAccepted;

    /// <summary>Checks a token without the product's parsers and without its JWT library.</summary>
    /// <param name="isZeroAbsent">Consul's auth methods take an <c>exp</c> of zero for an absent one.</param>
    private static void RequireValid(string token, string verifier, bool isZeroAbsent)
    {
        string[] parts = token.Split('.');
        Require.That(parts.Length == 3, $"{verifier} accepts a token of {parts.Length} parts");
        byte[] signed = Encoding.UTF8.GetBytes($"{parts[0]}.{parts[1]}");
        string padded = parts[2].Trim().TrimEnd('=').Replace('-', '+').Replace('_', '/') + "==";
        bool isSigned = _key.VerifyData(signed, Convert.FromBase64String(padded), HashAlgorithmName.SHA256);
        Require.That(isSigned, $"{verifier} accepts a wrong signature");

        var reader = new Utf8JsonReader(Base64Url.DecodeFromChars(parts[1]), new JsonReaderOptions { MaxDepth = 1_000 });
        JsonElement claims = JsonElement.ParseValue(ref reader);
        JsonElement audience = claims.GetProperty("aud");
        JsonElement[] audiences = audience.ValueKind == JsonValueKind.Array ? [.. audience.EnumerateArray()] : [audience];
        Require.That(claims.GetProperty("iss").ValueEquals("us"), $"{verifier} accepts another issuer");
        Require.That(audiences.Any(one => one.ValueEquals("web")), $"{verifier} accepts another audience");
        Require.That(!(SecondsOf(claims, "nbf") > Now + SkewSeconds), $"{verifier} accepts a token that is not valid yet");
        double? until = SecondsOf(claims, "exp");
        Require.That(!(until < Now - SkewSeconds) || (isZeroAbsent && until == 0), $"{verifier} accepts an expired token");
    }

    private static double? SecondsOf(JsonElement claims, string name) =>
        claims.TryGetProperty(name, out JsonElement claim) && claim.ValueKind == JsonValueKind.Number
            ? Math.Truncate(claim.GetDouble())
            : null;

    private static AuthMethod CreateMethod()
    {
        string pem = _key.ExportSubjectPublicKeyInfoPem().Replace("\n", "\\n", StringComparison.Ordinal);
        string config = $$$"""
            {"BoundIssuer":"us","BoundAudiences":["web"],"JWTValidationPubKeys":["{{{pem}}}"],
             "ClaimMappings":{"sub":"user","/org/teams/0":"team"},"ListClaimMappings":{"groups":"groups"}}
            """;
        return AuthMethod.Of(new AuthMethodRecord { Name = "sso", Type = "jwt", ConfigJson = config }, new StoppedClock());
    }

    private static JwtVerifier CreateVerifier()
    {
        var source = new JwksSource { Local = new LocalJwks { Jwks = Convert.ToBase64String(KeySet(PublicKey())) } };
        var spec = new JwtProviderSpec { JsonWebKeySet = source, Issuer = "us", Audiences = ["web"] };
        return new JwtVerifier(new JwtProvider { Name = "sso", Spec = spec }, (_, _) => [], new StoppedClock(), NullLogger.Instance);
    }

    /// <summary>The same in every run, so that a find can be replayed.</summary>
    private static ECDsa KeyOf(ReadOnlySpan<byte> name) =>
        ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = SHA256.HashData(name) });

    private static string PublicKey()
    {
        ECPoint point = _key.ExportParameters(includePrivateParameters: false).Q;
        (string x, string y) = (Base64Url.EncodeToString(point.X), Base64Url.EncodeToString(point.Y));
        return $$"""{"kty":"EC","crv":"P-256","kid":"one","x":"{{x}}","y":"{{y}}"}""";
    }

    private static byte[] KeySet(string keys) => Encoding.UTF8.GetBytes($$"""{"keys":[{{keys}}]}""");

    private static byte[] SignAsIssuer(byte[] text) => _key.SignData(text, HashAlgorithmName.SHA256);

    private static string Sign(string header, string claims, Func<byte[], byte[]> sign) =>
        Sign(Encoding.UTF8.GetBytes(header), Encoding.UTF8.GetBytes(claims), sign);

    private static string Sign(ReadOnlySpan<byte> header, ReadOnlySpan<byte> claims, Func<byte[], byte[]> sign)
    {
        string text = $"{Base64Url.EncodeToString(header)}.{Base64Url.EncodeToString(claims)}";
        return $"{text}.{Base64Url.EncodeToString(sign(Encoding.ASCII.GetBytes(text)))}";
    }

    private sealed class StoppedClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeSeconds(Now);

        public override long GetTimestamp() => 0;
    }
}
