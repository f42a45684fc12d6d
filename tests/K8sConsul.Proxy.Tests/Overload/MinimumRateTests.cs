using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Tests.ApiGateway;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests.Overload;

/// <summary>Each client moves some bytes in three rounds. No pause reaches the idle timeout, but the three together exceed it.</summary>
public sealed class MinimumRateTests : GatewayTest, IDisposable
{
    private const string Upload = "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000\r\n";
    private const string Chunked = "POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n";
    private const string WebSocket = "Connection: Upgrade\r\nUpgrade: websocket\r\n";
    private const string Ok = "HTTP/1.1 200 OK\r\n";

    private static readonly TimeSpan _pause = RouteOverrides.DefaultIdleTimeout * 0.4;

    private readonly TcpListener _application = RawPeer.Listen();

    public MinimumRateTests()
    {
        Backends.Add(Models.Fixed("a", ((IPEndPoint)_application.LocalEndpoint).Port));
        Serve(Models.Rule("a"));
    }

    public void Dispose() => _application.Dispose();

    [Theory]
    [InlineData(Upload, "!")]
    [InlineData(Chunked, "1\r\n!\r\n")]
    public async Task An_upload_that_trickles_times_out(string head, string part)
    {
        using RawPeer client = await RawPeer.ConnectAsync(Port);
        using RawPeer server = await BeginAsync(client, head);

        await SendInRoundsAsync(client, server, part);

        Assert.StartsWith("HTTP/1.1 408", await client.ReadHeadAsync());
    }

    [Theory]
    [InlineData(Upload, MinimumDataRate.BytesPerSecond * 300)]
    [InlineData(Upload + "Content-Type: application/grpc\r\n", 0)]
    public async Task An_upload_at_the_minimum_rate_and_a_slow_gRPC_stream_go_on(string head, int padding)
    {
        using RawPeer client = await RawPeer.ConnectAsync(Port);
        using RawPeer server = await BeginAsync(client, head);

        await SendInRoundsAsync(client, server, new string('.', padding) + "!");
        await server.SendAsync(Ok + "Content-Length: 0\r\n\r\n");

        Assert.DoesNotContain("grpc-status", await client.ReadThroughAsync(Ok) + await client.ReadHeadAsync());
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: h\r\n" + WebSocket, "HTTP/1.1 101 Switching Protocols\r\n" + WebSocket, true)]
    [InlineData(Upload, Ok + "Content-Length: 1000\r\n", true)]
    [InlineData("GET / HTTP/1.1\r\nHost: h\r\n", Ok + "Content-Type: text/event-stream\r\n", false)]
    public async Task A_WebSocket_a_duplex_request_and_an_event_stream_may_be_slow(string request, string response, bool clientSends)
    {
        using RawPeer client = await RawPeer.ConnectAsync(Port);
        using RawPeer server = await BeginAsync(client, request);
        await server.SendAsync(response + "\r\n");
        await client.ReadHeadAsync();

        await (clientSends ? SendInRoundsAsync(client, server, "!") : SendInRoundsAsync(server, client, "!"));
        await server.SendAsync("still open");

        Assert.EndsWith("still open", await client.ReadThroughAsync("still open"));
    }

    [Fact]
    public async Task A_download_that_is_read_byte_by_byte_times_out_in_spite_of_pings()
    {
        using Http2Peer client = await Http2Peer.ClientAsync(await ConnectAsync(Port));
        await client.SendAsync(Http2Type.Settings, 0, 0, [0, 4, 0, 0, 0, 0]);
        await client.GetAsync(1);
        using RawPeer server = await RawPeer.AcceptAsync(_application);
        await server.SendAsync("HTTP/1.1 201 Created\r\nContent-Length: 10\r\n\r\n0123456789");

        await InRoundsAsync(async () =>
        {
            await client.SendAsync(Http2Type.Ping, 0, 0, new byte[8]);
            await client.SendAsync(Http2Type.WindowUpdate, 0, 1, [0, 0, 0, 1]);
            await client.ReceiveAsync(Http2Type.Data);
        });

        Assert.Equal(1, (await client.ReceiveAsync(Http2Type.ResetStream)).StreamId);
    }

    private async Task<RawPeer> BeginAsync(RawPeer client, string head)
    {
        await client.SendAsync(head + "\r\n");
        RawPeer server = await RawPeer.AcceptAsync(_application);
        await server.ReadHeadAsync();
        return server;
    }

    private Task SendInRoundsAsync(RawPeer from, RawPeer to, string part) =>
        InRoundsAsync(() => Task.WhenAll(from.SendAsync(part), to.ReadThroughAsync("!")));

    /// <summary>The gateway notes progress after it has sent the bytes, so only a second move shows that it has noted the first.</summary>
    private async Task InRoundsAsync(Func<Task> move)
    {
        for (int round = 0; round < 3; round++)
        {
            await move();
            await move();
            Time.Advance(_pause);
        }
    }
}
