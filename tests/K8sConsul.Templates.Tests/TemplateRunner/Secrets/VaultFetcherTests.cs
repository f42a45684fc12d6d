using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.TemplateRunner.Configuration;
using K8sConsul.TemplateRunner.Dependencies;
using K8sConsul.TemplateRunner.Engine;
using K8sConsul.TemplateRunner.Secrets;
using K8sConsul.TemplateRunner.Watching;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.TemplateRunner.Tests.Secrets;

public sealed class VaultFetcherTests
{
    private readonly CollectingLogger<VaultSession> _logger = new();
    private volatile bool _hasLapsed;

    [Fact]
    public async Task A_secret_with_a_long_lease_is_read_again_when_the_token_lapses()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using WebApplication vault = builder.Build();
        vault.Run(RespondAsync);
        await vault.StartAsync();
        var connection = new VaultConnectionConfig { Address = vault.Urls.Single(), Token = new("token") };
        await using var session = new VaultSession(connection, TimeProvider.System, _logger);
        IDependencyFetcher fetcher = Open(session, new RenderedCertificates([]), DependencyKind.VaultRead, "db/creds/app");
        await fetcher.FetchAsync(default, CancellationToken.None);
        await Eventually.TrueAsync(() => !_logger.Lines.IsEmpty, "the token's end is announced");
        Task next = fetcher.FetchAsync(default, CancellationToken.None).AsTask();

        _hasLapsed = true;

