using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

/// <summary>The connections to an application, which may have left a body unread.</summary>
[CiTier]
public sealed class PortTests : MeshTest, IDisposable
{
    private const string Get = "GET / HTTP/1.1\r\nHost: db\r\n\r\n";

    /// <summary>An application that leaves it unread would take the next request for the rest of this one.</summary>
    private const string Body = "GET /stolen HTTP/1.1\r\nA: ";

    private readonly TcpListener _application = RawPeer.Listen();

    public PortTests()
    {
        AddSidecar("db", ((IPEndPoint)_application.LocalEndpoint).Port);
        Apply(Http);
    }

    public void Dispose() => _application.Dispose();

    [Theory]
    [InlineData("GET", "200 OK")]
    [InlineData("DELETE", "204 No Content")]
    [InlineData("POST", "303 See Other")]
    [InlineData("PUT", "404 Not Found")]
    [InlineData("POST", "200 OK")]
    [InlineData("POST", "200 OK\r\nConnection: close")]
    public async Task A_connection_with_an_unread_body_ends_in_order_holds_no_port_and_gets_no_other_request(string method, string status)
    {
        using RawPeer client = await RawPeer.ConnectAsync(Web.UpstreamPort);
        await client.SendAsync($"{method} / HTTP/1.1\r\nHost: db\r\nContent-Length: {Body.Length}\r\n\r\n{Body}");
        using RawPeer server = await RawPeer.AcceptAsync(_application);
        EndPoint proxyEnd = server.Socket.RemoteEndPoint!;
        await server.ReadHeadAsync();

        await server.SendAsync($"HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r\n");
        Assert.StartsWith($"HTTP/1.1 {status[..3]}", await client.ReadHeadAsync());
        await client.SendAsync(Get);

        using RawPeer next = await RawPeer.AcceptAsync(_application);
        Assert.StartsWith("GET / ", await next.ReadHeadAsync());
        Assert.Equal(Body, await server.ReadThroughAsync(end: null));
        await AssertPortIsFreedAsync(server, proxyEnd);
    }

    [Theory]
    [InlineData("POST", "200 OK", true)]
    [InlineData("PATCH", "204 No Content", true)]
    [InlineData("POST", "303 See Other", false)]
    [InlineData("GET", "200 OK", false)]
    public async Task After_an_ordinary_body_only_a_successful_write_keeps_its_connection(string method, string status, bool isKept)
    {
        using RawPeer client = await RawPeer.ConnectAsync(Web.UpstreamPort);
        await client.SendAsync($"{method} / HTTP/1.1\r\nHost: db\r\nContent-Length: 2\r\n\r\n{{}}");
        using RawPeer server = await RawPeer.AcceptAsync(_application);
        await server.ReadThroughAsync("{}");
        await server.SendAsync($"HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r\n");
        await client.ReadHeadAsync();

        await client.SendAsync(Get);

        Assert.Equal(isKept ? "GET " : "", isKept ? await server.ReadAsync(4) : await server.ReadThroughAsync(end: null));
    }

    [Fact]
    public async Task An_idle_connection_holds_no_port_after_its_timeout()
    {
        using RawPeer client = await RawPeer.ConnectAsync(Web.UpstreamPort);
        await client.SendAsync(Get);
        using RawPeer server = await RawPeer.AcceptAsync(_application);
        EndPoint proxyEnd = server.Socket.RemoteEndPoint!;
        await server.ReadHeadAsync();
        await server.SendAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        await client.ReadHeadAsync();
        await WaitUntilPooledAsync(requests: 1);

        Time.Advance(Application.IdleTimeout);

        Assert.Equal("", await server.ReadThroughAsync(end: null));
        await AssertPortIsFreedAsync(server, proxyEnd);
    }

    private async Task AssertPortIsFreedAsync(RawPeer server, EndPoint proxyEnd)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux frees the port");
        server.Dispose();
        TcpState? state = null;
        await Eventually.TrueAsync(
            () =>
            {
                state = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections()
                    .FirstOrDefault(it => it.LocalEndPoint.Equals(proxyEnd) && it.RemoteEndPoint.Equals(_application.LocalEndpoint))?.State;
                return state is null or TcpState.TimeWait;
            },
            "the connection has ended");
        Assert.Null(state);
    }
}
