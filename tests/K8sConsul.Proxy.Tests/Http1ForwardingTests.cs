using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests;

/// <summary>What an HTTP/1.1 client and server see of each other through two proxies.</summary>
[CiTier]
public sealed class Http1ForwardingTests : MeshTest, IDisposable
{
    private const string Get = "GET / HTTP/1.1\r\nHost: db\r\n\r\n";
    private const string Announcing = "HTTP/1.1 200 OK\r\nKeep-Alive: timeout=5\r\nContent-Length: 0\r\n\r\n";
    private const string Ok = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    private const string NoClientCert = "{'Kind':'mesh','HTTP':{'SanitizeXForwardedClientCert':true}}";

    private readonly TcpListener _application = RawPeer.Listen();
    private readonly List<RawPeer> _peers = [];
    private int _announcements;

    public Http1ForwardingTests()
    {
        AddSidecar("db", ((IPEndPoint)_application.LocalEndpoint).Port);
        Apply(Http, NoClientCert);
    }

    public void Dispose()
    {
        _peers.ForEach(peer => peer.Dispose());
        _application.Dispose();
    }

    [Fact]
    public async Task Both_messages_arrive_as_they_were_sent()
    {
        const string Request = "PUT /a?b HTTP/1.1\r\nx-B: 1\r\nHOST: db\r\nCookie: a\r\nX-b: 2\r\nCookie: b\r\nE: \r\nF: \xe9\r\n"
            + "Transfer-Encoding: gzip, chunked\r\n";
        const string Body = "\r\n3\r\nabc\r\n0\r\nSum: 1\r\n\r\n";
        const string Response =
            "HTTP/1.1 103 Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 299 Quite Fine\r\nset-cookie: a\r\nZ: 1\r\nSet-Cookie: b\r\n"
            + "Transfer-Encoding: gzip, chunked\r\n" + Body;
        (RawPeer client, RawPeer server) = await StartAsync(Request + "Connection: hop\r\nHop: 1\r\nKeep-Alive: 1\r\n" + Body);

        Assert.Equal(Request + "Connection: close\r\n" + Body, await server.ReadThroughAsync("Sum: 1\r\n\r\n"));
        await server.SendAsync(Response);
        Assert.Equal(Response, await client.ReadThroughAsync("Sum: 1\r\n\r\n"));
    }

    [Theory]
    [InlineData("GET /100%?secret", "a % without two hexadecimal digits")]
    [InlineData("GET /a%00?secret", "the path has %00")]
    [InlineData("GET /a#secret", "has a # or")]
    [InlineData("GET *", "is not a path")]
    public async Task An_invalid_target_is_explained_but_not_quoted(string line, string reason)
    {
        using RawPeer client = await RawPeer.ConnectAsync(Web.UpstreamPort);

        await client.SendAsync($"{line} HTTP/1.1\r\nHost: db\r\n\r\n");

        string head = await client.ReadHeadAsync();
        Assert.Contains(reason, head);
        Assert.DoesNotContain("secret", head);
    }

