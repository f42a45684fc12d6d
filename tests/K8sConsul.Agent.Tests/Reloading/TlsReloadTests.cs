using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Reloading;

/// <summary>Reloads of the TLS settings, in each of their spellings.</summary>
/// <remarks>In the settings, OWN is the CA of the agent's certificate, and OTHER is the CA of the test's client.</remarks>
public sealed class TlsReloadTests : IDisposable
{
    private const string Accepted = "CN=first";
    private const string Refused = "refused";
    private const string Verifying = "tls { SECTION { verify_incoming = true } }";
    private const string Aes128 = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    private const string Aes256 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
    private const string Patient = "gossip_lan { probe_interval = '10s' } ";

    private readonly TestAuthority _own = new("Own CA");
    private readonly TestAuthority _other = new("Other CA");
    private readonly int[] _ports = Ports.Take(4);
    private readonly int _https = Ports.Take();
    private readonly int _grpc = Ports.Take();

    public TlsReloadTests()
    {
        _own.Issue("first").Dispose();
        _own.Issue("second").Dispose();
        _other.Issue("client").Dispose();
    }

    private string Certificate => $"cert_file = '{_own.PathOf("first.pem")}' key_file = '{_own.PathOf("first-key.pem")}' ";

    private string Listening => $"ports {{ https = {_https} grpc_tls = {_grpc} }} {Certificate}";

    private string Client => $"server = false node_name = 'c1' retry_join = ['127.0.0.1:{_ports[3]}'] {Patient}";

    public void Dispose()
    {
        _own.Dispose();
        _other.Dispose();
    }

    [Theory]
    [InlineData("*ca_file *ca_path", Verifying, "OTHER", Accepted, "OWN", Refused)]
    [InlineData("*verify_incoming*", "ca_file = OWN", "false", Accepted, "true", Refused)]
    [InlineData("*tls_min_version", "", "'tls12'", Accepted, "'tls13'", Refused)]
    [InlineData("*tls_cipher_suites", "", "'" + Aes128 + "'", Aes128, "'" + Aes256 + "'", Aes256)]
    public async Task A_reload_changes_the_handshake(string keys, string beside, string first, string before, string second, string after)
    {
        await using OurAgent agent = await ReloadedKeys.StartAsync(Listening, ports: _ports);
        foreach (string key in ReloadedKeys.Matching(keys))
        {
            (string section, int port) = PortOf(key);
            string settings = Listening + WithAuthorities(beside).Replace("SECTION", section, StringComparison.Ordinal);
            foreach ((string value, string expected) in new[] { (first, before), (second, after) })
            {
                await agent.ReloadKeyAsync(key, WithAuthorities(value), settings);
                string seen = await ConnectAsync(port);
                Assert.True(seen.Contains(expected, StringComparison.Ordinal), $"{key} = {value}: {seen}");
            }
        }
    }

    /// <summary>A certificate fits only its own key, so the two change together.</summary>
    [Theory]
    [InlineData("*cert_file key_file *.key_file")]
    public async Task A_reload_changes_the_certificate(string keys)
    {
        await using OurAgent agent = await ReloadedKeys.StartAsync(Listening, ports: _ports);
        foreach (string level in ReloadedKeys.Matching(keys).Select(static key => key[..(key.LastIndexOf('.') + 1)]).Distinct())
        {
            foreach (string name in new[] { "second", "first" })
            {
                await agent.ReloadAsync(
                    ReloadedKeys.Hcl(Listening),
                    ReloadedKeys.Setting(level + "cert_file", $"'{_own.PathOf(name + ".pem")}'"),
                    ReloadedKeys.Setting(level + "key_file", $"'{_own.PathOf(name + "-key.pem")}'"));
                Assert.StartsWith("CN=" + name, await ConnectAsync(PortOf(level).Port), StringComparison.Ordinal);
            }
        }
    }

    [Theory]
    [InlineData("tls.ca_key_file")]
    public async Task A_reload_lets_a_server_issue_its_own_certificate(string key)
    {
        var authority = Contracts.Certificates.CertificateAuthority.Create(days: 9, permitted: [], DateTimeOffset.UtcNow.AddDays(-2));
        await File.WriteAllTextAsync(_own.PathOf("signer.pem"), authority.Certificate);
        await File.WriteAllTextAsync(_own.PathOf("signer-key.pem"), authority.Key);
        await using OurAgent agent = await ReloadedKeys.StartAsync(Listening, ports: _ports);
        Assert.StartsWith(Accepted, await ConnectAsync(_https), StringComparison.Ordinal);

        await agent.ReloadKeyAsync(key, $"'{_own.PathOf("signer-key.pem")}'", $"ca_file = '{_own.PathOf("signer.pem")}'");

        Assert.StartsWith("CN=server.dc1.consul", await ConnectAsync(_https), StringComparison.Ordinal);
    }

