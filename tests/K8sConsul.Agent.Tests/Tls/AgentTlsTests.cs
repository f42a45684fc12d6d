using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Agent.Checks.Probes;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Agent.Tls;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Agent.Tests.Tls;

public sealed class AgentTlsTests : IDisposable
{
    private const string AnyUsage = "2.5.29.37.0";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    private readonly TestAuthority _authority = new();

    private string OfServer => $"ca_file = \"{_authority.PathOf("ca.pem")}\" cert_file = \"{_authority.PathOf("server.dc1.consul.pem")}\" key_file = \"{_authority.PathOf("server.dc1.consul-key.pem")}\"";

    public AgentTlsTests()
    {
        _authority.Issue("server.dc1.consul").Dispose();
        _authority.Issue("other").Dispose();
        Directory.CreateDirectory(_authority.PathOf("empty"));
    }

    public void Dispose() => _authority.Dispose();

    /// <summary>The texts are those of Consul 1.8.7, but that it shows the contents of what is no PEM file.</summary>
    [Theory]
    [InlineData("ca_file = \"@/none\"", "Error loading from @/none: open @/none: no such file or directory")]
    [InlineData("ca_file = \"@/empty\"", "Error loading from @/empty: read @/empty: is a directory")]
    [InlineData("ca_path = \"@/none\"", "lstat @/none: no such file or directory")]
    [InlineData("ca_path = \"@/empty\"", "Error loading from CAPath: no CAs found")]
    [InlineData("ca_file = \"@/other-key.pem\"", "Couldn't parse PEM @/other-key.pem")]
    [InlineData("cert_file = \"@/none\" key_file = \"@/none\"", "Failed to load cert/key pair: open @/none: no such file or directory")]
    [InlineData("cert_file = \"@/other.pem\" key_file = \"@/server.dc1.consul-key.pem\"", "Failed to load cert/key pair: tls: private key does not match public key")]
    [InlineData("cert_file = \"@/other-key.pem\" key_file = \"@/other.pem\"", "Failed to load cert/key pair: tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched")]
    [InlineData("cert_file = \"@/other.pem\" key_file = \"@/other.pem\"", "Failed to load cert/key pair: tls: found a certificate rather than a key in the PEM for the private key")]
    [InlineData("tls_min_version = \"tls14\"", "TLSMinVersion: value tls14 not supported, please specify one of [tls10, tls11, tls12, tls13]")]
    [InlineData("verify_incoming_https = true", "VerifyIncoming set but no CA certificates were provided")]
    [InlineData("verify_incoming_https = true ca_file = \"@/ca.pem\"", "VerifyIncoming requires either a Cert and Key pair in the configuration file, or auto_encrypt/auto_config be enabled")]
    public void What_cannot_be_used_is_refused_in_the_words_of_Consul(string settings, string error)
    {
        TlsConfig config = Config(settings.Replace("@", _authority.Folder, StringComparison.Ordinal));
        Assert.Equal(error.Replace("@", _authority.Folder, StringComparison.Ordinal), Assert.Throws<TlsRefusedException>(() => new AgentTls(config)).Message);
    }

    [Fact]
    public async Task Without_a_certificate_the_agent_begins_and_no_client_can_connect()
    {
        var tls = new AgentTls(Config(string.Empty));
        Assert.Equal("tls: no certificates configured", Assert.Throws<AuthenticationException>(tls.HttpsServer).Message);
        tls.Reload(new AgentTls(Config(OfServer)), DateTimeOffset.UtcNow);
        await ShakeHandsAsync(tls.HttpsServer(), tls.RpcClient("dc1"));
    }

