using System.Diagnostics;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Tests.Support;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

[CiTier]
public sealed class TlsTests : GatewayTest
{
    public TlsTests() => Certificates = Certificates
        .Add("shop", Certificate("shop", "shop.test"))
        .Add("apps", Certificate("apps", "*.apps.test"))
        .Add("deep", Certificate("deep", "a.b.apps.test"));

    [Fact]
    public async Task The_server_name_chooses_the_listener_and_its_certificate()
    {
        Serve(Secure("shop.test", "shop"), Secure("*.apps.test", "apps", "deep"), Secure("broken.test", "missing"));

        Assert.Equal("shop", await SubjectAsync("SHOP.test"));
        Assert.Equal("apps", await SubjectAsync("x.apps.test"));
        Assert.Equal("deep", await SubjectAsync("a.b.apps.test"));
        Assert.Equal("apps", await SubjectAsync("c.b.apps.test"));
        foreach (string name in new[] { "other.test", "broken.test", "" })
        {
            Assert.NotNull(await Record.ExceptionAsync(() => SubjectAsync(name)));
        }

        Assert.Equal("closed", await GetAsync());
        await Eventually.TrueAsync(() => Runtime.Metrics.HandshakeFailures.WithLabels("web").Value == 4, "the failures are counted");
    }

    [Theory]
    [InlineData("-tls1_3", "shop rsa", "shop")]
    [InlineData("-tls1_3", "rsa shop", "rsa")]
    [InlineData("-tls1_3 -sigalgs rsa_pss_rsae_sha256", "shop rsa", "rsa")]
    [InlineData("-tls1_3 -sigalgs ecdsa_secp384r1_sha384:rsa_pss_rsae_sha256", "shop rsa", "rsa")]
    [InlineData("-tls1_3 -sigalgs ecdsa_secp256r1_sha256:rsa_pkcs1_sha256", "rsa apps shop", "shop")]
    [InlineData("-tls1_2 -cipher ECDHE-RSA-AES128-GCM-SHA256", "shop rsa", "rsa")]
    [InlineData("-tls1_2 -cipher ECDHE-ECDSA-AES128-GCM-SHA256", "rsa shop", "shop")]
    [InlineData("-tls1_2 -cipher ECDHE-ECDSA-AES128-GCM-SHA256:AES128-SHA", "rsa shop", "shop")]
    [InlineData("-tls1_2 -groups P-384", "shop rsa", "rsa")]
    public async Task Of_two_certificates_for_a_name_a_client_gets_the_first_that_it_supports(string client, string listed, string served)
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=rsa", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("shop.test");
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 rsa = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        Certificates = Certificates.Add(
            "rsa", ServerCertificate.Load(new PemText(rsa.ExportCertificatePem()), new PemText(key.ExportPkcs8PrivateKeyPem())));
        Serve(Secure("", listed.Split(' ')));

