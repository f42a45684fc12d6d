using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

/// <summary>What the clients of an ingress gateway can hold, and what they learn.</summary>
[CiTier]
public sealed class OutsiderTests : MeshTest, IDisposable
{
    private const int Bound = 2;

    private static readonly byte[] _getWithoutRoute = [0x82, 0x86, 0x84, 1, 2, .. "no"u8];

    private readonly TcpListener _application = RawPeer.Listen();
    private readonly int _port = Ports.Take();

    public OutsiderTests()
        : base(Bound)
    {
        AddSidecar("db", ((IPEndPoint)_application.LocalEndpoint).Port);
        Web.Kind = "ingress-gateway";
        Apply(Http, Ingress);
    }

    private string Ingress => $$"""
        {'Kind':'ingress-gateway','Name':'web',
        'Listeners':[{'Port':{{_port}},'Protocol':'http','Services':[{'Name':'db','Hosts':['db']}]}]}
        """;

    public void Dispose() => _application.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("\r\n")]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0")]
    public async Task A_connection_without_a_first_request_is_closed_long_before_a_used_one(string start)
    {
        await using NetworkStream used = await ConnectAsync(_port);
        Assert.Equal("404 no route", await SendRawAsync(used, host: "no"));
        using RawPeer silent = await RawPeer.ConnectAsync(_port);
        await silent.SendAsync(start);

        await Time.AdvanceThroughTimersAsync(ServerTimeouts.FirstRequest, silent.ReadThroughAsync(end: null));

        Assert.Equal("404 no route", await SendRawAsync(used, host: "no"));
    }

    [Fact]
    public async Task Above_the_bound_the_oldest_connection_without_a_request_is_closed()
    {
        await using NetworkStream used = await ConnectAsync(_port);
        Assert.Equal("404 no route", await SendRawAsync(used, host: "no"));
        using RawPeer oldest = await RawPeer.ConnectAsync(_port);
        await using NetworkStream second = await ConnectAsync(_port);
        await using NetworkStream newest = await ConnectAsync(_port);

        await Assert.ThrowsAnyAsync<IOException>(oldest.ReadHeadAsync);

        Assert.Equal("404 no route", await SendRawAsync(used, host: "no"));
        Assert.Equal("404 no route", await SendRawAsync(second, host: "no"));
        Assert.Equal("404 no route", await SendRawAsync(newest, host: "no"));
    }

    [Fact]
    public async Task Local_replies_that_are_not_read_are_bounded_in_number_and_time()
    {
        using Http2Peer client = await ConnectWithoutWindowAsync();
        for (int i = 0; i <= Bound; i++)
        {
            await client.SendAsync(Http2Type.Headers, Http2Peer.EndOfStreamAndHeaders, (2 * i) + 1, _getWithoutRoute);
        }

        Assert.Equal(5, (await client.ReceiveAsync(Http2Type.ResetStream)).StreamId);
        await client.SendAsync(Http2Type.WindowUpdate, 0, 1, [0, 0, 1, 0]);
        Assert.Equal("no route"u8.ToArray(), (await client.ReceiveAsync(Http2Type.Data)).Payload);
        Time.Advance(ServerTimeouts.Reply);
        Assert.Equal(3, (await client.ReceiveAsync(Http2Type.ResetStream)).StreamId);
    }

    [Fact]
    public async Task A_response_that_is_never_read_is_broken_off_but_a_paused_download_is_not()
    {
        const string Response = "HTTP/1.1 201 Created\r\nContent-Length: 2\r\n\r\nab";
        using Http2Peer client = await ConnectWithoutWindowAsync();
        await client.GetAsync(1);
        using RawPeer first = await RawPeer.AcceptAsync(_application);
        await client.GetAsync(3);
        using RawPeer second = await RawPeer.AcceptAsync(_application);
        await first.SendAsync(Response);
        await client.SendAsync(Http2Type.WindowUpdate, 0, 1, [0, 0, 0, 1]);
        Assert.Equal("a"u8.ToArray(), (await client.ReceiveAsync(Http2Type.Data)).Payload);

        // This tells the timer of the second response from that of the first.
        Time.Advance(TimeSpan.FromSeconds(1));
        await second.SendAsync(Response);
        await Eventually.TrueAsync("both responses have left the called proxy", async () =>
            (await MetricsAsync()).Split('\n').Any(line => line.Contains("code='201'") && line.EndsWith(" 2", StringComparison.Ordinal)));
        await client.ReceiveAsync(Http2Type.Headers);

        // The gateway's pings would time out on a clock that jumps, but a response that it has received whole stays valid.
        Task<Support.Http2Frame> reset = client.ReceiveAsync(Http2Type.ResetStream);
        await Time.AdvanceWhenArmedAsync(ServerTimeouts.Unread);

        Assert.Equal(3, (await reset).StreamId);
        await client.SendAsync(Http2Type.WindowUpdate, 0, 1, [0, 0, 0, 1]);
        Assert.Equal("b"u8.ToArray(), (await client.ReceiveAsync(Http2Type.Data)).Payload);
    }

    [Fact]
    public async Task Each_byte_of_an_upload_restarts_the_idle_timeout()
    {
        Apply(Http, Ingress, RouteAll("'IdleTimeout':'1s'"));
        using RawPeer client = await RawPeer.ConnectAsync(_port);
        await client.SendAsync("POST / HTTP/1.1\r\nHost: db\r\nContent-Length: 8\r\n\r\n");
        using RawPeer server = await RawPeer.AcceptAsync(_application);
        await server.ReadHeadAsync();

        // The gateway notes progress after it has sent a byte, so only a second byte shows that it has noted the first.
        for (int sent = 1; sent <= 8; sent++)
        {
            await client.SendAsync("!");
            await server.ReadThroughAsync("!");
            Time.Advance(TimeSpan.FromMilliseconds(sent is 2 or 4 or 6 ? 400 : 0));
        }

        await server.SendAsync("HTTP/1.1 204 No Content\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 204", await client.ReadHeadAsync());
    }

    [Fact]
    public async Task No_part_of_a_response_has_Proxy_Status()
    {
        const string Response = "HTTP/1.1 103 Hints\r\n@\r\nHTTP/1.1 200 OK\r\n@Transfer-Encoding: chunked\r\n\r\n0\r\n@Sum: 1\r\n\r\n";
        using RawPeer client = await RawPeer.ConnectAsync(_port);
        await client.SendAsync("GET / HTTP/1.1\r\nHost: db\r\n\r\n");
        using RawPeer server = await RawPeer.AcceptAsync(_application);

        await server.SendAsync(Response.Replace("@", "Proxy-Status: inner\r\n", StringComparison.Ordinal));

        Assert.Equal(Response.Replace("@", "", StringComparison.Ordinal), await client.ReadThroughAsync("Sum: 1\r\n\r\n"));
    }

    [Fact]
    public async Task Only_the_log_names_a_host_that_has_no_service()
    {
        Assert.Equal("404 no route", await CallAsync(_port, host: "shop.example"));

        Assert.Single(Log.Lines, line => line.Contains("no service has the host shop.example"));
    }

    private async Task<Http2Peer> ConnectWithoutWindowAsync()
    {
        Http2Peer client = await Http2Peer.ClientAsync(await ConnectAsync(_port));
        await client.SendAsync(Http2Type.Settings, 0, 0, [0, 4, 0, 0, 0, 0]);
        return client;
    }
}
