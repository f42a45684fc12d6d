using System.Net.Security;
using System.Net.Sockets;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Tests.Terminating;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.Edge;

/// <summary>How the server name in a ClientHello routes a connection to an API gateway.</summary>
[CiTier]
public sealed class ServerNameTests : EdgeTest
{
    private const string International = "xn--bcher-kva.test";

    public ServerNameTests() => Certificates = Certificates.Add("own", Certificate("own", International));

    [Fact]
    public async Task An_international_name_is_compared_as_it_was_sent()
    {
        await AddBackendAsync("a");
        Serve(Terminating(Listener(International, Host("", Rule("a")))));
        await using SslStream tls = await HandshakeAsync(International);

        Assert.Equal("200 a GET /", await SendRawAsync(tls, host: International));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(60)]
    public async Task A_hello_in_several_records_gets_a_ServerHello(int recordBytes)
    {
        Serve(Terminating(Listener("shop.test")));
        await using NetworkStream client = await ConnectAsync(Port);

        await client.WriteAsync(Hellos.InRecordsOf(recordBytes, await Hellos.ForAsync("shop.test")));

        byte[] start = new byte[6];
        await client.ReadExactlyAsync(start).AsTask().InTimeAsync();
        Assert.Equal((22, 2), ((int)start[0], (int)start[5]));
    }

    [Fact]
    public async Task One_port_passes_TLS_through_or_ends_it_or_serves_HTTPS()
    {
        using var site = new TlsSite();
        site.Serve("a.b.pass.test");
        Backends.Add(Fixed("site", site.Port));
        await AddBackendAsync("tcp");
        await AddBackendAsync("http");
        Serve(
            BySni("*.pass.test", Host("*.b.pass.test", Rule("site")), Host("broken.b.pass.test", Rule("missing"))),
            Terminating(BySni("end.test", Host("end.test", Rule("tcp")))),
            Terminating(Listener("", Host("", Rule("http")))));

        await using var passed = new SslStream(await ConnectAsync(Port));
        await passed.AuthenticateAsClientAsync(site.ClientOptions("a.b.pass.test")).InTimeAsync();
        await using SslStream ended = await HandshakeAsync("end.test", SslApplicationProtocol.Http2);
        await using SslStream https = await HandshakeAsync("shop.test");

        Assert.Equal("200 sni=a.b.pass.test client=", await SendRawAsync(passed));
        Assert.Equal("200 tcp GET /", await SendRawAsync(ended));
        Assert.Equal(default, ended.NegotiatedApplicationProtocol);
        Assert.Equal("200 http GET /", await SendRawAsync(https, host: "shop.test"));
        Assert.StartsWith("421", await SendRawAsync(https, host: "a.b.pass.test"));
        await Assert.ThrowsAnyAsync<IOException>(() => HandshakeAsync("no-route.pass.test"));
        await Assert.ThrowsAnyAsync<IOException>(() => HandshakeAsync("broken.b.pass.test"));
    }

    [Fact]
    public async Task Plain_text_does_not_pass_through()
    {
        await AddBackendAsync("a");
        Serve(BySni("", Host("", Rule("a"))));

        Assert.Equal("closed", await GetAsync());
        Assert.Contains(Log.Lines, line => line.Contains("has sent plain text", StringComparison.Ordinal));
    }

    [Fact]
    public void A_plain_listener_cannot_share_the_port()
    {
        Serve(BySni("a.test"), Listener("b.test"));

        Assert.Empty(Web.Plane.Config!.Listeners);
    }

    private static GatewayListener Terminating(GatewayListener listener) => listener with { Tls = new() { Certificates = ["own"] } };

    private GatewayListener BySni(string hostname, params GatewayHost[] hosts) =>
        Listener(hostname, hosts) with { Protocol = GatewayListener.Sni };
}
