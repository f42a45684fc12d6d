using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests;

/// <summary>WebSockets through two proxies to a service whose protocol is HTTP/2.</summary>
[CiTier]
public sealed class Http2WebSocketTests : MeshTest
{
    private const string Upgrade =
        "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public async Task A_client_of_either_version_reaches_an_application_that_takes_only_HTTP2(int major, int minor)
    {
        await AddServiceAsync(EchoAsync, http2: true);
        Apply(Grpc);
        using var client = new ClientWebSocket();
        client.Options.HttpVersion = new Version(major, minor);
        client.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        client.Options.AddSubProtocol("chat");
        byte[] buffer = new byte[64];

        await client.ConnectAsync(new Uri($"ws://127.0.0.1:{Web.UpstreamPort}/room"), Client, CancellationToken.None).InTimeAsync();
        await client.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        WebSocketReceiveResult echo = await client.ReceiveAsync(buffer, CancellationToken.None).InTimeAsync();
        await client.CloseAsync(WebSocketCloseStatus.NormalClosure, statusDescription: null, CancellationToken.None).InTimeAsync();

        Assert.Equal("HTTP/2 /room hello", Encoding.UTF8.GetString(buffer, 0, echo.Count));
        Assert.Equal(("chat", WebSocketState.Closed), (client.SubProtocol, client.State));
    }

    [Fact]
    public async Task The_refusal_of_the_application_reaches_the_client()
    {
        await AddServiceAsync(
            context =>
            {
                context.Response.StatusCode = StatusCodes.Status401Unauthorized;
                context.Response.ContentLength = 2;
                return context.Response.WriteAsync("no", context.RequestAborted);
            },
            http2: true);
        Apply(Grpc);

        Assert.Equal("401 no", await CallAsync("GET /", Upgrade));
    }

    [Fact]
    public async Task An_application_that_does_not_announce_WebSockets_is_asked_over_HTTP1()
    {
        using TcpListener application = RawPeer.Listen();
        AddSidecar("db", ((IPEndPoint)application.LocalEndpoint).Port);
        Apply(Grpc);
        using RawPeer client = await RawPeer.ConnectAsync(Web.UpstreamPort);
        await client.SendAsync($"GET / HTTP/1.1\r\nHost: db\r\n{Upgrade}\r\n");

        using RawPeer http2 = await RawPeer.AcceptAsync(application);
        Assert.StartsWith("PRI * HTTP/2.0", await http2.ReadHeadAsync());
        await http2.SendAsync(Encoding.Latin1.GetString(Http2Peer.Encode(Http2Type.Settings, 0, 0, [])));
        using RawPeer http1 = await RawPeer.AcceptAsync(application);
        Assert.Contains("Upgrade: websocket", await http1.ReadHeadAsync());
        await http1.SendAsync("HTTP/1.1 101 Go\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nhello");

        Assert.StartsWith("HTTP/1.1 101", await client.ReadThroughAsync("hello"));
    }

    private static async Task EchoAsync(HttpContext context)
    {
        using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync("chat");
        byte[] buffer = new byte[64];
        WebSocketReceiveResult message = await socket.ReceiveAsync(buffer, context.RequestAborted);
        string echo = $"{context.Request.Protocol} {context.Request.Path} {Encoding.UTF8.GetString(buffer, 0, message.Count)}";
        await socket.SendAsync(Encoding.UTF8.GetBytes(echo), WebSocketMessageType.Text, endOfMessage: true, context.RequestAborted);
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, statusDescription: null, context.RequestAborted);
    }
}