    /// <summary>Each state is the CAs that are trusted, a slash, and the CA of the agent's certificate. "none" is auto_encrypt.</summary>
    [Theory]
    [InlineData("old/old", "old/old", "")]
    [InlineData("old/old", "old new/old", "")]
    [InlineData("old new/old", "old new/new", "")]
    [InlineData("old new/new", "new/new", "")]
    [InlineData("old/old", "new/old", "now refuses")]
    [InlineData("old new/old", "new/new", "now refuses")]
    [InlineData("old/old", "old new/new", "will refuse")]
    [InlineData("old/old", "new/new", "now refuses.*will refuse")]
    [InlineData("old/new", "old/new", "")]
    [InlineData("old/none", "old new/none", "")]
    [InlineData("old new/none", "new/none", "")]
    [InlineData("old/none", "new/none", "any of its former CAs")]
    public void A_reload_warns_if_it_skips_a_step_of_replacing_the_CA(string before, string after, string expected)
    {
        using var next = new TestAuthority("Next CA");
        next.Issue("other").Dispose();
        var tls = new AgentTls(ConfigOf(before));

        string warnings = string.Join(' ', tls.Reload(new AgentTls(ConfigOf(after)), DateTimeOffset.UtcNow));

        Assert.Matches(expected.Length == 0 ? "^$" : expected, warnings);

        TestAuthority Named(string name) => name == "old" ? _authority : next;

        TlsConfig ConfigOf(string state)
        {
            string[] parts = state.Split('/');
            File.WriteAllLines(next.PathOf("bundle.pem"), parts[0].Split(' ').Select(ca => File.ReadAllText(Named(ca).PathOf("ca.pem"))));
            string own = Named(parts[1]).PathOf("other");
            string pair = parts[1] == "none" ? "" : $"cert_file = \"{own}.pem\" key_file = \"{own}-key.pem\"";
            return Config($"verify_outgoing = true ca_file = \"{next.PathOf("bundle.pem")}\" {pair}");
        }
    }

    /// <summary>The certificate is for <c>server.dc1.consul</c>.</summary>
    [Theory]
    [InlineData(false, false, "dc2", true)]
    [InlineData(true, false, "dc2", true)]
    [InlineData(true, true, "dc1", true)]
    [InlineData(true, true, "dc2", false)]
    public async Task Servers_are_verified_as_far_as_is_asked_for(bool byAuthority, bool byName, string datacenter, bool accepted)
    {
        TlsConfig config = Config(OfServer);
        var tls = new AgentTls(config with { InternalRpc = config.InternalRpc with { VerifyOutgoing = byAuthority }, VerifyServerHostname = byName });
        Task shaking = ShakeHandsAsync(tls.RpcServer(), tls.RpcClient(datacenter));
        await (accepted ? shaking : Assert.ThrowsAsync<AuthenticationException>(() => shaking));
    }

    [Fact]
    public async Task A_server_of_another_authority_is_refused()
    {
        using var stranger = new TestAuthority();
        TlsConfig config = Config(OfServer);
        var trusting = new AgentTls(config);
        var verifying = new AgentTls(config with { InternalRpc = config.InternalRpc with { CaFile = stranger.PathOf("ca.pem"), VerifyOutgoing = true } });
        await ShakeHandsAsync(trusting.RpcServer(), trusting.RpcClient("dc1"));
        await Assert.ThrowsAsync<AuthenticationException>(() => ShakeHandsAsync(trusting.RpcServer(), verifying.RpcClient("dc1")));

        Assert.Null(trusting.VerifyingRpcClient("dc1"));
        SslClientAuthenticationOptions? options = verifying.VerifyingRpcClient("dc1");
        Assert.NotNull(options);
        await Assert.ThrowsAsync<AuthenticationException>(() => ShakeHandsAsync(trusting.RpcServer(), options));
    }

