using System.Net.Security;
using System.Security.Authentication;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

public sealed class IdentityTests : MeshTest
{
    [Theory]
    [InlineData("foreign CA")]
    [InlineData("expired")]
    [InlineData("agent")]
    [InlineData("two URIs")]
    [InlineData("foreign trust domain")]
    public async Task A_bad_certificate_is_refused_in_both_directions(string fault)
    {
        string uri = TestCa.UriOf("db");
        ConnectLeaf leaf = fault switch
        {
            "foreign CA" => new TestCa().Leaf([uri]),
            "expired" => TestCa.Shared.Leaf([uri], days: -1),
            "agent" => TestCa.Shared.Leaf([$"spiffe://{TestCa.TrustDomain}/agent/client/dc/dc1/id/db"]),
            "two URIs" => TestCa.Shared.Leaf([uri, TestCa.UriOf("web")]),
            _ => TestCa.Shared.Leaf([uri.Replace("1111", "9999")]),
        };
        foreach (Sidecar holder in new[] { Web, await AddServiceAsync() })
        {
            Credentials good = holder.Credentials;
            holder.Credentials = new Credentials(TestCa.Roots(TestCa.Shared), leaf);
            Apply();
            Assert.Equal("closed", await CallAsync());
            holder.Credentials = good;
        }

        Assert.Contains(Log.Lines, line => line.Contains("TLS handshake failed: the peer's certificate"));
    }

    [Fact]
    public async Task A_root_below_a_company_root_vouches_for_its_own_leaves_and_not_for_a_siblings()
    {
        var company = new TestCa();
        TestCa mesh = company.Subordinate();
        Sidecar db = await AddServiceAsync();
        Web.Credentials = mesh.Credentials("web");
        db.Credentials = mesh.Credentials("db");
        Apply();
        Assert.StartsWith("200", await CallAsync());

        foreach ((Sidecar holder, string name) in new[] { (Web, "web"), (db, "db") })
        {
            Credentials good = holder.Credentials;
            holder.Credentials = company.Subordinate().Credentials(name, trusted: mesh);
            Apply();
            Assert.Equal("closed", await CallAsync());
            holder.Credentials = good;
        }

        Assert.Contains(Log.Lines, line => line.Contains("signed by unknown authority"));
    }

    [Theory]
    [InlineData("cache", "dc1")]
    [InlineData("db", "dc2")]
    public async Task The_callee_must_be_the_service_and_datacenter_that_was_wanted(string service, string datacenter)
    {
        Sidecar db = await AddServiceAsync();
        db.Credentials = new Credentials(TestCa.Roots(TestCa.Shared), TestCa.Shared.Leaf([TestCa.UriOf(service, datacenter)]));
        Apply(Http);

        Assert.Equal("503 upstream connect error", await CallAsync());
        Assert.Contains(Log.Lines, line => line.Contains("expected db in dc1"));
    }

    [Fact]
    public async Task A_caller_without_a_certificate_or_without_TLS_gets_nothing()
    {
        Sidecar db = await AddServiceAsync();
        Apply();
        await using SslStream anonymous = await ConnectTlsAsync(db.Port, credentials: null);

        Assert.Equal("closed", await SendRawAsync(anonymous));
        Assert.Equal("closed", await CallAsync(db.Port));
    }

    [Theory]
    [InlineData("tcp", "h2", "")]
    [InlineData("http", "h2", "")]
    [InlineData("http", "h2,http/1.1", "http/1.1")]
    [InlineData("grpc", "http/1.1,h2", "h2")]
    public async Task Other_clients_get_the_ALPN_of_the_protocol_and_may_send_HTTP1(string protocol, string offers, string agreed)
    {
        Sidecar db = await AddServiceAsync(http2: protocol == "grpc");
        db.Config["protocol"] = protocol;
        Apply();
        await using SslStream tls =
            await ConnectTlsAsync(db.Port, Web.Credentials, [.. offers.Split(',').Select(n => new SslApplicationProtocol(n))]);

        Assert.Equal(agreed, tls.NegotiatedApplicationProtocol.ToString());
        Assert.Equal("200 db GET /", await SendRawAsync(tls));
    }

    [Fact]
    public async Task The_mesh_entry_restricts_versions_and_cipher_suites()
    {
        const TlsCipherSuite Suite = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256;
        Sidecar db = await AddServiceAsync();
        Apply("{'Kind':'mesh','TLS':{'Outgoing':{'TLSMinVersion':'TLSv1_3'},"
            + "'Incoming':{'TLSMaxVersion':'TLSv1_2','CipherSuites':['" + Suite + "']}}}");
        await using SslStream tls = await ConnectTlsAsync(db.Port, Web.Credentials);

        Assert.Equal(Suite, tls.NegotiatedCipherSuite);
        Assert.Equal("closed", await CallAsync());
    }

    [Fact]
    public void Cipher_suites_that_the_system_cannot_enforce_leave_only_TLS_1_3()
    {
        List<string> warnings = [];
        var restricted = new DirectionalTlsConfig { CipherSuites = ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"] };

        Assert.Equal(SslProtocols.Tls12 | SslProtocols.Tls13, TlsPolicy.Of(config: null, warnings, canChooseSuites: false).Versions);
        Assert.Equal(new TlsPolicy(SslProtocols.Tls13, string.Empty), TlsPolicy.Of(restricted, warnings, canChooseSuites: false));
        Assert.StartsWith("CipherSuites cannot be chosen on Windows", Assert.Single(warnings));
    }

    [Fact]
    public async Task Any_two_stages_of_a_CA_rotation_connect_and_open_connections_stay()
    {
        (TestCa old, TestCa next) = (TestCa.Shared, new TestCa(TestCa.Shared));
        Credentials[] Stages(string name) => [old.Credentials(name), next.Credentials(name, old), next.Credentials(name, old, next)];
        Sidecar db = await AddServiceAsync();
        Apply();
        await using Stream open = await ConnectAsync(Web.UpstreamPort);

        var last = (next.Credentials("web"), next.Credentials("db"));
        foreach (var pair in Stages("web").SelectMany(_ => Stages("db"), (caller, callee) => (caller, callee)).Append(last))
        {
            (Web.Credentials, db.Credentials) = pair;
            Apply();
            Assert.Equal("200 db GET /", await CallAsync());
            Assert.Equal("200 db GET /", await SendRawAsync(open));
        }

        Web.Credentials = old.Credentials("web", old, next);
        Apply();
        Assert.Equal("closed", await CallAsync());
    }

    [Fact]
    [Searched]
    public void A_damaged_ClientHello_never_offers_a_name_that_it_lacks()
    {
        byte[] hello = [22, .. new byte[42], 0, 0, 2, 19, 1, 1, 0, 0, 9, 0, 16, 0, 5, 0, 3, 2, .. "h2"u8];
        Assert.True(ClientHello.Offers(hello, "h2"u8));
        var random = new Random(FreshSeed.Or(1));
        for (int i = 0; i < 20_000; i++)
        {
            byte[] damaged = hello[..random.Next(1, hello.Length + 1)];
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            Assert.True(!ClientHello.Offers(damaged, "h2"u8) || damaged.AsSpan().IndexOf("h2"u8) >= 0);
        }
    }
}