        Assert.Equal(403, (await Assert.ThrowsAsync<DependencyFailedException>(() => next.InTimeAsync())).StatusCode);
    }

    [Fact]
    public async Task A_lease_that_has_ended_during_a_suspend_is_replaced()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using WebApplication vault = builder.Build();
        vault.Run(RespondAsync);
        await vault.StartAsync();
        await using var session = new VaultSession(new() { Address = vault.Urls.Single() }, TimeProvider.System, _logger);
        var time = new ManualTime();
        IDependencyFetcher fetcher = new VaultSource(session, new VaultConfig(), new RenderedCertificates([]), time, _logger)
            .Open(VaultDependencies.TryCreate(DependencyKind.VaultRead, "db/creds/app", [])!);
        FetchAnswer first = await fetcher.FetchAsync(default, CancellationToken.None);
        Task<FetchAnswer> next = fetcher.FetchAsync(default, CancellationToken.None).AsTask();

        time.Suspend(TimeSpan.FromHours(1));
        time.Advance(DueTime.CheckInterval);

        Assert.NotSame(first.Data, (await next.InTimeAsync()).Data);
    }

    [Fact]
    public async Task A_reused_certificate_is_logged_with_its_file()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        using X509Certificate2 leaf = new CertificateRequest("CN=web", key, HashAlgorithmName.SHA256).CreateSelfSigned(now, now.AddDays(1));
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        try
        {
            string certificateFile = Path.Combine(folder.FullName, "web.crt");
            string keyFile = Path.Combine(folder.FullName, "web.key");
            await File.WriteAllTextAsync(certificateFile, leaf.ExportCertificatePem());
            await File.WriteAllTextAsync(keyFile, key.ExportECPrivateKeyPem());
            var files = new RenderedCertificates([new("pkiCert", certificateFile), new("pkiCert", keyFile)]);
            await using var session = new VaultSession(new(), TimeProvider.System, new CollectingLogger<VaultSession>());

            await Open(session, files, DependencyKind.VaultCertificate, "pki/issue/web", "common_name=web")
                .FetchAsync(default, CancellationToken.None);

            Assert.Contains($"reusing the certificate in {certificateFile};", Assert.Single(_logger.Lines), StringComparison.Ordinal);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void A_certificate_and_its_key_are_found_in_files_of_writeToFile_and_a_hidden_path_is_not_named()
    {
        using var authority = new TestAuthority();
        using X509Certificate2 leaf = authority.Issue("web");
        var template = new CertificateTemplate("pkiCert", authority.PathOf("absent"));
        WrittenFile[] written = [new(authority.PathOf("web.pem"), IsHidden: true), new(authority.PathOf("web-key.pem"))];
        var files = new RenderedCertificates([template with { Targets = () => new([], written) }]);
        Dependency call = VaultDependencies.TryCreate(
            DependencyKind.VaultCertificate, "pki/issue/web", ["common_name=web", "alt_names=localhost", "ip_sans=127.0.0.1"])!;

        PkiCertificate? found = files.Find(call);

        Assert.Null(new RenderedCertificates([template]).Find(call));
        Assert.NotNull(found);
        Assert.Equal(["a file of writeToFile"], files.FilesWith(call, found));
    }

    [Fact]
    public void A_recorded_certificate_is_reused_only_for_the_same_call()
    {
        using var authority = new TestAuthority();
        authority.Issue("web").Dispose();
        CertificateTemplate[] templates = [new("pkiCert", authority.PathOf("web.pem")), new("pkiCert", authority.PathOf("web-key.pem"))];
        var files = new RenderedCertificates(templates);
        PkiCertificate? unrecorded = files.Find(Call("new/issue/web"));
        Assert.NotNull(unrecorded);

        Assert.Empty(files.Record(Call("old/issue/web"), unrecorded.Data.Certificate));

        Assert.NotNull(files.Find(Call("old/issue/web")));
        Assert.Null(files.Find(Call("new/issue/web")));
        Assert.Null(files.Find(Call("old/issue/web", "ttl=1h")));
        Assert.Null(new RenderedCertificates(templates) { Namespace = "other" }.Find(Call("old/issue/web")));

        // The record says nothing about a certificate that somebody else has put there, and makes way for that one's.
        authority.Issue("web").Dispose();
        Assert.Empty(files.Record(Call("new/issue/web"), files.Find(Call("new/issue/web"))!.Data.Certificate));
        Assert.Single(File.ReadAllLines(authority.PathOf(".web.pem.pkicert")));

        static Dependency Call(string path, string more = "") => VaultDependencies.TryCreate(
            DependencyKind.VaultCertificate, path, ["common_name=web", "alt_names=localhost", "ip_sans=127.0.0.1", more])!;
    }

    [Fact]
    public void A_complete_destination_hides_neither_the_rest_of_the_chain_nor_another_certificate_in_files_of_writeToFile()
    {
        using var root = new TestAuthority("Root");
        using var issuer = new TestAuthority("Issuer", root);
        issuer.Issue("web").Dispose();
        root.Issue("web").Dispose();
        string destination = issuer.PathOf("bundle.pem");
        string[] parts = ["web.pem", "web-key.pem", "ca.pem"];
        File.WriteAllLines(destination, parts.Select(part => File.ReadAllText(issuer.PathOf(part))));
        Dependency call = VaultDependencies.TryCreate(
            DependencyKind.VaultCertificate, "pki/issue/web", ["common_name=web", "alt_names=localhost", "ip_sans=127.0.0.1"])!;

        Assert.Equal(2, Find("ca.pem")?.Data.CaChain.Count);
        Assert.Null(Find("web.pem", "web-key.pem"));

        PkiCertificate? Find(params string[] filesOfRoot)
        {
            WrittenFile[] written = [.. filesOfRoot.Select(name => new WrittenFile(root.PathOf(name)))];
            return new RenderedCertificates([new("pkiCert .CAChain", destination) { Targets = () => new([], written) }]).Find(call);
        }
    }

    private IDependencyFetcher Open(VaultSession session, RenderedCertificates files, DependencyKind kind, params string[] call) =>
        new VaultSource(session, new VaultConfig(), files, TimeProvider.System, _logger)
            .Open(VaultDependencies.TryCreate(kind, call[0], call[1..])!);

    private Task RespondAsync(HttpContext context)
    {
        if (_hasLapsed)
        {
            context.Response.StatusCode = 403;
            return Task.CompletedTask;
        }

        return context.Response.WriteAsync(
            context.Request.Path == "/v1/auth/token/lookup-self"
                ? """{"data":{"expire_time":"2030-01-01T00:00:00Z","ttl":1}}"""
                : """{"lease_id":"db/creds/app/1","lease_duration":3600,"renewable":true,"data":{}}""",
            context.RequestAborted);
    }
}