    /// <summary>Vault gives its users the authority that issued their certificate, and not the root above it.</summary>
    [Fact]
    public async Task An_intermediate_authority_is_enough_and_its_name_is_not()
    {
        using var issuer = new TestAuthority("Issuer", _authority);
        using var impostor = new TestAuthority("Issuer", _authority);
        AgentTls of = Verifying(issuer);
        AgentTls other = Verifying(impostor);
        await ShakeHandsAsync(of.RpcServer(), of.RpcClient("dc1"));
        await Assert.ThrowsAsync<AuthenticationException>(() => ShakeHandsAsync(other.RpcServer(), of.RpcClient("dc1")));
        await Assert.ThrowsAnyAsync<Exception>(() => ShakeHandsAsync(of.RpcServer(), Unverified(other.RpcClient("dc1"))));

        static AgentTls Verifying(TestAuthority authority)
        {
            authority.Issue("server.dc1.consul").Dispose();
            TlsConfig config = Config(
                $"ca_file = \"{authority.PathOf("ca.pem")}\" cert_file = \"{authority.PathOf("server.dc1.consul.pem")}\" key_file = \"{authority.PathOf("server.dc1.consul-key.pem")}\"");
            return new AgentTls(config with { InternalRpc = config.InternalRpc with { VerifyIncoming = true, VerifyOutgoing = true }, VerifyServerHostname = true });
        }

        static SslClientAuthenticationOptions Unverified(SslClientAuthenticationOptions options)
        {
            options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
            return options;
        }
    }

    [Theory]
    [InlineData(AnyUsage, null, true)]
    [InlineData(null, AnyUsage, true)]
    [InlineData(AnyUsage, ClientAuth, false)]
    [InlineData(ClientAuth, AnyUsage, false)]
    public async Task Every_certificate_of_a_chain_must_allow_the_usage_or_any(string? ofIssuer, string? ofLeaf, bool accepted)
    {
        using var issuer = new TestAuthority("Issuer", _authority, Usage(ofIssuer));
        foreach (TestAuthority trusted in new[] { _authority, issuer })
        {
            AgentTls tls = Mutual(issuer, trusted, Usage(ofLeaf));
            Task shaking = ShakeHandsAsync(tls.RpcServer(), tls.RpcClient("dc1"));
            await (accepted ? shaking : Assert.ThrowsAsync<AuthenticationException>(() => shaking));
        }
    }

    [Fact]
    public async Task The_usage_any_does_not_excuse_a_CA_that_may_not_sign()
    {
        using var issuer = new TestAuthority("Issuer", _authority, new X509KeyUsageExtension(X509KeyUsageFlags.CrlSign, critical: true));
        AgentTls tls = Mutual(issuer, _authority, Usage(AnyUsage));
        await Assert.ThrowsAsync<AuthenticationException>(() => ShakeHandsAsync(tls.RpcServer(), tls.RpcClient("dc1")));
    }

    [Fact]
    public async Task A_CA_with_the_issuer_and_serial_number_of_a_trusted_one_is_not_trusted()
    {
        using var trusted = new TestAuthority("Issuer", _authority, serial: [7]);
        using var otherRoot = new TestAuthority();
        using var lookalike = new TestAuthority("Other", otherRoot, serial: [7]);
        AgentTls tls = Mutual(lookalike, trusted, usage: null);
        await Assert.ThrowsAsync<AuthenticationException>(() => ShakeHandsAsync(tls.RpcServer(), tls.RpcClient("dc1")));
    }

    [Fact]
    public async Task A_client_names_the_key_usage_that_a_server_lacks()
    {
        _authority.Issue("server.dc1.consul", Usage(ClientAuth)).Dispose();
        int port = Ports.Take();
        await using OurAgent agent = await OurAgent.StartAsync($"{OfServer} ports {{ https = {port} }}");
        using ConsulClient client = ConsulClient.TryCreate(
            new ConsulClientOptions { Address = $"https://127.0.0.1:{port}", CaFile = _authority.PathOf("ca.pem") }, out _)!;
        ConsulException refused = await Assert.ThrowsAsync<ConsulException>(async () => await client.SendAsync(AgentApi.Self(), default));
        Assert.EndsWith("x509: certificate specifies an incompatible key usage", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.3.101.112", 32, "Ed25519")]
    [InlineData("1.3.101.113", 57, "Ed448")]
    public void An_unsupported_key_is_refused_by_name(string algorithm, int keyBytes, string name)
    {
        using var signer = ECDsa.Create();
        var key = new PublicKey(new Oid(algorithm), parameters: null, new AsnEncodedData(new byte[keyBytes]));
        var request = new CertificateRequest(new X500DistinguishedName("CN=own"), key, HashAlgorithmName.SHA256);
        using X509Certificate2 own = request.Create(
            request.SubjectName, X509SignatureGenerator.CreateForECDsa(signer), DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow, [1]);
        File.WriteAllText(_authority.PathOf("server.dc1.consul.pem"), own.ExportCertificatePem());
        string error = Assert.Throws<TlsRefusedException>(() => new AgentTls(Config(OfServer))).Message;
        Assert.Contains($"server.dc1.consul.pem: tls: {name}", error, StringComparison.Ordinal);
    }

    [Fact]
    public void An_expired_copy_of_the_root_in_the_certificate_file_is_not_reported()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 former =
            new CertificateRequest("CN=Test CA", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-9), now.AddDays(-1));
        File.AppendAllText(_authority.PathOf("server.dc1.consul.pem"), "\n" + former.ExportCertificatePem());

        Assert.Equal([true, true], new AgentTls(Config(OfServer)).Validity().Select(validity => validity.NotAfter > now));
    }

