using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Server.Acl.Login;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Tests.Acl;

public sealed class JwtMethodTests
{
    private readonly ManualTime _time = new();
    private static readonly RSA _key = RSA.Create(2048);

    [Fact]
    public async Task Claims_become_variables()
    {
        VerifiedIdentity identity = await Method().VerifyAsync(
            Signed($$$"""{"iss":"i","aud":["x","a"],"iat":{{{Now}}},"exp":{{{Now + 60}}},"sub":"bob","admin":true,"org":{"team":"dev"},"groups":["a","b"]}"""), default);
        Assert.Equal("web-bob-dev-true", Method().Fill(identity, "web-${value.user}-${value.team}-${value.admin}"));
        Assert.True(Method().Matches(identity, "value.user == bob and \"b\" in list.groups"));
        Assert.False(Method().Matches(identity, "value.user == eve"));
    }

    /// <summary>The configuration names the key and no algorithm.</summary>
    [Fact]
    public async Task An_elliptic_key_signs_as_well()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string text = $"{Encode("""{"alg":"ES256","typ":"JWT"}""")}.{Encode($$"""{"iss":"i","aud":"a","iat":{{Now}},"sub":"bob"}""")}";
        string signature = Encode(key.SignData(Encoding.ASCII.GetBytes(text), HashAlgorithmName.SHA256));
        VerifiedIdentity identity = await Method(key).VerifyAsync($"{text}.{signature}", default);
        Assert.True(Method().Matches(identity, "value.user == bob"));
    }

    [Theory]
    [InlineData("""{"iss":"j","aud":"a","iat":0}""", "invalid issuer")]
    [InlineData("""{"iss":"i","aud":"b","iat":0}""", "aud claim")]
    [InlineData("""{"iss":"i","aud":"a","exp":-61}""", "expired")]
    [InlineData("""{"iss":"i","aud":"a","nbf":61}""", "not valid yet")]
    [InlineData("""{"iss":"i","aud":"a","iat":-400}""", "expired")]
    [InlineData("""{"iss":"i","aud":"a"}""", "no issue time")]
    public async Task A_token_for_somebody_else_or_another_time_is_refused(string claims, string reason)
    {
        // Times are told from now.
        string absolute = System.Text.RegularExpressions.Regex.Replace(claims, "(iat|exp|nbf)\":(-?[0-9]+)", m => $"{m.Groups[1].Value}\":{Now + long.Parse(m.Groups[2].Value, null)}");
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => Method().VerifyAsync(Signed(absolute), default));
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_signature_of_another_key_and_none_at_all_are_refused()
    {
        string claims = $$"""{"iss":"i","aud":"a","iat":{{Now}}}""";
        using var other = RSA.Create(2048);
        string unsigned = $"{Encode("""{"alg":"none"}""")}.{Encode(claims)}.";
        foreach (string token in new[] { Signed(claims, other), Signed(claims)[..^4] + "AAAA", unsigned, "text" })
        {
            await Assert.ThrowsAsync<ApiRefusedException>(() => Method().VerifyAsync(token, default));
        }
    }

    [Theory]
    [InlineData("""{"alg":"HS256"}""", "{}", "algorithm \"HS256\", but JWTSupportedAlgs accepts only RS256, ")]
    [InlineData("{", "{}", "malformed")]
    [InlineData("""{"alg":"RS256"}""", "[]", "malformed")]
    [InlineData("""{"alg":"RS256"}""", """{"iss":"i","aud":"a","exp":9999999999,"nbf":"9999999990"}""", "not valid yet")]
    [InlineData("""{"alg":"RS256"}""", """{"iss":"i","aud":"a","iat":1,"exp":9999999999,"nbf":[9999999990]}""", "error ")]
    [InlineData("""{"alg":"RS256"}""", """{"iss":"i","aud":["a",{}],"iat":1,"exp":9999999999}""", "error ")]
    public async Task A_header_or_standard_claim_that_cannot_be_used_is_refused(string header, string claims, string reason)
    {
        string token = Signed(claims, header: header);
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => Method().VerifyAsync(token, default));
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("user in value and groups in list", true)]
    [InlineData("value.team matches `^admins$` or value.team != ``", false)]
    [InlineData("team in value", false)]
    [InlineData("team not in value and other not in list", true)]
    [InlineData("value.unmapped == x or a in list.unmapped", false)]
    [InlineData("value.unmapped != x", true)]
    [InlineData("value.org.unit == sales and value.user == bob", true)]
    public async Task Selectors_see_maps_of_the_claims_that_the_token_has(string selector, bool matches)
    {
        AuthMethod method = Method();
        VerifiedIdentity identity = await method.VerifyAsync(
            Signed($$"""{"iss":"i","aud":"a","iat":{{Now}},"sub":"bob","unit":"sales","groups":["a"]}"""), default);
        Assert.Equal(matches, method.Matches(identity, selector));
        Assert.Equal("bob-", method.Fill(identity, "${value.user}-${value.team}"));
    }

    [Theory]
    [InlineData("/a", "/a", null)]
    [InlineData("/a/", "/a/", null)]
    [InlineData("/a", "/b", "invalid issuer")]
    [InlineData("/b", "/b", "does not match OIDCDiscoveryURL")]
    public async Task Discovery_binds_tokens_to_the_issuer(string documentIssuer, string tokenIssuer, string? error)
    {
        RSAParameters key = _key.ExportParameters(includePrivateParameters: false);
        await using ScriptedKubeApi provider = await ScriptedKubeApi.StartAsync(request => (200, request.Path == "/keys"
            ? $$"""{"keys":[{"kty":"RSA","n":"{{Encode(key.Modulus!)}}","e":"{{Encode(key.Exponent!)}}"}]}"""
            : $$"""{"issuer":"https://{{request.Host}}{{documentIssuer}}","jwks_uri":"https://{{request.Host}}/keys"}"""));
        string origin = "https://" + provider.Address.Authority;
        string config = JsonSerializer.Serialize(
            new { OIDCDiscoveryURL = origin + "/a", OIDCDiscoveryCACert = provider.Certificate.ExportCertificatePem() });

        Task login = AuthMethod.Of(new AuthMethodRecord { Name = "m", Type = "jwt", ConfigJson = config }, _time)
            .VerifyAsync(Signed($$"""{"iss":"{{origin}}{{tokenIssuer}}","iat":{{Now}}}"""), default);

        Assert.Contains(error ?? "accepted", (await Record.ExceptionAsync(() => login))?.Message ?? "accepted", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-3600, "accepted")]
    [InlineData(-3661, "more than 1h0m0s ago")]
    [InlineData(-300 * 86400, "more than 1h0m0s ago")]
    [InlineData(3600, "in the future")]
    [InlineData(null, "no issue time")]
    public async Task MaxJWTAge_ends_a_token_that_has_not_expired(int? issuedIn, string result)
    {
        string config = JsonSerializer.Serialize(
            new { MaxJWTAge = "1h", JWTValidationPubKeys = new[] { _key.ExportSubjectPublicKeyInfoPem() } });
        var record = new AuthMethodRecord { Name = "m", Type = "jwt", ConfigJson = config };
        string issued = issuedIn is null ? string.Empty : $"\"iat\":{Now + issuedIn},";
        string claims = $$"""{ {{issued}} "nbf":{{Now - 1}},"exp":{{Now + 86400}} }""";

        Exception? failure = await Record.ExceptionAsync(() => AuthMethod.Of(record, _time).VerifyAsync(Signed(claims), default));

        Assert.Contains(result, failure?.Message ?? "accepted", StringComparison.Ordinal);
        Assert.Equal(Mesh.FormatVersion.Release21, record.RequiredVersion());
    }

    private long Now => _time.GetUtcNow().ToUnixTimeSeconds();

    private AuthMethod Method(AsymmetricAlgorithm? key = null)
    {
        string pem = (key ?? _key).ExportSubjectPublicKeyInfoPem().Replace("\n", "\\n", StringComparison.Ordinal);
        return AuthMethod.Of(
            new AuthMethodRecord
            {
                Name = "m",
                Type = "jwt",
                ConfigJson = $$$"""
                    {"BoundIssuer":"i","BoundAudiences":["a"],"JWTValidationPubKeys":["{{{pem}}}"],
                     "ClaimMappings":{"sub":"user","/org/team":"team","admin":"admin","unit":"org.unit"},
                     "ListClaimMappings":{"groups":"groups"}}
                    """,
            },
            _time);
    }

    private string Signed(string claims, RSA? key = null, string header = """{"alg":"RS256","typ":"JWT"}""")
    {
        string text = $"{Encode(header)}.{Encode(claims)}";
        return $"{text}.{Encode((key ?? _key).SignData(Encoding.ASCII.GetBytes(text), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1))}";
    }

    private static string Encode(string text) => Encode(Encoding.UTF8.GetBytes(text));

    private static string Encode(byte[] bytes) => Convert.ToBase64String(bytes).TrimEnd('=').Replace('+', '-').Replace('/', '_');
}
