using System.Net;
using System.Net.WebSockets;
using K8sConsul.Mesh;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

/// <summary>Allowed addresses, and limits on the rate and the size of requests.</summary>
[CiTier]
public sealed class ProtectionTests : GatewayTest
{
    [Theory]
    [InlineData("'127.0.0.0/8'", "200")]
    [InlineData("'192.0.2.0/24','::1'", "403")]
    [InlineData("'127.0.0.1','office'", "500")]
    [InlineData("", "500")]
    public async Task Only_an_allowed_address_passes_and_a_header_cannot_claim_one(string ranges, string status)
    {
        await AddBackendAsync("a");
        Serve(Rule("a", $"'AllowedAddresses':[{ranges}]"), Rule("a"));

        Assert.StartsWith(status, await GetAsync(headers: "X-Forwarded-For: 192.0.2.1\r\n"));
    }

    [Theory]
    [InlineData("403", "/admin", "/x/../%61dmin/y", "/admin/a%2Fb", "/admin//x")]
    [InlineData("400", "//admin", "/%2Fadmin", "/admin%2Fx", "/admin%5Cx", "/admin;v=1/x", "/;/admin")]
    [InlineData("200", "/", "//other", "/a%2Fadmin", "/administrator;x")]
    public async Task No_spelling_of_a_path_leads_around_a_restricted_rule(string status, params string[] paths)
    {
        await AddBackendAsync("a");
        Serve(Rule("a", "'Match':{'PathPrefix':'/admin'},'AllowedAddresses':['192.0.2.1']"), Rule("a"));

        foreach (string path in paths)
        {
            Assert.Equal($"{path} {status}", $"{path} {(await GetAsync(path))[..3]}");
        }
    }

    [Fact]
    public async Task No_spelling_of_a_path_leads_around_a_rule_whose_filter_is_missing()
    {
        await AddBackendAsync("a");
        Serve(Rule("", "'Match':{'PathPrefix':'/admin'},'Error':'the filter does not exist'"), Rule("a"));

        Assert.StartsWith("500", await GetAsync("/admin"));
        Assert.StartsWith("400", await GetAsync("//admin"));
        Assert.StartsWith("200", await GetAsync("//other"));
    }

    [Theory]
    [InlineData("127.0.0.1", "200 a GET /")]
    [InlineData("192.0.2.1", "closed")]
    public async Task A_TCP_route_closes_the_connections_of_other_addresses(string range, string expected)
    {
        await AddBackendAsync("a");
        Serve(Listener("", Host("", Rule("a", $"'AllowedAddresses':['{range}']"))) with { Protocol = GatewayListener.Tcp });

        Assert.Equal(expected, await GetAsync());
    }

    [Fact]
    public async Task A_client_that_is_refused_takes_nothing_from_the_rate_of_the_route()
    {
        await AddBackendAsync("a");
        const string Limits = "'Limits':{'Rate':{'RequestsPerSecond':2},'ClientRate':{'RequestsPerSecond':1}}";
        Forwarding = new GatewayForwarding { TrustedProxies = ["127.0.0.1"] };
        Serve(Rule("a", $"{Limits},'AllowedAddresses':['192.0.2.0/24']"));

        List<string> statuses = [];
        foreach (string client in (string[])["198.51.100.1", "192.0.2.1", "192.0.2.1", "192.0.2.1", "192.0.2.2", "192.0.2.3"])
        {
            statuses.Add((await GetAsync(headers: $"X-Forwarded-For: {client}\r\n"))[..3]);
        }

        Assert.Equal(["403", "200", "429", "429", "200", "429"], statuses);
    }

    [Fact]
    public async Task The_rules_of_one_scope_share_a_bucket_that_outlasts_a_change()
    {
        await AddBackendAsync("a");
        GatewayRule Limited(string path, string scope) =>
            Rule("a", $"'Match':{{'PathExact':'{path}'}},'LimitScope':'{scope}','Limits':{{'Rate':{{'RequestsPerMinute':1}}}}");
        Serve(Limited("/a", "one"));
        Assert.StartsWith("200", await GetAsync("/a"));

        Serve(Limited("/a", "one"), Limited("/b", "one"), Limited("/c", "two"));
        using HttpResponseMessage refused = await SendAsync("/b");
        using HttpResponseMessage grpc = await SendAsync("/a", isGrpc: true);

        Assert.Equal((HttpStatusCode.TooManyRequests, TimeSpan.FromMinutes(1)), (refused.StatusCode, refused.Headers.RetryAfter?.Delta));
        Assert.Equal(["8"], grpc.Headers.GetValues("grpc-status"));
        Assert.StartsWith("200", await GetAsync("/c"));
        Time.Advance(TimeSpan.FromSeconds(61));
        Assert.StartsWith("200", await GetAsync("/b"));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public async Task No_backend_gets_the_whole_of_a_body_above_the_limit(bool http2, bool hasLength)
    {
        const int Limit = 100_000;
        int complete = 0;
        await AddBackendAsync("a", async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            Interlocked.Increment(ref complete);
        });
        Serve(Rule("a", $"'Limits':{{'MaxRequestBytes':{Limit}}}"));

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await PostAsync(new byte[Limit + 1], http2, hasLength));
        Assert.Equal(HttpStatusCode.OK, await PostAsync(new byte[Limit], http2, hasLength));
        Assert.Equal(1, complete);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_messages_of_a_WebSocket_are_no_body(bool http2)
    {
        await AddBackendAsync("a", async context =>
        {
            using WebSocket accepted = await context.WebSockets.AcceptWebSocketAsync();
            byte[] message = new byte[64];
            WebSocketReceiveResult received = await accepted.ReceiveAsync(message, context.RequestAborted);
            await accepted.CloseAsync(WebSocketCloseStatus.NormalClosure, $"got {received.Count}", context.RequestAborted);
        });
        Serve(Rule("a", "'Limits':{'MaxRequestBytes':1}"));
        using var socket = new ClientWebSocket();
        socket.Options.HttpVersion = http2 ? HttpVersion.Version20 : HttpVersion.Version11;
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;

        await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{Port}/"), Client, CancellationToken.None).InTimeAsync();
        await socket.SendAsync(new byte[10], WebSocketMessageType.Binary, endOfMessage: true, CancellationToken.None);
        await socket.ReceiveAsync(new byte[1], CancellationToken.None).InTimeAsync();

        Assert.Equal("got 10", socket.CloseStatusDescription);
    }
}
