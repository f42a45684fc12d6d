using System.Net;
using System.Net.WebSockets;
using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Upstreams;
using Microsoft.AspNetCore.Http;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

/// <summary>What the clients and the backends of an API gateway see.</summary>
[CiTier]
public sealed class RequestTests : GatewayTest
{
    [Fact]
    public async Task Only_the_most_specific_listener_sees_a_request_and_its_path_is_normalized_first()
    {
        await AddBackendAsync("a");
        await AddBackendAsync("b");
        Serve(
            Listener("*.test", Host("", Rule("a"))),
            Listener("shop.test", Host("", Rule("b", "'Match':{'PathPrefix':'/public'}"))));

        Assert.Equal("200 a GET /admin", await GetAsync("/admin", "blog.test"));
        Assert.Equal("200 b GET /public/x", await GetAsync("/admin/../%70ublic/x", "SHOP.test:8080"));
        Assert.Equal("404 no route", await GetAsync("/public/../admin"));
        Assert.Equal("404 no route", await GetAsync("/public", "shop.example"));
        Assert.StartsWith("400", await GetAsync("/public/%00"));
    }

    [Theory]
    [InlineData("'Match':{'PathExact':'/other'}", 404, "12")]
    [InlineData("", 500, "14")]
    [InlineData("'Error':'unknown filter','Targets':[{'Backend':'empty','Weight':1}]", 500, "14")]
    [InlineData("'Targets':[{'Backend':'empty','Weight':0}]", 500, "14")]
    [InlineData("'Targets':[{'Error':'not permitted','Weight':1}]", 500, "14")]
    [InlineData("'Targets':[{'Backend':'missing','Weight':1}]", 500, "14")]
    [InlineData("'Targets':[{'Backend':'future','Weight':1}]", 500, "14")]
    [InlineData("'Targets':[{'Backend':'empty','Weight':1}],'Filters':{'RequestHeaders':{'Set':{'a: b':'c'}}}", 500, "14")]
    [InlineData("'Redirect':{'Status':200}", 500, "14")]
    [InlineData("'Targets':[{'Backend':'empty','Weight':1}]", 503, "14")]
    [InlineData("'Targets':[{'Backend':'db','Weight':1}]", 503, "14")]
    [InlineData("'Targets':[{'Backend':'legacy','Weight':1}]", 503, "14")]
    public async Task A_request_that_cannot_be_forwarded_gets_its_status_and_no_details(string rule, int status, string grpcStatus)
    {
        Backends.AddRange(Fixed("empty"), InMesh("db"), InMesh("legacy") with { Kind = "catalog" }, InMesh("future") with { Kind = "new" });
        Serve(Rule("", rule));

        using HttpResponseMessage response = await SendAsync("/");
        using HttpResponseMessage grpc = await SendAsync("/", isGrpc: true);

        Assert.Equal(status, (int)response.StatusCode);
        Assert.False(response.Headers.Contains("Proxy-Status"));
        Assert.Equal([grpcStatus], grpc.Headers.GetValues("grpc-status"));
    }

    [Theory]
    [InlineData("302", "a_b.shop.test", "SHOP.test.", "shop.test.:8080", "shop.test:", "192.0.2.1:80", "[::1]", "[::FFFF:192.0.2.1]:80")]
    [InlineData("400", "evil.test,a.shop.test", "shop.test:80,evil.test", "shop.test:evil.test", "evil.test;.shop.test", "%73hop.test")]
    [InlineData("400", ":80", ".", "shop.test..", "[::1", "[]", "[evil.test]", "[::1]evil.test")]
    public async Task A_host_is_one_name_or_address(string status, params string[] hosts)
    {
        Serve(Rule("", "'Redirect':{}"));

        foreach (string host in hosts)
        {
            Assert.Equal($"{host} {status}", $"{host} {(await GetAsync("/", host))[..3]}");
        }
    }

    [Theory]
    [InlineData("400", "..%2Fadmin", "%2e%2E%2fadmin", "x%2F..%2F..%2Fadmin", "..%5Cadmin", "x%2F..", "..;/admin", "..%3Bx/admin")]
    [InlineData("200", "group%2Fproject", "a..b", "v1...v2%2Fx", "x;v=..", "..x", "x?next=..%2Fadmin")]
    public async Task No_path_leaves_its_prefix_at_a_backend_that_decodes_it(string status, params string[] paths)
    {
        await AddBackendAsync("a");
        Serve(Rule("a", "'Match':{'PathPrefix':'/public'}"));

        foreach (string path in paths)
        {
            Assert.Equal($"{path} {status}", $"{path} {(await GetAsync($"/public/{path}"))[..3]}");
        }
    }

