using System.Net;
using System.Net.Security;
using K8sConsul.Contracts.Client;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Gateways;
using K8sConsul.Proxy.Gateways.Terminating;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests.Terminating;

public sealed class TlsOriginationTests : GatewayTest
{
    [Theory]
    [InlineData("db.example", "127.0.0.1", "db.example", "200 sni=db.example client=")]
    [InlineData("db.example", "db.example", "", "200 sni=db.example client=")]
    [InlineData("*.db.example", "a.db.example", "", "200 sni=a.db.example client=")]
    [InlineData("127.0.0.1", "127.0.0.1", "", "200 sni= client=")]
    [InlineData("db.example", "127.0.0.1", "", "not valid for 127.0.0.1")]
    [InlineData("127.0.0.1", "db.example", "", "not valid for db.example")]
    [InlineData("db.example", "db.example", "other.example", "not valid for other.example")]
    public async Task An_instance_proves_the_SNI_or_else_its_own_address(string certified, string address, string sni, string expected)
    {
        using TlsSite site = Link(address, sni);
        site.Serve(certified);
        Configure(Http);
        await AssertCallAsync(expected);
    }

    [Fact]
    public async Task An_HTTP2_request_over_TLS_has_the_scheme_https()
    {
        using TlsSite site = Link("db.example", sni: "");
        Task<SslStream> accepting = site.AcceptHttp2Async("db.example");
        Configure(Grpc);
        Task<string> call = CallAsync();
        using Http2Peer server = await Http2Peer.ServerAsync(await accepting.InTimeAsync());

        byte[] block = (await server.ReceiveAsync(Http2Type.Headers)).Payload;
        await server.SendAsync(Http2Type.Headers, Http2Peer.EndOfStreamAndHeaders, 1, [0x88]);

        Assert.Equal("https", new Http2.HpackDecoder().Decode(block, HeadLimits.Request)!.Text(":scheme"));
        Assert.Equal("200 ", await call);
    }

    [Fact]
    public async Task Each_new_connection_uses_the_latest_files()
    {
        using TlsSite site = Link("db.example", sni: "");
        Links[0] = Links[0] with { CertFile = site.PathOf("client.pem"), KeyFile = site.PathOf("client.key") };
        site.Serve("db.example", demandsCertificate: true);
        Configure();
        await AssertCallAsync("client.pem: no such file or directory");

        foreach (string name in new[] { "first", "second" })
        {
            site.WriteClient(name);
            Configure();
            await AssertCallAsync($"200 sni=db.example client=CN={name}");
        }

        await File.WriteAllTextAsync(site.PathOf("ca.pem"), TlsSite.NewRoot().ExportCertificatePem());
        Configure();
        await AssertCallAsync("is not trusted by");
    }

    [Theory]
    [InlineData("Keep-Alive: timeout=75\r\n", 1.1, 1)]
    [InlineData("Keep-Alive: timeout=5, max=100\r\n", 3.5, 1)]
    [InlineData("Keep-Alive: timeout=5, max=100\r\n", 4, 5)]
    [InlineData("Proxy-Connection: timeout=75\r\n", 1.1, 5)]
    [InlineData("", 1.1, 5)]
    [InlineData("Keep-Alive: timeout=1\r\n", 0.5, 1)]
    public async Task A_quiet_caller_keeps_its_connection_for_as_long_as_the_server_says(string headers, double pause, int handshakes)
    {
        using TlsSite site = Link("db.example", sni: "");
        site.Serve("db.example", keepAlive: headers);
        Configure(Http);

        for (int i = 0; i < 5; i++)
        {
            await AssertCallAsync("200 sni=db.example client=");
            await WaitUntilPooledAsync(requests: i + 1);
            Time.Advance(TimeSpan.FromSeconds(pause));
        }

        Assert.Equal(handshakes, site.Connections);
    }

    [Fact]
    public async Task Neither_a_kept_connection_nor_its_session_outlasts_a_change_of_the_files()
    {
        using TlsSite site = Link("db.example", sni: "");
        Links[0] = Links[0] with { CertFile = site.PathOf("client.pem"), KeyFile = site.PathOf("client.key") };
        site.Serve("db.example", demandsCertificate: true, keepAlive: "Keep-Alive: timeout=75\r\n");
        foreach (string name in new[] { "first", "second" })
        {
            site.WriteClient(name);
            for (int reads = 0; reads < 2; reads++)
            {
                Configure(Http);
                await AssertCallAsync($"200 sni=db.example client=CN={name}");
            }
        }

        Assert.Equal(2, site.Connections);
        await File.WriteAllTextAsync(site.PathOf("ca.pem"), TlsSite.NewRoot().ExportCertificatePem());
        Configure(Http);
        await AssertCallAsync("is not trusted by");
    }

