using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Server.Acl.Login;
using K8sConsul.State.Acl;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Server.Tests.Acl;

public sealed class ProviderKeysTests : IAsyncLifetime
{
    private static readonly RSA _oldKey = RSA.Create(2048);
    private static readonly RSA _newKey = RSA.Create(2048);

    private readonly ManualTime _time = new();
    private readonly CollectingLogger<AuthMethodCache> _log = new();
    private AuthMethodCache _methods = null!;
    private ScriptedKubeApi _provider = null!;
    private AuthMethodRecord _record = null!;
    private (int Status, string Body) _keys = (200, KeySet(_oldKey, "old"));
    private string? _keysUrl;

    private string Issuer => "https://" + _provider.Address.Authority;

    public async ValueTask InitializeAsync()
    {
        _methods = new AuthMethodCache(_time, _log);
        _provider = await ScriptedKubeApi.StartAsync(Respond);
        string config = JsonSerializer.Serialize(
            new { OIDCDiscoveryURL = Issuer, OIDCDiscoveryCACert = _provider.Certificate.ExportCertificatePem() });
        _record = new AuthMethodRecord { Name = "m", Type = "jwt", ConfigJson = config };
    }

    public ValueTask DisposeAsync() => _provider.DisposeAsync();

    [Fact]
    public async Task Concurrent_logins_share_one_fetch()
    {
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => LoginAsync(_oldKey, "old")));
        Assert.Equal(["/.well-known/openid-configuration", "/keys"], _provider.Requests);
    }

    [Theory]
    [InlineData("new")]
    [InlineData("old")]
    public async Task A_new_key_works_at_once_and_replaces_the_old_one(string id)
    {
        await LoginAsync(_oldKey, "old");
        _keys = (200, KeySet(_newKey, id));

        await LoginAsync(_newKey, id);

        await AssertRefusedAsync(_oldKey, "old", "no known key");
    }

    [Fact]
    public async Task A_key_set_may_begin_with_a_byte_order_mark()
    {
        _keys = (200, "\uFEFF" + KeySet(_oldKey, "old"));
        Assert.NotNull(await LoginAsync(_oldKey, "old"));
    }

    [Fact]
    public async Task Bad_signatures_cause_few_requests()
    {
        for (int i = 0; i < 20; i++)
        {
            await AssertRefusedAsync(_newKey, "unknown" + i, "no known key");
        }

        Assert.Equal(3, _provider.Requests.Count(static path => path == "/keys"));
    }

    [Fact]
    public async Task A_withdrawn_key_ends_after_five_minutes()
    {
        await LoginAsync(_oldKey, "old");
        _keys = (200, """{"keys":[]}""");
        _time.Advance(TimeSpan.FromMinutes(5));
        await AssertRefusedAsync(_oldKey, "old", "no known key");
    }

    [Theory]
    [InlineData(403, "", "answered 403")]
    [InlineData(200, "<html>", "not JSON")]
    [InlineData(200, """{"message":"maintenance"}""", "not a JSON Web Key Set")]
    public async Task Logins_outlast_a_failing_provider_for_a_day(int status, string body, string reason)
    {
        await LoginAsync(_oldKey, "old");
        _keys = (status, body);
        _time.Advance(TimeSpan.FromHours(23));

        await LoginAsync(_oldKey, "old");

        Assert.Contains(reason, Assert.Single(_log.Lines), StringComparison.Ordinal);
        _time.Advance(TimeSpan.FromHours(1));
        await AssertRefusedAsync(_oldKey, "old", reason);
    }

    [Fact]
    public async Task Writing_the_method_drops_its_keys()
    {
        await LoginAsync(_oldKey, "old");
        _keys = (200, KeySet(_newKey, "new"));
        _record = _record with { ModifyIndex = _record.ModifyIndex + 1 };
        await AssertRefusedAsync(_oldKey, "old", "no known key");
    }

    [Fact]
    public void A_full_cache_drops_the_method_that_has_been_unused_for_longest()
    {
        AuthMethod busy = _methods.Get(_record);
        AuthMethod idle = _methods.Get(_record with { Name = "idle" });
        for (int i = 0; i < AuthMethodCache.MethodsMax - 1; i++)
        {
            Assert.Same(busy, _methods.Get(_record));
            _methods.Get(_record with { Name = "other" + i });
        }

        Assert.NotSame(idle, _methods.Get(_record with { Name = "idle" }));
    }

    [Fact]
    public async Task A_discovery_document_cannot_name_a_socket()
    {
        _keysUrl = "unix://" + Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString());
        await AssertRefusedAsync(_oldKey, "old", "is not an HTTP or HTTPS URL");
    }

    private (int Status, string Body) Respond(HttpRequest request) =>
        request.Path == "/keys" ? _keys : (200, $$"""{"issuer":"{{Issuer}}","jwks_uri":"{{_keysUrl ?? Issuer + "/keys"}}"}""");

    private async Task AssertRefusedAsync(RSA key, string id, string reason)
    {
        ApiRefusedException refusal = await Assert.ThrowsAsync<ApiRefusedException>(() => LoginAsync(key, id));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    private Task<VerifiedIdentity> LoginAsync(RSA key, string id)
    {
        long now = _time.GetUtcNow().ToUnixTimeSeconds();
        string text = $"{Encode(new { alg = "RS256", kid = id })}.{Encode(new { iss = Issuer, iat = now })}";
        byte[] signature = key.SignData(Encoding.ASCII.GetBytes(text), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return _methods.Get(_record).VerifyAsync($"{text}.{Base64Url.EncodeToString(signature)}", default).InTimeAsync();
    }

    private static string Encode(object value) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(value));

    private static string KeySet(RSA key, string id)
    {
        string modulus = Base64Url.EncodeToString(key.ExportParameters(includePrivateParameters: false).Modulus);
        return $$"""{"keys":[{"kty":"RSA","kid":"{{id}}","n":"{{modulus}}","e":"AQAB"}]}""";
    }
}