        using Process openssl = Process.Start(new ProcessStartInfo("openssl")
        {
            Arguments = $"s_client -connect 127.0.0.1:{Port} -servername shop.test {client}",
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        openssl.StandardInput.Close();

        Assert.Matches($"subject=CN ?= ?{served}\n", await openssl.StandardOutput.ReadToEndAsync().InTimeAsync());
    }

    [Fact]
    public async Task Clients_choose_the_version_by_ALPN()
    {
        Serve(Secure("", "shop"));

        await using SslStream both = await HandshakeAsync("", SslApplicationProtocol.Http11, SslApplicationProtocol.Http2);
        await using SslStream old = await HandshakeAsync("", SslApplicationProtocol.Http11);

        Assert.Equal(SslApplicationProtocol.Http2, both.NegotiatedApplicationProtocol);
        Assert.Equal(SslApplicationProtocol.Http11, old.NegotiatedApplicationProtocol);
    }

    [Theory]
    [InlineData("shop.test", "shop.test:8080", "302")]
    [InlineData("x.apps.test", "y.apps.test", "302")]
    [InlineData("x.apps.test", "pay.apps.test", "421")]
    [InlineData("pay.apps.test", "x.apps.test", "421")]
    [InlineData("shop.test", "x.apps.test", "421")]
    [InlineData("shop.test", "other.test", "404")]
    public async Task A_request_for_another_listener_than_the_handshake_is_misdirected(string serverName, string host, string status)
    {
        Serve(Secure("shop.test", "shop"), Secure("*.apps.test", "apps"), Secure("pay.apps.test", "apps"));
        await using SslStream tls = await HandshakeAsync(serverName);

        Assert.StartsWith(status, await SendRawAsync(tls, host: host));
    }

    [Fact]
    public async Task A_plain_connection_gets_nothing_from_a_port_that_has_changed_to_TLS()
    {
        Serve(Rule("", "'Redirect':{}"));
        await using Stream plain = await ConnectAsync(Port);
        Assert.StartsWith("302", await SendRawAsync(plain));

        Serve(Secure("", "shop"));

        Assert.StartsWith("421", await SendRawAsync(plain));
    }

    [Fact]
    public async Task A_TCP_listener_ends_TLS()
    {
        await AddBackendAsync("a");
        Serve(Secure("", "shop") with { Protocol = GatewayListener.Tcp, Hosts = [Host("", Rule("a"))] });
        await using SslStream tls = await HandshakeAsync("shop.test");

        Assert.Equal("200 a GET /", await SendRawAsync(tls));
    }

    [Fact]
    public async Task A_handshake_that_stalls_is_closed()
    {
        Serve(Secure("", "shop"));
        using RawPeer client = await RawPeer.ConnectAsync(Port);
        await client.SendAsync("\x16\x03\x01");

        await Time.AdvanceWhenArmedAsync(MeshTls.HandshakeTimeout);

        Assert.Empty(await client.ReadThroughAsync(end: null));
        Assert.Contains(Log.Lines, line => line.Contains("TLS handshake: timed out"));
    }

    [Fact]
    public async Task Files_are_read_again_and_a_pair_that_does_not_fit_changes_nothing()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("k8sconsul-gateway-");
        try
        {
            (string chain, string key) = (Path.Combine(folder.FullName, "crt"), Path.Combine(folder.FullName, "key"));
            TlsDirectories.Add(folder.FullName);
            Files.Add(new() { Name = "file", CertificateFile = chain, PrivateKeyFile = key });
            Serve(Secure("", "file"));
            Assert.Contains("no such file", Assert.Single(Web.Plane.Status()!.ListenerCertificates).Problem);
            Assert.Matches("^listener for- has no usable certificate; certificate file: .*no such file", Web.Plane.CertificateProblem());
            Assert.Null(Web.Plane.NotReady());

            (byte[] Chain, byte[] Key) first = Pem("first", "shop.test");
            (byte[] Chain, byte[] Key) second = Pem("second", "shop.test");
            foreach ((byte[] newChain, byte[] newKey, string expected) in
                new[] { (first.Chain, first.Key, "first"), (second.Chain, first.Key, "first"), (second.Chain, second.Key, "second") })
            {
                await File.WriteAllBytesAsync(chain, newChain);
                await File.WriteAllBytesAsync(key, newKey);
                Time.Advance(CertificateStore.ReloadInterval);
                await Web.Plane.CertificatePolling.InTimeAsync();
                Assert.Equal(expected, await SubjectAsync("shop.test"));
            }

            await File.WriteAllBytesAsync(chain, first.Chain);
            await File.WriteAllBytesAsync(key, first.Key);
            Web.Plane.ReloadFiles();
            Assert.Equal("first", await SubjectAsync("shop.test"));
            Assert.Contains("listener_certificate_expiry_timestamp_seconds{name='file'}", await MetricsAsync());
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData(-2, "expired at")]
    [InlineData(2, "is not valid before")]
    public async Task A_certificate_outside_of_its_validity_replaces_no_valid_one(int daysFromNow, string problem)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("k8sconsul-gateway-");
        try
        {
            string file = Path.Combine(folder.FullName, "pem");
            TlsDirectories.Add(folder.FullName);
            Files.Add(new() { Name = "file", CertificateFile = file, PrivateKeyFile = file });
            Serve(Secure("", "file"));
            foreach ((string subject, int days, string served) in
                new[] { ("only", daysFromNow, "only"), ("valid", 0, "valid"), ("invalid", daysFromNow, "valid") })
            {
                (byte[] chain, byte[] key) = Pem(subject, "shop.test", days);
                await File.WriteAllBytesAsync(file, [.. chain, (byte)'\n', .. key]);
                Time.Advance(CertificateStore.ReloadInterval);
                await Web.Plane.CertificatePolling.InTimeAsync();
                Assert.Equal(served, await SubjectAsync("shop.test"));
                Assert.Matches(days == 0 ? "^$" : problem, Assert.Single(Web.Plane.Status()!.ListenerCertificates).Problem);
            }

            Assert.Contains(Log.Lines, line => line.Contains(problem, StringComparison.Ordinal));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("crt", "permitted/key", "crt is not in a directory that -tls-dir names")]
    [InlineData("permitted/crt", "permitted/../key", "key is not in a directory that -tls-dir names")]
    [InlineData("permitted/crt", "permitted/pipe", "pipe is not a regular file")]
    public async Task Only_regular_files_in_the_named_directories_are_read(string chain, string key, string problem)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("k8sconsul-gateway-");
        try
        {
            string PathOf(string name) => Path.Combine(folder.FullName, name);
            TlsDirectories.Add(folder.CreateSubdirectory("permitted").FullName);
            (byte[] Chain, byte[] Key) pair = Pem("file", "shop.test");
            foreach (string place in new[] { "", "permitted/" })
            {
                await File.WriteAllBytesAsync(PathOf(place + "crt"), pair.Chain);
                await File.WriteAllBytesAsync(PathOf(place + "key"), pair.Key);
            }

            using Process mkfifo = Process.Start("mkfifo", [PathOf("permitted/pipe")]);
            await mkfifo.WaitForExitAsync();
            Files.Add(new() { Name = "file", CertificateFile = PathOf(chain), PrivateKeyFile = PathOf(key) });

            Serve(Secure("", "file"));

            Assert.Contains(problem, Assert.Single(Web.Plane.Status()!.ListenerCertificates).Problem);
            Assert.NotNull(await Record.ExceptionAsync(() => SubjectAsync("shop.test")));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>It redirects every request.</summary>
    private GatewayListener Secure(string hostname, params string[] certificates) =>
        Listener(hostname, Host("", Rule("", "'Redirect':{}"))) with { Tls = new() { Certificates = certificates } };
}