    [Fact]
    public async Task A_request_that_the_application_has_read_is_not_repeated_when_it_dies()
    {
        (RawPeer client, RawPeer server) = await StartAsync(Get);
        await server.ReadHeadAsync();
        await server.SendAsync(Ok);
        await client.ReadHeadAsync();
        await client.SendAsync(Get);
        await server.ReadHeadAsync();

        server.Dispose();

        Assert.Matches("^HTTP/1.1 503(?s:.*)Proxy-Status: \"db\"; error=connection_terminated", await client.ReadHeadAsync());
        Assert.False(_application.Pending());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_kernel_proves_whether_a_closing_peer_has_received_a_request(bool closesFirst)
    {
        using Link link = await Link.ConnectAsync(_application.LocalEndpoint, TimeSpan.FromHours(1), Time, CancellationToken.None);
        using RawPeer server = await RawPeer.AcceptAsync(_application);
        if (closesFirst)
        {
            server.Dispose();
            Assert.Equal(0, await link.Stream.ReadAsync(new byte[1]).InTimeAsync());
        }

        await link.Stream.WriteAsync(new byte[1]);
        if (!closesFirst)
        {
            await server.ReadAsync(1);
            server.Dispose();
            Assert.Equal(0, await link.Stream.ReadAsync(new byte[1]).InTimeAsync());
        }

        Assert.Equal(closesFirst && OperatingSystem.IsLinux(), link.ProvesUnreceived(offset: 0, hasClosedInOrder: true));
    }

    [Fact]
    public async Task An_early_response_arrives_although_the_application_stops_reading_and_closes()
    {
        (RawPeer client, RawPeer server) = await StartAsync("PUT / HTTP/1.1\r\nHost: db\r\nContent-Length: 20000000\r\n\r\n");
        Task upload = client.SendAsync(new string('x', 20_000_000));
        await server.ReadHeadAsync();

        await server.SendAsync("HTTP/1.1 413 No\r\nContent-Length: 0\r\n\r\n");
        server.Dispose();

        await upload.InTimeAsync();
        Assert.StartsWith("HTTP/1.1 413 No", await client.ReadHeadAsync());
    }

    [Fact]
    public async Task A_response_streams_while_the_request_does()
    {
        (RawPeer client, RawPeer server) = await StartAsync("PUT / HTTP/1.1\r\nHost: db\r\nContent-Length: 3\r\n\r\n");
        await server.ReadHeadAsync();
        await server.SendAsync("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n");
        await client.ReadHeadAsync();

        foreach (string part in new[] { "a", "b", "c" })
        {
            await client.SendAsync(part);
            await server.SendAsync(await server.ReadAsync(1));
            Assert.Equal(part, await client.ReadAsync(1));
        }
    }

    [Fact]
    public async Task A_half_close_reaches_the_application_whose_response_reaches_the_client()
    {
        (RawPeer client, RawPeer server) = await StartAsync(Get);
        client.Socket.Shutdown(SocketShutdown.Send);

        Assert.Equal(Get, await server.ReadThroughAsync(end: null));
        await server.SendAsync(Ok);
        Assert.Equal(Ok, await client.ReadThroughAsync(end: null));
    }

    /// <summary>A proxy cannot tell a half-close from a close, but a caller that still waits sends it right after its request.</summary>
    [Theory]
    [InlineData(0, true, 100)]
    [InlineData(0, false, null)]
    [InlineData(0.5, true, null)]
    [InlineData(2, true, 0)]
    [InlineData(2, false, 0)]
    public async Task A_call_that_its_caller_has_left_is_no_success_of_the_instance(double seconds, bool responds, int? successPercent)
    {
        (RawPeer client, RawPeer server) = await StartAsync(Get);
        await server.ReadHeadAsync();
        Time.Advance(TimeSpan.FromSeconds(seconds));
        client.Socket.Shutdown(SocketShutdown.Send);
        await server.ReadThroughAsync(end: null);
        if (responds)
        {
            await server.SendAsync(Ok);
        }

        Assert.Equal(successPercent, await EndCallAsync(client, server));
    }

    [Fact]
    public async Task A_half_close_after_a_slow_upload_leaves_the_call_a_success()
    {
        (RawPeer client, RawPeer server) = await StartAsync("POST / HTTP/1.1\r\nHost: db\r\nContent-Length: 1\r\n\r\n");
        await server.ReadHeadAsync();
        Time.Advance(TimeSpan.FromSeconds(2));
        await client.SendAsync("x");
        client.Socket.Shutdown(SocketShutdown.Send);
        await server.ReadThroughAsync(end: null);
        await server.SendAsync(Ok);

        Assert.InRange(await EndCallAsync(client, server) ?? 0, 50, 100);
    }

    [Fact]
    public async Task An_upgrade_keeps_its_method_and_body()
    {
        const string Request = "POST / HTTP/1.1\r\nHost: db\r\nContent-Length: 1\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\nx";
        const string Response = "HTTP/1.1 101 Go\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\npong";
        (RawPeer client, RawPeer server) = await StartAsync(Request + "ping");

        Assert.Equal(Request, await server.ReadAsync(Request.Length));
        await server.SendAsync(Response);
        Assert.Equal(Response, await client.ReadAsync(Response.Length));
        Assert.Equal("ping", await server.ReadAsync(4));
    }

    [Fact]
    public async Task An_offer_of_h2c_is_dropped_and_a_switch_to_it_is_refused()
    {
        (RawPeer client, RawPeer server) = await StartAsync("GET / HTTP/1.1\r\nHost: db\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n");

        Assert.Equal(Get, await server.ReadHeadAsync());
        await server.SendAsync("HTTP/1.1 101 Go\r\nUpgrade: h2c\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 502", await client.ReadHeadAsync());
    }

    [Fact]
    public async Task A_repeated_header_that_an_intention_reads_arrives_as_it_was_judged()
    {
        Apply(Http, NoClientCert, DenyIf("'Header':[{'Name':'role','Exact':'root'}]"));

        (_, RawPeer server) = await StartAsync("GET / HTTP/1.1\r\nHost: db\r\nRole: admin\r\nRole: admin\r\n\r\n");

        Assert.Equal("GET / HTTP/1.1\r\nHost: db\r\nRole: admin,admin\r\n\r\n", await server.ReadHeadAsync());
    }

    [Fact]
    public async Task A_broken_response_stays_broken_and_counts_as_a_failure()
    {
        (RawPeer client, RawPeer server) = await StartAsync(Get);
        await server.ReadHeadAsync();
        await server.SendAsync("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n");
        await client.ReadThroughAsync("a\r\n");

        server.Dispose();

        Assert.Equal("", await client.ReadThroughAsync(end: null));
        Assert.Contains("requests_total{direction='outbound',source='web',destination='db',code='502'", await MetricsAsync());
    }

    [Fact]
    public async Task The_idle_timeout_ends_a_small_body_that_stalls()
    {
        Apply(Http, RouteAll("'IdleTimeout':'1s'"));
        (RawPeer client, RawPeer server) = await StartAsync("PUT / HTTP/1.1\r\nHost: db\r\nContent-Length: 500\r\n\r\nname=");
        await server.ReadThroughAsync("name=");

        Task<string> response = client.ReadHeadAsync();
        await Time.AdvanceThroughTimersAsync(TimeSpan.FromSeconds(1), response);

        Assert.StartsWith("HTTP/1.1 408", await response);
    }

    [Fact]
    public async Task A_head_that_does_not_end_times_out()
    {
        using RawPeer client = await RawPeer.ConnectAsync(Web.UpstreamPort);
        await client.SendAsync("GET / HTTP/1.1\r\nHost:");

        await Time.AdvanceWhenArmedAsync(ServerTimeouts.Head);

        Assert.StartsWith("HTTP/1.1 408", await client.ReadHeadAsync());
    }

    [Fact]
    public async Task With_only_max_connections_a_request_waits_for_its_turn()
    {
        Web.UpstreamConfig["limits"] = new Dictionary<string, object?> { ["max_connections"] = 1 };
        Apply(Http);
        (_, RawPeer server) = await StartAsync(Get);
        Task<string[]> waiting = Task.WhenAll(CallAsync(), CallAsync());

        for (int i = 0; i < 3; i++)
        {
            await server.ReadHeadAsync();
            await server.SendAsync(Ok);
        }

        Assert.Equal(["200 ", "200 "], await waiting);
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("http")]
    public async Task A_caller_that_resets_a_stalled_upload_is_noticed(string protocol)
    {
        Web.UpstreamConfig["limits"] = new Dictionary<string, object?> { ["max_connections"] = 1 };
        Apply(Http.Replace("http", protocol));
        (RawPeer client, RawPeer server) = await StartAsync("PUT / HTTP/1.1\r\nHost: db\r\nContent-Length: 900000000\r\n\r\n");
        client.Socket.Blocking = false;
        byte[] part = new byte[1 << 20];
        await Eventually.TrueAsync(() => client.Socket.Send(part, SocketFlags.None, out _) <= 0, "the upload stalls");

        client.Socket.Close(timeout: 0);

        await Time.SkipPausesAsync(
            LinkMonitor.Interval, () => TcpInfo.Of(server.Socket) is not { IsClosed: false }, "the application's connection is reset");
    }

    [Fact]
    public async Task A_local_error_names_the_proxy_the_service_and_the_cause_but_not_to_outsiders()
    {
        int port = Ports.Take();
        Sidecar edge = AddSidecar("edge", 0);
        edge.Kind = "ingress-gateway";
        Apply(Http, $$"""
            {'Kind':'ingress-gateway','Name':'edge',
            'Listeners':[{'Port':{{port}},'Protocol':'http','Services':[{'Name':'db','Hosts':['db']}]}]}
            """);
        _application.Stop();
        using RawPeer inside = await RawPeer.ConnectAsync(Web.UpstreamPort);
        using RawPeer outside = await RawPeer.ConnectAsync(port);
        for (int i = 0; i < 20; i++)
        {
            await inside.SendAsync(Get);
            Assert.Matches(
                "Proxy-Status: \"web\"; error=destination_unavailable.*details=\"[^\"]*its application: [^\"]*refused[^\"]*\"\r\n",
                await inside.ReadThroughAsync("connect error"));
        }

        await outside.SendAsync(Get);

        Assert.DoesNotContain("Proxy-Status", await outside.ReadHeadAsync());
        Assert.Equal(5, Log.Lines.Count(line => line.Contains("proxy=web direction=outbound service=db cause=destination_unavailable")));
        Assert.Contains(
            "errors_total{direction='outbound',source='web',destination='db',cause='destination_unavailable'} 20", await MetricsAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_reset_that_a_write_has_received_is_not_taken_for_an_orderly_close(bool resets)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux tells the state of a connection");
        using Link link = await Link.ConnectAsync(_application.LocalEndpoint, TimeSpan.FromHours(1), Time, CancellationToken.None);
        using RawPeer server = await RawPeer.AcceptAsync(_application);
        var output = new OutputQueue(link, new Signal());
        if (resets)
        {
            server.Socket.Close(timeout: 0);
        }
        else
        {
            server.Dispose();
            await link.Stream.WriteAsync(new byte[1]);
        }

        await Eventually.TrueAsync(() => TcpInfo.Of(link.Socket) is { IsClosed: true }, "the reset arrives");

        output.Write("body"u8);
        output.Flush();

        await Eventually.TrueAsync(() => output.HasFailed, "the write fails");
        Assert.Equal(0, await link.Stream.ReadAsync(new byte[1]).InTimeAsync());
        Assert.Equal(resets, output.MayHideReset);
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: db\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")]
    [InlineData("DELETE / HTTP/1.1\r\nHost: db\r\nContent-Length: 1\r\n\r\nx")]
    [InlineData("OPTIONS / HTTP/1.1\r\nHost: db\r\nContent-Length: 1\r\n\r\nx")]
    public async Task A_connection_is_not_reused_after_a_refused_upgrade_or_a_body_that_servers_ignore(string request)
    {
        (RawPeer client, RawPeer server) = await StartAsync(request);
        Assert.Equal(request, await server.ReadAsync(request.Length));

        await server.SendAsync(Ok);

        Assert.Equal(Ok, await client.ReadHeadAsync());
        Assert.Equal("", await server.ReadThroughAsync(end: null));
    }

    [Fact]
    public async Task An_upgraded_connection_delivers_its_last_bytes_to_an_application_that_has_closed_its_half()
    {
        (RawPeer client, RawPeer server) = await StartAsync("GET / HTTP/1.1\r\nHost: db\r\nConnection: Upgrade\r\nUpgrade: SPDY/3\r\n\r\n");
        await server.ReadHeadAsync();
        await server.SendAsync("HTTP/1.1 101 Go\r\nUpgrade: SPDY/3\r\n\r\n");
        server.Socket.Shutdown(SocketShutdown.Send);
        await client.ReadThroughAsync(end: null);
        string upload = new('x', 5_000_000);
        Task<string> received = server.ReadAsync(upload.Length);

        await client.SendAsync(upload).InTimeAsync();
        client.Socket.Shutdown(SocketShutdown.Send);

        Assert.Equal(upload, await received);
        Assert.Equal("", await server.ReadThroughAsync(end: null));
    }

    [Fact]
    public async Task An_application_that_accepts_an_upgrade_and_dies_during_its_body_ends_the_request()
    {
        (RawPeer client, RawPeer server) =
            await StartAsync("PUT / HTTP/1.1\r\nHost: db\r\nConnection: Upgrade\r\nUpgrade: SPDY/3\r\nContent-Length: 20000000\r\n\r\n");
        await server.ReadHeadAsync();
        await server.SendAsync("HTTP/1.1 101 Go\r\nUpgrade: SPDY/3\r\n\r\n");
        server.Dispose();

        await client.SendAsync(new string('x', 20_000_000)).InTimeAsync();

        Assert.StartsWith("HTTP/1.1 503", await client.ReadHeadAsync());
    }

    [Fact]
    public async Task A_client_that_asks_to_close_may_finish_its_upload_before_it_reads_an_early_response()
    {
        Apply(Http, DenyWeb);
        using RawPeer client = await RawPeer.ConnectAsync(Web.UpstreamPort);
        await client.SendAsync("PUT / HTTP/1.1\r\nHost: db\r\nConnection: close\r\nContent-Length: 40000000\r\n\r\n");
        string half = new('x', 20_000_000);
        await client.SendAsync(half).InTimeAsync();
        await Eventually.TrueAsync(() => client.Socket.Available > 0, "the response arrives");

        Time.Advance(TimeSpan.FromSeconds(5));
        await client.SendAsync(half).InTimeAsync();

        Assert.StartsWith("HTTP/1.1 403", await client.ReadHeadAsync());
    }

    [Fact]
    public async Task A_sidecar_keeps_an_idle_connection_until_shortly_before_the_timeout_that_its_application_announces()
    {
        (RawPeer client, RawPeer server) = await StartAsync(Get);
        await AnnounceAsync(client, server);

        Time.Advance(TimeSpan.FromSeconds(3));
        await client.SendAsync(Get);
        await AnnounceAsync(client, server);

        Time.Advance(TimeSpan.FromSeconds(4.9));
        Assert.Empty(await server.ReadThroughAsync(end: null));
    }

    [Fact]
    public async Task A_restart_of_the_application_shortens_the_use_of_idle_connections_only_until_one_has_lasted()
    {
        (RawPeer client, RawPeer beforeRestart) = await StartAsync(Get);
        await AnnounceAsync(client, beforeRestart);
        Time.Advance(TimeSpan.FromSeconds(3));
        beforeRestart.Socket.Shutdown(SocketShutdown.Send);
        Assert.Empty(await beforeRestart.ReadThroughAsync(end: null));

        await client.SendAsync(Get);
        await AnnounceAsync(client, await AcceptAsync());
        Time.Advance(TimeSpan.FromSeconds(4.9));

        await client.SendAsync(Get);
        RawPeer reused = await AcceptAsync();
        await AnnounceAsync(client, reused);
        Time.Advance(TimeSpan.FromSeconds(3));
        await client.SendAsync(Get);
        Assert.Equal(Get, await reused.ReadHeadAsync());
    }

    [Fact]
    public async Task An_idle_connection_outlasts_the_usual_timeout_only_within_the_budget_of_the_process()
    {
        (RawPeer client, RawPeer server) = await StartAsync(Get);
        await AnnounceAsync(client, server);
        Time.Advance(TimeSpan.FromSeconds(3));
        Assert.NotEqual(0, Runtime.KeepAliveBudget.Taken);

        await client.SendAsync(Get);
        await AnnounceAsync(client, server);
        Assert.True(Runtime.KeepAliveBudget.TryTake(Runtime.KeepAliveBudget.BytesMax));

        Time.Advance(TimeSpan.FromSeconds(0.5));
        await client.SendAsync(Get);
        await AnnounceAsync(client, server);
        Time.Advance(TimeSpan.FromSeconds(1.6));
        Assert.Empty(await server.ReadThroughAsync(end: null));
    }

    private async Task AnnounceAsync(RawPeer client, RawPeer server)
    {
        Assert.Equal(Get, await server.ReadHeadAsync());
        await server.SendAsync(Announcing);
        Assert.Equal(Ok, await client.ReadHeadAsync());
        await WaitUntilPooledAsync(++_announcements);
    }

    private async Task<(RawPeer Client, RawPeer Server)> StartAsync(string request)
    {
        _peers.Add(await RawPeer.ConnectAsync(Web.UpstreamPort));
        await _peers[^1].SendAsync(request);
        await AcceptAsync();
        return (_peers[^2], _peers[^1]);
    }

    /// <returns>The share of successes that the caller's proxy then reports for the instance.</returns>
    private async Task<int?> EndCallAsync(RawPeer client, RawPeer server)
    {
        server.Socket.Shutdown(SocketShutdown.Send);
        await client.ReadThroughAsync(end: null);
        await Eventually.TrueAsync(() => Instance().Active == 0, "the call has ended");
        return Instance().SuccessPercent;

        InstanceStatus Instance() => Web.Plane.Status()!.Targets[0].Instances[0];
    }

    private async Task<RawPeer> AcceptAsync()
    {
        _peers.Add(await RawPeer.AcceptAsync(_application));
        return _peers[^1];
    }
}