    [Fact]
    public async Task A_client_cannot_name_its_origin_in_another_spelling()
    {
        await AddBackendAsync("a", context =>
        {
            string names = string.Join(' ', context.Request.Headers.Keys.Order(StringComparer.Ordinal));
            context.Response.ContentLength = names.Length;
            return context.Response.WriteAsync(names);
        });
        Serve(Rule("a"));

        string seen = await GetAsync(headers: "Forwarded: host=evil\r\nX_Forwarded_For: 192.0.2.1\r\nx-forwarded_host: evil\r\nA_B: 1\r\n");

        Assert.Equal("200 A_B Host X-Forwarded-For X-Forwarded-Host X-Forwarded-Port X-Forwarded-Proto", seen);
    }

    [Fact]
    public async Task Filters_of_the_rule_apply_before_those_of_the_backend()
    {
        await AddBackendAsync("a", context =>
        {
            string[] names = ["Host", "A", "B", "C", "X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Forwarded-Port"];
            context.Response.Headers["Seen"] = string.Join('|', names.Select(name => context.Request.Headers[name].ToString()));
            context.Response.Headers["Internal"] = "1";
            return TestServer.Echo("a")(context);
        });
        Serve(Rule("", """
            'Match':{'PathPrefix':'/old'},
            'Filters':{'Hostname':'inner','Path':{'ReplacesPrefix':true,'Value':'/new'},
                'RequestHeaders':{'Add':{'a':'rule'},'Set':{'b':'rule'},'Remove':['c']},'ResponseHeaders':{'Set':{'r':'rule'}}},
            'Targets':[{'Backend':'a','Weight':1,
                'Filters':{'RequestHeaders':{'Set':{'b':'target'}},'ResponseHeaders':{'Add':{'r':'target'},'Remove':['internal']}}}]
            """));
        using RawPeer client = await RawPeer.ConnectAsync(Port);

        await client.SendAsync("GET /old/x?q HTTP/1.1\r\nHost: shop.test:8080\r\nA: 1\r\nB: 1\r\nC: 1\r\nConnection: close\r\n"
            + "X-Forwarded-For: 192.0.2.1\r\nX-Forwarded-Proto: https\r\nX-Forwarded-Host: forged\r\nX-Forwarded-Port: 1\r\n\r\n");
        string response = await client.ReadThroughAsync(end: null);

        Assert.Contains("Seen: inner|1,rule|target||192.0.2.1,127.0.0.1|http|shop.test:8080|8080\r\n", response);
        Assert.Contains("r: rule\r\nr: target\r\n", response);
        Assert.DoesNotContain("Internal", response);
        Assert.EndsWith("a GET /new/x?q", response);
    }

    [Fact]
    public async Task The_path_that_a_filter_has_written_is_not_normalized_again()
    {
        await AddBackendAsync("a");
        Serve(Rule("a", "'Match':{'PathPrefix':'/old'},'Filters':{'Path':{'ReplacesPrefix':true,'Value':'/%6Eew'}}"));

        Assert.Equal("200 a GET /%6Eew/x", await GetAsync("/old/%78"));
    }

