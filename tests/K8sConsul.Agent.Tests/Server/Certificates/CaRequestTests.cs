using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using K8sConsul.Api;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Settings;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Certificates;

/// <summary>What the CA signs and stores, and what it refuses.</summary>
public sealed class CaRequestTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly CaDatacenter _dc;

    public CaRequestTests() => _dc = new CaDatacenter(_time);

    public void Dispose() => _dc.Dispose();

    [Theory]
    [InlineData("web")]
    [InlineData("a b")]
    [InlineData("db?x#y")]
    [InlineData("%64b")]
    [InlineData(@"x\..\db")]
    [InlineData("é")]
    [InlineData("server.dc1.consul")]
    public async Task A_leaf_names_exactly_its_service(string service)
    {
        using var leaf = X509Certificate2.CreateFromPem(await _dc.LeafAsync(service));
        Assert.Equal(
            SpiffeId.ForService(_dc.State.ClusterId + ".consul", "dc1", service), Assert.Single(CaCertificates.IdentitiesOf(leaf)));
        Assert.False(leaf.MatchesHostname("server.dc1.consul") || leaf.MatchesHostname("localhost"));
        Assert.False(leaf.Extensions.OfType<X509BasicConstraintsExtension>().Single().CertificateAuthority);
        Assert.Equal(_time.GetUtcNow().AddMinutes(-1).AddHours(72).UtcDateTime, leaf.NotAfter.ToUniversalTime());
    }

    [Theory]
    [InlineData("")]
    [InlineData("*")]
    [InlineData("..")]
    [InlineData("web/../db")]
    [InlineData("db\0web")]
    public Task A_name_that_could_be_read_as_another_is_refused(string service) => RefusedAsync(500, () => _dc.LeafAsync(service));

    [Fact]
    public async Task A_request_needs_service_write_a_sound_key_and_no_names_of_its_own()
    {
        await _dc.LeafAsync("web", token: "web");
        await RefusedAsync(403, () => _dc.LeafAsync("db", token: "web"));

        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri("spiffe://other.consul/ns/default/dc/dc1/svc/db"));
        await RefusedAsync(400, () => _dc.LeafAsync(csr: _dc.SigningRequest(names.Build())));
        using var key = ECDsa.Create(ECCurve.CreateFromFriendlyName("secp224r1"));
        byte[] weak = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256).CreateSigningRequest();
        await RefusedAsync(400, () => _dc.LeafAsync(csr: weak));
    }

    [Fact]
    public async Task A_request_that_is_damaged_at_any_position_is_refused()
    {
        await _dc.ConfigureAsync("""{"CSRMaxPerSecond":0}""");
        byte[] whole = _dc.SigningRequest();
        for (int i = 0; i < whole.Length; i++)
        {
            byte[] damaged = [.. whole];
            damaged[i] ^= 0x55;
            await RefusedAsync(400, () => _dc.LeafAsync(csr: damaged));
        }
    }

    [Fact]
    public async Task Signing_is_limited_by_rate_and_by_concurrency()
    {
        await _dc.ConfigureAsync("""{"CSRMaxPerSecond":0.5}""");
        await _dc.LeafAsync();
        await RefusedAsync(429, () => _dc.LeafAsync());
        _time.Advance(TimeSpan.FromSeconds(2));
        await _dc.LeafAsync();

        await _dc.ConfigureAsync("""{"CSRMaxPerSecond":0,"CSRMaxConcurrent":2}""");
        var gate = new TaskCompletionSource();
        _dc.Log.Gate = gate.Task;
        Task<string[]> running = Task.WhenAll(_dc.LeafAsync(), _dc.LeafAsync());
        await RefusedAsync(429, () => _dc.LeafAsync());
        gate.SetResult();
        Assert.Distinct((await running).Append(await _dc.LeafAsync()).Select(static pem => CaCertificates.Parse(pem)[0].SerialNumber));
    }

    [Theory]
    [InlineData("""{"LeafCertTTL":"soon"}""", "invalid value for \"LeafCertTTL\"")]
    [InlineData("""{"LeafCertTTL":1e999}""", "invalid value")]
    [InlineData("""{"LeafCertTTL":[1e999]}""", "invalid value")]
    [InlineData("""{"CSRMaxPerSecond":-1}""", "invalid value")]
    [InlineData("""{"CSRMaxPerSecond":"NaN"}""", "invalid value")]
    [InlineData("""{"LeafTTL":"1h"}""", "unknown setting \"LeafTTL\"")]
    [InlineData("""{"RootCertTTL":"1h"}""", "root cert TTL")]
    [InlineData("""{"PrivateKeyBits":224}""", "EC key length")]
    [InlineData("""{"PrivateKey":"hidden"}""", "PrivateKey must be")]
    public async Task An_invalid_setting_changes_nothing(string config, string expected)
    {
        Assert.Contains(expected, await RefusedAsync(500, () => _dc.ConfigureAsync(config)), StringComparison.Ordinal);
        Assert.Empty(_dc.Log.Applied);
    }

    [Fact]
    public async Task A_supplied_root_is_checked_and_its_key_is_never_shown()
    {
        await _dc.LeafAsync();
        CaState before = _dc.State;
        DateTimeOffset now = _time.GetUtcNow();
        IssuedCertificate own = CertificateAuthority.Create(30, [], now);
        IssuedCertificate expired = CertificateAuthority.Create(1, [], now.AddDays(-2));
        using CertificateAuthority issuer = CertificateAuthority.TryOpen(own.Certificate, own.Key, out _)!;
        IssuedCertificate noCa = issuer.TryIssue(new CertificateWish("a", ["a"], [], [], 1), now, out _)!;
        foreach (IssuedCertificate bad in
            new[] { expired, noCa, own with { Key = noCa.Key }, own with { Certificate = own.Certificate + own.Key } })
        {
            Assert.DoesNotContain("BEGIN", await RefusedAsync(500, () => UseAsync(bad)), StringComparison.Ordinal);
        }

        await UseAsync(own);
        string shown = await _dc.SendAsync("GET", "configuration");
        await _dc.SendAsync("PUT", "configuration", shown);

        string bundle = await _dc.SendAsync("GET", "roots", query: "pem=true");
        Assert.DoesNotContain("PRIVATE", shown + bundle, StringComparison.Ordinal);
        Assert.Equal((own.Certificate, 3), (_dc.State.ActiveRoot!.RootCert, CaCertificates.Parse(bundle).Count));
        Assert.True(_dc.Verifies(await _dc.LeafAsync(), before));
        await RefusedAsync(500, () => _dc.SendAsync("PUT", "configuration", shown, "cas=1"));

        Task UseAsync(IssuedCertificate root) =>
            _dc.ConfigureAsync(new JsonObject { ["PrivateKey"] = root.Key, ["RootCert"] = root.Certificate }.ToJsonString());
    }

    [Theory]
    [InlineData(true, "aws-pca", "", "is not supported")]
    [InlineData(true, "vault", "", "Address must be")]
    [InlineData(true, "consul", """{"leaf_cert_ttl":"1s"}""", "leaf cert TTL")]
    [InlineData(false, "consul", "", "Connect must be enabled")]
    public async Task Unusable_agent_settings_stop_the_mesh_but_not_auto_encrypt(bool enabled, string provider, string config, string error)
    {
        using var dc = new CaDatacenter(_time, mesh: new MeshOptions { IsEnabled = enabled, CaProvider = provider, CaConfig = config });
        using var stop = new CancellationTokenSource();
        await stop.EndAsync(dc.Module.Manager.RunAsync(stop.Token));
        Assert.Contains(error, await RefusedAsync(500, () => dc.LeafAsync()), StringComparison.Ordinal);
        Assert.True(dc.Admits(dc.AgentCertificate()));
    }

    [Fact]
    public async Task An_agents_certificate_in_the_spelling_of_earlier_releases_is_an_agents_and_no_services()
    {
        await _dc.ReconcileAsync();
        AgentCaRecord key = _dc.State.AgentOnlyKey!;
        using CertificateAuthority issuer = CertificateAuthority.TryOpen(key.Certificate, key.Key, out _)!;
        var id = new Uri($"spiffe://{_dc.State.ClusterId}.consul/agent/client/dc/dc1/id/{Uri.EscapeDataString("n:1/svc/db")}");
        string pem = issuer.TryIssue(new CertificateWish("n", [], [], [], 3) { Identity = id }, _time.GetUtcNow(), out _)!.Certificate;
        Assert.True(_dc.Admits(pem));
        Assert.False(CaCertificates.HasIdentity(CaCertificates.Parse(pem)[0], SpiffeKind.Service));
    }

    [Fact]
    public void An_ingress_gateway_gets_its_hosts_but_no_name_of_an_agent()
    {
        string[] hosts = ["Shop.example:8443", "*.example", "localhost", "SERVER.dc2.consul.", "*.dc1.consul", "*", "ö.example"];
        var gateway = new IngressGatewayEntry { Listeners = [new() { Services = [new() { Hosts = hosts }] }] };
        var names = new IngressDnsNames(["consul.", string.Empty], "dc1");
        Assert.Empty(names.Of(gateway));
        Assert.Equal(
            ["*.example", "*.ingress.consul", "*.ingress.dc1.consul", "shop.example"],
            names.Of(gateway with { Tls = new() { Enabled = true } }));
    }

    private static async Task<string> RefusedAsync(int status, Func<Task> request)
    {
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(request);
        Assert.Equal(status, refused.Status);
        return refused.Message;
    }
}