    [Fact]
    public async Task The_self_test_names_why_a_certificate_cannot_serve()
    {
        TlsConfig config = Config(OfServer);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        Assert.Empty(await CertificateSelfTest.RunAsync(config, TimeProvider.System));
        Assert.Matches("expired", Assert.Single(await CertificateSelfTest.RunAsync(config, new FakeTimeProvider(now.AddDays(9)))));

        using var key = RSA.Create(512);
        using X509Certificate2 weak = new CertificateRequest("CN=own", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        await File.WriteAllTextAsync(config.Https.CertFile, weak.ExportCertificatePem());
        await File.WriteAllTextAsync(config.Https.KeyFile, key.ExportPkcs8PrivateKeyPem());
        Assert.Matches("RSA of 512 bits", Assert.Single(await CertificateSelfTest.RunAsync(config, TimeProvider.System)));
    }

    [Theory]
    [InlineData("cut")]
    [InlineData("trusted")]
    [InlineData("utf-16")]
    public async Task An_appended_CA_that_cannot_be_read_gets_a_warning(string form)
    {
        TlsConfig config = Config(OfServer);
        string pem = await File.ReadAllTextAsync(config.Https.CaFile);
        byte[] appended = form switch
        {
            "cut" => Encoding.UTF8.GetBytes(pem[..200]),
            "trusted" => Encoding.UTF8.GetBytes(pem.Replace("CERTIFICATE", "TRUSTED CERTIFICATE", StringComparison.Ordinal)),
            _ => Encoding.Unicode.GetBytes(pem),
        };
        await File.WriteAllBytesAsync(config.Https.CaFile, [.. Encoding.UTF8.GetBytes(pem + "\n"), .. appended]);

        string warning = Assert.Single(await CertificateSelfTest.RunAsync(config, TimeProvider.System));

        Assert.StartsWith($"{config.Https.CaFile} has a certificate that is ignored", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("internal_rpc { verify_server_hostname = false }", false)]
    public void The_defaults_may_ask_to_verify_server_names(string more, bool expected)
    {
        Assert.Equal(expected, Config($"tls {{ defaults {{ verify_server_hostname = true }} {more} }}").VerifyServerHostname);
    }

    [Fact]
    public async Task Cipher_suites_are_those_that_were_chosen()
    {
        var tls = new AgentTls(Config(OfServer + " tls_cipher_suites = \"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384\""));
        SslClientAuthenticationOptions client = tls.RpcClient("dc1");
        client.CipherSuitesPolicy = null;
        client.EnabledSslProtocols = SslProtocols.Tls12;
        Assert.Equal(TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, await ShakeHandsAsync(tls.RpcServer(), client));
    }

    [Fact]
    public void An_endpoint_has_its_own_settings_the_defaults_or_the_older_ones()
    {
        TlsConfig config = Config("""
            ca_file = "a" cert_file = "b" key_file = "c" tls_min_version = "tls13" verify_incoming_https = true server_name = "d"
            tls { defaults { ca_path = "e" cert_file = "f" } https { cert_file = "g" verify_incoming = false } enable_agent_tls_for_checks = true }
            """);
        Assert.Equal(("", "e", "g", "c", "tls13", false), Told(config.Https));
        Assert.Equal(("", "e", "f", "c", "tls13", false), Told(config.InternalRpc));
        Assert.Equal((true, "d"), (config.UseForChecks, config.ServerName));

        static (string, string, string, string, string, bool) Told(TlsEndpointConfig tls) =>
            (tls.CaFile, tls.CaPath, tls.CertFile, tls.KeyFile, tls.MinVersion, tls.VerifyIncoming);
    }

    [Fact]
    public void Checks_use_the_certificates_of_the_agent_when_told_to()
    {
        Assert.Null(new AgentTls(Config(OfServer)).CheckClient());
        Assert.Equal("n1", new AgentTls(Config(OfServer + " enable_agent_tls_for_checks = true")).CheckClient()!.TargetHost);
        Assert.Equal("x", new AgentTls(Config(OfServer + " enable_agent_tls_for_checks = true server_name = \"x\"")).CheckClient()!.TargetHost);
    }

    [Theory]
    [InlineData(false, false, false, true)]
    [InlineData(true, false, false, true)]
    [InlineData(false, true, false, true)]
    [InlineData(true, true, false, false)]
    [InlineData(false, false, true, false)]
    public void Only_checks_that_trust_the_system_download_issuers(bool forChecks, bool hasCa, bool skipVerify, bool downloads)
    {
        var tls = new AgentTls(Config($"{(hasCa ? OfServer : "")} {(forChecks ? "enable_agent_tls_for_checks = true" : "")}"));
        SslClientAuthenticationOptions check = new ProbeTls(tls.CheckClient).For(serverName: "", skipVerify, "host");

        Assert.Equal(downloads, !check.CertificateChainPolicy!.DisableCertificateDownloads);
        Assert.True(tls.RpcClient("dc1").CertificateChainPolicy!.DisableCertificateDownloads);
    }

    private static X509EnhancedKeyUsageExtension? Usage(string? oid) =>
        oid is null ? null : new X509EnhancedKeyUsageExtension(new OidCollection { new Oid(oid) }, critical: false);

    /// <summary>Verifies in both directions, and sends the issuer's certificate with its own.</summary>
    private static AgentTls Mutual(TestAuthority issuer, TestAuthority trusted, X509Extension? usage)
    {
        issuer.Issue("own", usage).Dispose();
        File.AppendAllText(issuer.PathOf("own.pem"), "\n" + File.ReadAllText(issuer.PathOf("ca.pem")));
        return new AgentTls(Config($"""
            ca_file = "{trusted.PathOf("ca.pem")}" cert_file = "{issuer.PathOf("own.pem")}" key_file = "{issuer.PathOf("own-key.pem")}"
            verify_incoming = true verify_outgoing = true
            """));
    }

    private static TlsConfig Config(string settings)
    {
        ConfigOutcome outcome = new ConfigLoader(ConfigHost.System()).Load(
            new ConfigInputs { HclFragments = ["data_dir = \"d\" bind_addr = \"127.0.0.1\" node_name = \"n1\"", settings] });
        Assert.Equal(string.Empty, outcome.Error);
        return outcome.Config!.Tls;
    }

    /// <summary>A byte goes over as well, since a server of TLS 1.3 refuses the client only after the client's handshake.</summary>
    internal static async Task<TlsCipherSuite> ShakeHandsAsync(
        SslServerAuthenticationOptions serverOptions, SslClientAuthenticationOptions clientOptions)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var dialled = new TcpClient();
        await dialled.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using TcpClient accepted = await listener.AcceptTcpClientAsync();
        await using var server = new SslStream(accepted.GetStream());
        await using var client = new SslStream(dialled.GetStream());
        Task serving = server.AuthenticateAsServerAsync(serverOptions);
        try
        {
            await client.AuthenticateAsClientAsync(clientOptions);
            await serving;
            await server.WriteAsync(new byte[1]);
            Assert.Equal(1, await client.ReadAsync(new byte[1]));
            return client.NegotiatedCipherSuite;
        }
        finally
        {
            dialled.Close();
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