    [Fact]
    public async Task A_redirect_has_the_port_that_clients_dial_and_the_response_headers_of_its_rule()
    {
        Serve(Rule("", """
            'Match':{'PathPrefix':'/old'},'Filters':{'ResponseHeaders':{'Set':{'r':'1'}}},
            'Redirect':{'Status':308,'Path':{'ReplacesPrefix':true,'Value':'/'}}
            """));

        using HttpResponseMessage response = await SendAsync("/old//other.test/x?q=1");

        Assert.Equal(HttpStatusCode.PermanentRedirect, response.StatusCode);
        Assert.Equal("http://127.0.0.1:8080//other.test/x?q=1", response.Headers.Location!.OriginalString);
        Assert.Equal(["1"], response.Headers.GetValues("r"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Client_and_backend_each_have_their_own_version(bool clientHttp2, bool backendHttp2)
    {
        await AddBackendAsync("a", context => context.Response.WriteAsync(context.Request.Protocol), backendHttp2);
        Serve(Rule("a"));

        using HttpResponseMessage response = await SendAsync("/", clientHttp2);

        Assert.Equal(backendHttp2 ? "HTTP/2" : "HTTP/1.1", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_WebSocket_outlasts_the_timeouts_and_a_change_of_routes()
    {
        await AddBackendAsync("a", async context =>
        {
            using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();
            byte[] buffer = new byte[1];
            await socket.ReceiveAsync(buffer, context.RequestAborted);
            await socket.SendAsync(buffer, WebSocketMessageType.Binary, endOfMessage: true, context.RequestAborted);
        });
        Serve(Rule("a", "'RequestTimeout':'1s','BackendTimeout':'1s'"));
        using var client = new ClientWebSocket { Options = { Proxy = null } };
        await client.ConnectAsync(new Uri($"ws://127.0.0.1:{Port}/"), CancellationToken.None).InTimeAsync();

        Time.Advance(TimeSpan.FromSeconds(2));
        Serve(Rule(""));
        byte[] echo = new byte[1];
        await client.SendAsync(new byte[] { 7 }, WebSocketMessageType.Binary, endOfMessage: true, CancellationToken.None);
        await client.ReceiveAsync(echo, CancellationToken.None).InTimeAsync();

        Assert.Equal(7, echo[0]);
    }

    [Theory]
    [InlineData("'RequestTimeout':'1s','Retry':{'RetryOn':['reset']}", "504 upstream request timeout")]
    [InlineData("'BackendTimeout':'1s'", "504 upstream request timeout")]
    [InlineData("'BackendTimeout':'1s','Retry':{'RetryOn':['reset']}", "200 a GET /")]
    public async Task Only_a_late_attempt_is_retried(string rule, string expected)
    {
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await AddBackendAsync(
            "a", context => arrived.TrySetResult() ? Task.Delay(Timeout.Infinite, context.RequestAborted) : TestServer.Echo("a")(context));
        Serve(Rule("a", rule));

        Task<string> call = GetAsync();
        await arrived.Task.InTimeAsync();
        Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(expected, await SkipPausesAsync(call));
    }

    [Theory]
    [InlineData(1, 5)]
    [InlineData(60, 60)]
    public void A_rule_with_a_timeout_also_has_an_idle_timeout_for_its_WebSockets(int totalMinutes, int idleMinutes)
    {
        var overrides = new RouteOverrides { Timeouts = new(TimeSpan.FromMinutes(totalMinutes), Idle: null) };

        Assert.Equal(TimeSpan.FromMinutes(idleMinutes), overrides.Apply(default).Idle);
    }

    [Fact]
    public async Task An_upload_that_stalls_ends_although_its_rule_has_no_timeout()
    {
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await AddBackendAsync("a", context =>
        {
            arrived.SetResult();
            return Task.Delay(Timeout.Infinite, context.RequestAborted);
        });
        Serve(Rule("a"));

        Task<string> call = CallAsync(Port, "POST /", "Content-Length: 10\r\n");
        await arrived.Task.InTimeAsync();
        await Time.AdvanceThroughTimersAsync(RouteOverrides.DefaultIdleTimeout, call);

        Assert.StartsWith("408", await call);
    }

    [Theory]
    [InlineData(1, "502")]
    [InlineData(2, "200")]
    public async Task A_rule_retries_its_statuses(int retries, string expected)
    {
        int calls = 0;
        await AddBackendAsync("a", context =>
        {
            context.Response.StatusCode = Interlocked.Increment(ref calls) <= 2 ? 502 : 200;
            return Task.CompletedTask;
        });
        Serve(Rule("a", $"'Retry':{{'NumRetries':{retries},'RetryOnStatusCodes':[502]}}"));

        Assert.StartsWith(expected, await SkipPausesAsync(GetAsync()));
    }

    [Fact]
    public async Task A_TCP_listener_relays_bytes_unchanged_and_closes_without_a_backend()
    {
        await AddBackendAsync("a");
        Serve(Listener("", Host("", Rule("a"))) with { Protocol = GatewayListener.Tcp });
        Assert.Equal("200 a GET /x/../y", await GetAsync("/x/../y"));

        Serve(Listener("", Host("", Rule("missing"))) with { Protocol = GatewayListener.Tcp });
        Assert.Equal("closed", await GetAsync());
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("http")]
    public async Task A_mesh_service_is_called_under_the_identity_of_the_gateway(string protocol)
    {
        string defaults = Http.Replace("'http'", $"'{protocol}'");
        Sidecar db = await AddServiceAsync();
        Backends.Add(InMesh("db"));
        UseMesh(db, defaults);
        Serve(Rule("db"));
        using HttpResponseMessage allowed = await SendAsync("/x", http2: true);
        Assert.Equal("db GET /x", await allowed.Content.ReadAsStringAsync());

        UseMesh(db, defaults, DenyWeb);

        await Eventually.TrueAsync("the call is denied", async () => await GetAsync() == "403 RBAC: access denied");
    }

    [Fact]
    public async Task The_router_of_a_mesh_service_sees_the_rewritten_request()
    {
        Backends.Add(InMesh("db"));
        UseMesh(await AddServiceAsync(), Http, """
            {'Kind':'service-router','Name':'db','Routes':[{'Match':{'HTTP':{'PathPrefix':'/v1/'}},
            'Destination':{'PrefixRewrite':'/v2/','ResponseHeaders':{'Set':{'r':'router'}}}}]}
            """);
        Serve(Rule("db", "'Filters':{'Path':{'ReplacesPrefix':true,'Value':'/v1'},'ResponseHeaders':{'Add':{'r':'gateway'}}}"));

        using HttpResponseMessage response = await SendAsync("/x");

        Assert.Equal("db GET /v2/x", await response.Content.ReadAsStringAsync());
        Assert.Equal(["router", "gateway"], response.Headers.GetValues("r"));
    }

    [Theory]
    [InlineData("'Kind':'service-resolver','Redirect':{'Service':'other--bank'}", "")]
    [InlineData("'Kind':'service-resolver','Redirect':{'Service':'other--bank','Datacenter':'dc2'}", "")]
    [InlineData("'Kind':'service-resolver','Failover':{'*':{'Service':'other--bank'}}", "db")]
    [InlineData("'Kind':'service-splitter','Splits':[{'Weight':50},{'Weight':50,'Service':'other--bank'}]", "db")]
    [InlineData("'Kind':'service-router','Routes':[{'Destination':{'Service':'other--bank'}}]", "db")]
    public void A_discovery_chain_leads_to_no_service_beyond_the_reach_of_its_backend(string entry, string remaining)
    {
        ProxyFeed feed = Web.Feed(Entries(Http, $"{{'Name':'db',{entry}}}"));

        Assert.Equal(remaining, ServicesWith(new() { Suffixes = ["--shop"] }));
        Assert.Equal($"{remaining} other--bank".Trim(), ServicesWith(new() { Suffixes = ["--shop", "--bank"] }));
        Assert.Equal($"{remaining} other--bank".Trim(), ServicesWith(reach: null));

        string ServicesWith(GatewayReach? reach) => string.Join(
            ' ',
            ConfigCompiler.CompileBackends(feed, [InMesh("db") with { Reach = reach }]).Clusters
                .Select(cluster => cluster.Query.Name).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_backend_does_not_share_the_reach_of_another_one()
    {
        Backends.Add(InMesh("db") with { Name = "limited", Reach = new() });
        Backends.Add(InMesh("db") with { Name = "granted", Reach = new() { Services = [new() { Name = "other" }] } });
        UseMesh(await AddServiceAsync(), Http, "{'Kind':'service-resolver','Name':'db','Redirect':{'Service':'other'}}");
        Serve(Rule("granted", "'Match':{'PathExact':'/granted'}"), Rule("limited"));

        Assert.StartsWith("503", await GetAsync());
        Assert.Contains("cause='not_permitted'", await MetricsAsync());
    }

    [Fact]
    public async Task Status_metrics_and_access_log_name_the_backends()
    {
        await AddBackendAsync("shop/cart:80");
        Backends.Add(Fixed("idle"));
        AccessLogs = new() { Enabled = true, TextFormat = "%RESPONSE_CODE% %UPSTREAM_CLUSTER%" };
        Serve(Rule("shop/cart:80", "'Match':{'PathExact':'/'}"), Rule("idle", "'Match':{'PathExact':'/idle'}"), Rule("missing"));

        Assert.StartsWith("200", await GetAsync());
        Assert.StartsWith("500", await GetAsync("/x"));

        ServiceStatus status = Web.Plane.Status()!;
        Assert.Equal("for- (*:8080)", Assert.Single(status.Listeners).Destination);
        Assert.Equal(["shop/cart:80", "idle", "500"], status.Rules.Select(rule => rule.Action.Split(": ")[0]));
        Assert.Equal(["idle the backend has no ready endpoint", "shop/cart:80 "], status.Targets.Select(it => $"{it.Name} {it.Problem}"));
        Assert.Empty(status.Routes);
        Assert.Contains("source='web',destination='shop/cart:80',code='200',grpc_status=''} 1", await MetricsAsync());
        Assert.Contains("cause='proxy_configuration_error'} 1", await MetricsAsync());
        await Eventually.TrueAsync(() => Encoding.UTF8.GetString(Output.ToArray()) == "200 shop/cart:80\n500 \n", "both are logged");
    }
}