    [Theory]
    [InlineData("DIR/ca.pem", "DIR/client.pem", "DIR/client.key", null)]
    [InlineData("DIR/sub/../ca.pem", "", "", null)]
    [InlineData("DIR/../ca.pem", "", "", "is not in a directory")]
    [InlineData("DIR-other/ca.pem", "", "", "is not in a directory")]
    [InlineData("ca.pem", "", "", "is not in a directory")]
    [InlineData("DIR/ca.pem\0", "", "", "is not in a directory")]
    [InlineData("DIR/ca.pem", "DIR/client.pem", "/etc/ssl/certs/absent.key", "KeyFile /etc/ssl/certs/absent.key is not in a directory")]
    [InlineData("/etc/ssl/certs/absent.pem", "", "", "no such file")]
    [InlineData("DIR/client.key", "", "", "has no certificate")]
    [InlineData("DIR/large.pem", "", "", "longer than")]
    [InlineData("DIR/ca.pem", "DIR/ca.pem", "DIR/client.key", "are not a certificate and its key")]
    [InlineData("DIR/ca.pem", "DIR/client.pem", "DIR/client.pem", "are not a certificate and its key")]
    public void Only_valid_files_in_the_named_directories_replace_the_last_ones(string ca, string certificate, string key, string? problem)
    {
        using var site = new TlsSite();
        site.WriteClient("client");
        File.WriteAllBytes(site.PathOf("large.pem"), new byte[PemFiles.FileBytesMax + 1]);
        string Expand(string path) => path.Replace("DIR", site.Folder);
        var last = new TlsMaterial(TrustedAuthorities.None, null, "last");

        Loaded<TlsMaterial> read = new TlsFileReader([site.Folder], Time).Read(new(Expand(ca), Expand(certificate), Expand(key)), last);
        Assert.Equal(problem is not null, ReferenceEquals(last, read.Value));
        Assert.Equal(problem is null, read.Problem is null);
        Assert.Contains(problem ?? "", read.Problem ?? "");
    }

    [Theory]
    [InlineData(-2, "expired at")]
    [InlineData(2, "is not valid before")]
    public void A_client_certificate_outside_of_its_validity_replaces_no_valid_one(int daysFromNow, string problem)
    {
        using var site = new TlsSite();
        var files = new TlsFiles(site.PathOf("ca.pem"), site.PathOf("client.pem"), site.PathOf("client.key"));
        TlsMaterial? valid = Read(0, previous: null).Value;

        Loaded<TlsMaterial> read = Read(daysFromNow, valid);

        Assert.Same(valid, read.Value);
        Assert.Contains(problem, read.Problem, StringComparison.Ordinal);

        Loaded<TlsMaterial> Read(int days, TlsMaterial? previous)
        {
            (byte[] chain, byte[] key) = ApiGateway.Models.Pem("client", "client.test", days);
            File.WriteAllBytes(files.CertFile, chain);
            File.WriteAllBytes(files.KeyFile, key);
            return new TlsFileReader([site.Folder], Time).Read(files, previous);
        }
    }

    private TlsSite Link(string address, string sni)
    {
        var site = new TlsSite();
        TlsDirectories.Add(site.Folder);
        Links[0] = Links[0] with { CaFile = site.PathOf("ca.pem"), Sni = sni };
        Hosts[address] = new([IPAddress.Loopback]);
        Instances.Add(("db", EndPoints.Dial(address, site.Port), ""));
        return site;
    }

    /// <param name="expected">The response, or else what the gateway must log.</param>
    private async Task AssertCallAsync(string expected)
    {
        string response = await CallAsync();
        if (expected.StartsWith("200"))
        {
            Assert.Equal(expected, response);
            return;
        }

        Assert.DoesNotContain("200", response);
        await Eventually.TrueAsync(() => Log.Lines.Any(line => line.Contains(expected)), $"the log has \"{expected}\"");
    }
}
