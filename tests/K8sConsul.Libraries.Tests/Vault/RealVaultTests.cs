using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace K8sConsul.Vault.Tests;

[FullTier(Part.Integrations)]
public sealed class RealVaultTests : IDisposable
{
    private const string Rules = """path "secret/*" { capabilities = ["create", "read", "update", "list"] }""";
    private const string Self = "auth/token/lookup-self";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("vault-client-");
    private readonly ConcurrentQueue<VaultTokenStatus> _reports = new();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Secrets_are_written_read_and_listed_over_verified_TLS()
    {
        await using VaultServer vault = await VaultServer.StartAsync(tls: true);
        var options = new VaultOptions { Address = vault.Address, Tls = new() { CaFile = vault.CaFile } };
        var credentials = VaultCredentials.Token(await vault.CreateTokenAsync(Rules));
        using var client = new VaultClient(options, credentials, TimeProvider.System);

        await client.WriteAsync("secret/data/a b", new JsonObject { ["data"] = new JsonObject { ["k"] = "v" } }, default);

        Assert.Equal("v", (await client.ReadAsync("secret/data/a b", default))!.Data.Member("data").Text("k"));
        Assert.Equal(["a b"], await client.ListAsync("secret/metadata", default));
        Assert.Null(await client.ReadAsync("secret/data/missing", default));
        Assert.True((await Assert.ThrowsAsync<VaultException>(() => client.ReadAsync("sys/mounts", default))).IsForbidden);
        foreach (VaultTlsOptions wrong in new[] { new VaultTlsOptions(), options.Tls with { ServerName = "other" } })
        {
            using var refusing = new VaultClient(options with { Tls = wrong }, credentials, TimeProvider.System);
            Assert.Equal(0, (await Assert.ThrowsAsync<VaultException>(() => refusing.ReadAsync(Self, default))).StatusCode);
        }
    }

    [Fact]
    public async Task A_client_certificate_is_sent_with_its_chain_and_read_again_for_each_connection()
    {
        using X509Certificate2 root = Issue("root", issuer: null, isCa: true);
        using X509Certificate2 intermediate = Issue("intermediate", root, isCa: true);
        using X509Certificate2 own = Issue("client", intermediate, isCa: false);
        using X509Certificate2 stranger = Issue("stranger", issuer: null, isCa: false);
        await using VaultServer vault = await VaultServer.StartAsync(tls: true, Write("clients.pem", root.ExportCertificatePem()));
        string chain = own.ExportCertificatePem() + "\n" + intermediate.ExportCertificatePem();
        var anonymous = new VaultTlsOptions { CaFile = vault.CaFile };

        using VaultClient without = ConnectWith(anonymous);
        Assert.Equal(0, (await Assert.ThrowsAsync<VaultException>(() => TokenOfAsync(without))).StatusCode);

        using VaultClient client = ConnectWith(
            anonymous with { CertFile = Write("cert.pem", stranger.ExportCertificatePem()), KeyFile = Write("key.pem", KeyOf(stranger)) });
        Assert.Equal(0, (await Assert.ThrowsAsync<VaultException>(() => TokenOfAsync(client))).StatusCode);
        Write("cert.pem", chain);
        VaultException mismatch = await Assert.ThrowsAsync<VaultException>(() => TokenOfAsync(client));
        Assert.Contains("cert.pem: tls: private key does not match", mismatch.Message);
        Write("key.pem", KeyOf(own));
        Assert.Equal(VaultServer.RootToken, await TokenOfAsync(client));

        using VaultClient oneFile = ConnectWith(anonymous with { CertFile = Write("both.pem", KeyOf(own) + "\n" + chain) });
        Assert.Equal(VaultServer.RootToken, await TokenOfAsync(oneFile));

        static string KeyOf(X509Certificate2 certificate) => certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem();

        VaultClient ConnectWith(VaultTlsOptions tls) =>
            new(new() { Address = vault.MutualTlsAddress!, Tls = tls }, VaultCredentials.Token(VaultServer.RootToken), TimeProvider.System);
    }

