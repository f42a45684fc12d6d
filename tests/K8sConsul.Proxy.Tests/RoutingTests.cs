using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests;

[CiTier]
public sealed class RoutingTests : MeshTest
{
    [Fact]
    public async Task A_route_picks_the_service_and_rewrites_path_and_headers()
    {
        await AddServiceAsync();
        await AddServiceAsync(context => TestServer.Echo($"{context.Request.Host}:{context.Request.Headers["a"]}")(context), "api");
        Apply(Http, """
            {'Kind':'service-router','Name':'db','Routes':[{'Match':{'HTTP':{'PathPrefix':'/api'}},'Destination':{'Service':'api',
            'PrefixRewrite':'/v1/','RequestHeaders':{'Set':{'a':'new'}},'ResponseHeaders':{'Add':{'b':'1'},'Remove':['server']}}}]}
            """);

        Assert.Equal("200 db GET /other", await CallAsync("GET /other"));
        Assert.Equal("200 db:new GET /v1/x?q", await CallAsync("GET /apix?q", "a: old\r\n"));
        Assert.StartsWith("400", await CallAsync("GET /api../admin"));
        using HttpResponseMessage response = await Client.GetAsync("/api");
        Assert.Equal(["1"], response.Headers.GetValues("b"));
        Assert.Empty(response.Headers.Server);
    }

    [Fact]
    public async Task A_splitter_divides_the_requests_of_one_connection_among_subsets()
    {
        (await AddServiceAsync(TestServer.Echo("v1"))).Filter = "v1 in Service.Tags";
        (await AddServiceAsync(TestServer.Echo("v2"))).Filter = "v2 in Service.Tags";
        Apply(
            Http,
            "{'Kind':'service-resolver','Name':'db','Subsets':{'a':{'Filter':'v1 in Service.Tags'},'b':{'Filter':'v2 in Service.Tags'}}}",
            "{'Kind':'service-splitter','Name':'db','Splits':[{'Weight':90,'ServiceSubset':'a'},{'Weight':10,'ServiceSubset':'b'}]}");
        Route route = Web.Plane.Config!.Listeners.OfType<UpstreamListenerConfig>().Single().Upstream.Routes[0];
        var random = new Random(1);

        Assert.InRange((await GetManyAsync(300)).Count(name => name == "v2"), 1, 90);
        Assert.InRange(Enumerable.Range(0, 100_000).Count(_ => route.Choose(random).Weight < 50), 9_700, 10_300);
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("http")]
    public async Task A_call_passes_over_dead_proxies_and_dead_applications_to_the_failover_target(string protocol)
    {
        AddSidecar("db", Ports.Take());
        await AddSidecar("db", 0).Plane.DisposeAsync();
        (await AddServiceAsync()).IsHealthy = false;
        await AddServiceAsync(name: "backup");
        Apply(Http.Replace("http", protocol), "{'Kind':'service-resolver','Name':'db','Failover':{'*':{'Service':'backup'}}}");

        using HttpResponseMessage response = await Client.PostAsync("/", new StringContent("order"));

        Assert.Equal("backup POST / order", await response.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("", 10, 1)]
    [InlineData("'NumRetries':2,'RetryOnStatusCodes':[503]", 10, 3)]
    [InlineData("'RetryOn':['gateway-error']", 10, 2)]
    [InlineData("'NumRetries':2,'RetryOnConnectFailure':true", 10, 1)]
    [InlineData("'NumRetries':2,'RetryOn':['5xx']", 100_000, 1)]
    public async Task A_request_that_the_application_received_is_repeated_only_as_the_route_says(string retry, int bytes, int attempts)
    {
        int seen = 0;
        await AddServiceAsync(context =>
        {
            context.Response.StatusCode = 503;
            context.Response.Headers["x-consul-unprocessed"] = "1";
            return TestServer.Echo($"{++seen}")(context);
        });
        Apply(Http, RouteAll(retry));
        string body = new('x', bytes);

        using HttpResponseMessage response = await SkipPausesAsync(Client.PostAsync("/", new StringContent(body)));

        Assert.Equal($"{attempts} POST / {body}", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task One_connect_timeout_frees_all_requests_that_wait_for_a_silent_instance()
    {
        Sidecar silent = AddSidecar("db", 0);
        await silent.Plane.DisposeAsync();
        using var port = new TcpListener(IPAddress.Loopback, silent.Port);
        port.Start();
        Apply(Http);
        Task<string[]> calls = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => CallAsync()));
        using Socket accepted = await port.AcceptSocketAsync().InTimeAsync();

        Time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(["503 upstream connect error"], (await calls).Distinct());
    }

    [Fact]
    public async Task A_slow_request_fills_the_limit_until_it_times_out()
    {
        var arrived = new TaskCompletionSource();
        await AddServiceAsync(context =>
            arrived.TrySetResult() ? Task.Delay(Timeout.Infinite, context.RequestAborted) : Task.CompletedTask);
        Web.UpstreamConfig["limits"] = new Dictionary<string, object?> { ["max_concurrent_requests"] = 1 };
        Apply(Http, RouteAll("'RequestTimeout':'2s'"));
        Task<string> slow = CallAsync();
        await arrived.Task.InTimeAsync();

        Assert.Equal("503 upstream overflow", await CallAsync());
        Time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal("504 upstream request timeout", await slow);
        Assert.Equal("200 ", await CallAsync());
    }

    [Fact]
    public async Task A_failing_instance_is_ejected_for_longer_each_time()
    {
        await AddServiceAsync();
        await AddServiceAsync(context =>
        {
            context.Response.StatusCode = 500;
            return context.Response.WriteAsync("bad", context.RequestAborted);
        });
        Apply(Http);

        // The second ejection lasts a minute, so the third round has only its probe.
        foreach (int failures in new[] { 5, 5, 1 })
        {
            Assert.Equal(failures, (await GetManyAsync(20)).Count(name => name == "bad"));
            Time.Advance(TimeSpan.FromSeconds(30));
        }
    }

    [Fact]
    public async Task An_issued_cookie_keeps_a_client_on_one_instance()
    {
        await AddServiceAsync(TestServer.Echo("a"));
        await AddServiceAsync(TestServer.Echo("b"));
        Apply(Http, """
            {'Kind':'service-resolver','Name':'db','LoadBalancer':{'Policy':'maglev',
            'HashPolicies':[{'Field':'cookie','FieldValue':'id','CookieConfig':{'Session':true}}]}}
            """);

        Assert.Single((await GetManyAsync(30)).Distinct());
    }

    /// <summary>The worst order: each instance stops while the catalog still lists it.</summary>
    [Fact]
    public async Task No_request_fails_or_runs_twice_through_a_rollout()
    {
        int received = 0;
        List<Sidecar> instances = [];
        for (int i = 0; i < 7; i++)
        {
            instances.Add(await AddServiceAsync(context => TestServer.Echo($"{Interlocked.Increment(ref received)}")(context)));
        }

        Apply(Http);
        Task rollout = RollAsync();
        int[] sent = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => LoadAsync()));
        await rollout;
        Assert.Equal(sent.Sum(), received);

        async Task RollAsync()
        {
            foreach (Sidecar instance in instances.Skip(1))
            {
                int before = received;
                await Eventually.TrueAsync(() => received > before + 30, "requests flow");
                await instance.Plane.DrainAsync(inboundOnly: true).InTimeAsync();
            }
        }

        async Task<int> LoadAsync()
        {
            int count = 0;
            for (; !rollout.IsCompleted; count++)
            {
                using HttpResponseMessage response = await Client.PostAsync("/", new StringContent("order"));
                Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            }

            return count;
        }
    }
}