    /// <summary>The server's certificate is not from the other CA, and does not have the name of a server.</summary>
    [Theory]
    [InlineData("verify_outgoing tls.defaults.verify_outgoing tls.internal_rpc.verify_outgoing", "ca_file = OTHER")]
    [InlineData("*verify_server_hostname", "ca_file = OWN")]
    public async Task A_reload_makes_a_client_agent_verify_its_server(string keys, string beside)
    {
        await using OurAgent server = await ReloadedKeys.StartAsync(Patient + Certificate, ports: _ports);
        await using OurAgent client = await ReloadedKeys.StartAsync(Client + "performance { rpc_hold_timeout = '10ms' }");
        foreach (string key in ReloadedKeys.Matching(keys))
        {
            await client.ReloadKeyAsync(key, "true", WithAuthorities(beside));
            Assert.Equal((key, 500), (key, await client.StatusAsync(token: string.Empty, "GET catalog/nodes")));

            await client.ReloadKeyAsync(key, "false", WithAuthorities(beside));
            await client.UntilAsync(key, async () => await client.StatusAsync(token: string.Empty, "GET catalog/nodes") == 200);
        }
    }

    [Theory]
    [InlineData("*enable_agent_tls_for_checks", "server_name = 'first'", "true", "false")]
    [InlineData("*server_name", "enable_agent_tls_for_checks = true", "'first'", "'wrong'")]
    public async Task A_reload_changes_the_TLS_of_checks(string keys, string beside, string passing, string critical)
    {
        await using OurAgent agent = await ReloadedKeys.StartAsync(Listening);
        await agent.JsonAsync("PUT agent/check/register", new { Name = "own", HTTP = $"https://127.0.0.1:{_https}/", Interval = "1s" });
        foreach (string key in ReloadedKeys.Matching(keys))
        {
            foreach ((string value, string status) in new[] { (passing, "passing"), (critical, "critical") })
            {
                await agent.ReloadKeyAsync(key, value, Listening + WithAuthorities("ca_file = OWN ") + beside);
                await agent.UntilAsync(
                    $"{key} makes the check {status}",
                    async () => (await agent.JsonAsync("GET agent/checks"))["own"].Text("Status") == status);
            }
        }
    }

    [Theory]
    [InlineData("tls.grpc.use_auto_cert")]
    public async Task A_reload_gives_the_gRPC_port_the_certificate_of_auto_encrypt(string key)
    {
        string trusting = WithAuthorities("ca_file = OWN ");
        await using OurAgent server = await ReloadedKeys.StartAsync(
            Patient + Certificate + trusting + "auto_encrypt { allow_tls = true }", ports: _ports);
        await using OurAgent client = await ReloadedKeys.StartAsync(
            $"{Client} {trusting} auto_encrypt {{ tls = true }} ports {{ grpc_tls = {_grpc} }} tls {{ grpc {{ {Certificate} }} }}");
        Assert.StartsWith(Accepted, await ConnectAsync(_grpc), StringComparison.Ordinal);

        await client.ReloadKeyAsync(key, "true", trusting);

        await client.UntilAsync(
            "the port shows another certificate",
            async () => await ConnectAsync(_grpc) is not Refused and var seen && !seen.StartsWith(Accepted, StringComparison.Ordinal));
    }

    private string WithAuthorities(string settings) => settings
        .Replace("OTHER", $"'{_other.PathOf("ca.pem")}'", StringComparison.Ordinal)
        .Replace("OWN", $"'{_own.PathOf("ca.pem")}'", StringComparison.Ordinal);

    /// <summary>A key for all ports is tested at the HTTPS port.</summary>
    private (string Section, int Port) PortOf(string key)
    {
        if (key.Contains("grpc", StringComparison.Ordinal))
        {
            return ("grpc", _grpc);
        }

        return key.Contains("rpc", StringComparison.Ordinal) ? ("internal_rpc", _ports[2]) : ("https", _https);
    }

    /// <summary>Connects with TLS 1.2, and waits for a response, because a server may refuse a client after the handshake.</summary>
    /// <returns>The subject of the server's certificate and the cipher suite, or <see cref="Refused"/>.</returns>
    private async Task<string> ConnectAsync(int port)
    {
        bool isRpc = port == _ports[2];
        using var certificate = X509Certificate2.CreateFromPemFile(_other.PathOf("client.pem"), _other.PathOf("client-key.pem"));
        var options = new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = SslProtocols.Tls12,
            ApplicationProtocols = [isRpc ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11],
            AllowTlsResume = false,
            ClientCertificateContext = SslStreamCertificateContext.Create(certificate, additionalCertificates: null, offline: true),
            RemoteCertificateValidationCallback = static (_, shown, _, _) => shown is not null,
        };
        byte[] request = isRpc ? [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8] : [.. "GET / HTTP/1.1\r\nHost: a\r\n\r\n"u8];
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(IPAddress.Loopback, port);
        await using var tls = new SslStream(tcp.GetStream());
        try
        {
            await tls.AuthenticateAsClientAsync(options).InTimeAsync();
            await tls.WriteAsync(request);
            await tls.ReadExactlyAsync(new byte[1]).InTimeAsync();
            return $"{tls.RemoteCertificate!.Subject} {tls.NegotiatedCipherSuite}";
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException)
        {
            return Refused;
        }
    }
}