    [Fact]
    public async Task A_login_is_repeated_at_the_maximum_lifetime_and_after_a_revocation_but_not_after_a_denial()
    {
        await using VaultServer vault = await VaultServer.StartAsync();
        (string roleId, string secretId) = await vault.CreateAppRoleAsync("approle", Rules, ttl: "10s", maxTtl: "12s");
        using VaultClient client = Connect(vault, VaultCredentials.AppRoleFiles("approle", Write("role", roleId), Write("id", secretId)));
        using var stop = new CancellationTokenSource();
        Task keeping = client.KeepTokenAsync(_reports.Enqueue, stop.Token);
        await Eventually.TrueAsync(() => _reports.Any(report => report.Generation == 2), "the token is replaced");
        await stop.EndAsync(keeping);
        Assert.All(_reports, report => Assert.Null(report.Failure));

        await vault.WriteAsync("auth/approle/role/test", new { token_ttl = "1h", token_max_ttl = "1h" });
        await vault.WriteAsync("auth/token/revoke", new { token = await TokenOfAsync(client) });
        string replacement = await TokenOfAsync(client);
        await Assert.ThrowsAsync<VaultException>(() => client.ReadAsync("sys/mounts", default));
        Assert.Equal(replacement, await TokenOfAsync(client));
    }

    [Fact]
    public async Task A_given_token_is_renewed_and_its_end_is_announced_and_then_reported()
    {
        await using VaultServer vault = await VaultServer.StartAsync();
        using VaultClient client = Connect(vault, VaultCredentials.Token(await vault.CreateTokenAsync(Rules, ttl: "10s", maxTtl: "12s")));
        using var stop = new CancellationTokenSource();
        Task keeping = client.KeepTokenAsync(_reports.Enqueue, stop.Token);

        await Eventually.TrueAsync(() => _reports.Any(report => report.Failure is { IsForbidden: true }), "the token lapses");
        await stop.EndAsync(keeping);

        Assert.Contains(_reports, report => report.EndsAt is not null);
    }

    [Fact]
    public async Task A_token_file_is_followed_and_a_JWT_logs_in()
    {
        await using VaultServer vault = await VaultServer.StartAsync();
        using VaultClient byFile = Connect(vault, VaultCredentials.TokenFile(Write("token", VaultServer.RootToken + "\n")));
        Assert.Equal(VaultServer.RootToken, await TokenOfAsync(byFile));
        string next = await vault.CreateTokenAsync(Rules);
        Write("token", next);
        Assert.Equal(next, await TokenOfAsync(byFile));

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await vault.WriteAsync("sys/auth/pods", new { type = "jwt" });
        await vault.WriteAsync("auth/pods/config", new { jwt_validation_pubkeys = key.ExportSubjectPublicKeyInfoPem() });
        await vault.WriteAsync("auth/pods/role/web", new { role_type = "jwt", user_claim = "sub", bound_subject = "web" });
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        string signed = Encode("""{"alg":"ES256"}""") + "." + Encode($$"""{"sub":"web","iat":{{now}},"exp":{{now + 600}}}""");
        string jwt = signed + "." + Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256));
        using VaultClient byJwt = Connect(vault, VaultCredentials.JwtFile("pods", "web", Write("jwt", jwt)));
        Assert.Equal("auth/pods/login", (await byJwt.ReadAsync(Self, default))!.Data.Text("path"));

        await vault.SealAsync();
        Assert.Equal(503, (await Assert.ThrowsAsync<VaultException>(() => TokenOfAsync(byJwt))).StatusCode);
        await vault.UnsealAsync();
        Assert.NotEmpty(await TokenOfAsync(byJwt));
    }

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer, bool isCa)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isCa, false, 0, critical: true));
        if (issuer is null)
        {
            return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        }

        using X509Certificate2 signed = request.Create(
            issuer, new DateTimeOffset(issuer.NotBefore), new DateTimeOffset(issuer.NotAfter), [1]);
        return signed.CopyWithPrivateKey(key);
    }

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

    private static VaultClient Connect(VaultServer vault, VaultCredentials credentials) =>
        new(new VaultOptions { Address = vault.Address }, credentials, TimeProvider.System);

    private static async Task<string> TokenOfAsync(VaultClient client) => (await client.ReadAsync(Self, default))!.Data.Text("id");

    private string Write(string name, string content)
    {
        string path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, content);
        return path;
    }
}
