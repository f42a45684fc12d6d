using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

public sealed class TcpTests : MeshTest
{
    [Theory]
    [InlineData("TLSv1_2")]
    [InlineData("TLSv1_3")]
    public async Task The_response_arrives_after_the_caller_has_closed_its_half(string version)
    {
        using var application = new TcpListener(IPAddress.Loopback, 0);
        application.Start();
        AddSidecar("db", ((IPEndPoint)application.LocalEndpoint).Port);
        Apply("{'Kind':'mesh','TLS':{'Incoming':{'TLSMaxVersion':'" + version + "'}}}");
        await using NetworkStream client = await ConnectAsync(Web.UpstreamPort);
        await using var server = new NetworkStream(await application.AcceptSocketAsync().InTimeAsync(), ownsSocket: true);
        byte[] data = new byte[1_000_003];
        new Random(1).NextBytes(data);

        foreach ((NetworkStream from, NetworkStream to) in new[] { (client, server), (server, client) })
        {
            using var received = new MemoryStream();
            Task reading = to.CopyToAsync(received);
            await from.WriteAsync(data).InTimeAsync();
            from.Socket.Shutdown(SocketShutdown.Send);
            await reading.InTimeAsync();
            Assert.True(data.AsSpan().SequenceEqual(received.ToArray()));
        }
    }

    [Fact]
    public async Task A_deny_closes_the_open_connections_of_that_source_only()
    {
        await AddServiceAsync();
        Sidecar other = AddSidecar("other", 0);
        Apply();
        await using NetworkStream denied = await ConnectAsync(Web.UpstreamPort);
        await using NetworkStream allowed = await ConnectAsync(other.UpstreamPort);
        Assert.Equal("200 db GET /", await SendRawAsync(denied));
        Assert.Equal("200 db GET /", await SendRawAsync(allowed));

        Apply(DenyWeb);

        await Assert.ThrowsAnyAsync<IOException>(() => denied.ReadExactlyAsync(new byte[1]).InTimeAsync());
        Assert.Equal("200 db GET /", await SendRawAsync(allowed));
        Assert.Equal("closed", await CallAsync());
        Assert.Contains("denied_total{source='web',destination='db',rule='web => db'} 2", await MetricsAsync());
    }

    [Fact]
    public async Task A_TCP_connection_does_not_escape_the_permissions_that_come_with_HTTP()
    {
        await AddServiceAsync();
        Apply();
        await using NetworkStream old = await ConnectAsync(Web.UpstreamPort);
        Assert.Equal("200 db GET /admin", await SendRawAsync(old, "GET /admin"));

        Apply(Http, DenyIf("'PathPrefix':'/admin'"));
        Assert.Equal("closed", await SendRawAsync(old, "GET /admin"));
        Assert.Equal("403 RBAC: access denied", await CallAsync("GET /admin"));

        Apply();
        Assert.Equal("200 db GET /a/../admin", await CallAsync("GET /a/../admin"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Connections_beyond_a_limit_are_refused(bool inbound)
    {
        Sidecar db = await AddServiceAsync();
        db.Config["max_inbound_connections"] = inbound ? 1 : 0;
        Web.UpstreamConfig["limits"] = new Dictionary<string, object?> { ["MaxConnections"] = inbound ? 0 : 1 };
        Apply();
        await using NetworkStream first = await ConnectAsync(Web.UpstreamPort);

        Assert.Equal("200 db GET /", await SendRawAsync(first));
        Assert.Equal("closed", await CallAsync());
    }

    [Fact]
    public async Task A_port_that_was_taken_is_bound_once_it_is_free()
    {
        using var other = new TcpListener(IPAddress.Loopback, Web.UpstreamPort);
        other.Start();
        await AddServiceAsync();
        Apply();
        Assert.StartsWith($"listen 127.0.0.1:{Web.UpstreamPort}", Web.Plane.NotReady());

        other.Stop();
        Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Null(Web.Plane.NotReady());
        Assert.Equal("200 db GET /", await CallAsync());
    }
}
