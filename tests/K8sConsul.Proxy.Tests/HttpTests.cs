using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests;

public sealed class HttpTests : MeshTest
{
    [Theory]
    [InlineData("http", "http")]
    [InlineData("http", "tcp")]
    [InlineData("tcp", "http")]
    public async Task A_large_body_passes_whichever_proxy_learns_the_protocol_first(string caller, string callee)
    {
        (await AddServiceAsync()).Config["protocol"] = callee;
        Apply(Http.Replace("http", caller));
        string body = new Random(1).GetHexString(3_000_000);

        using HttpResponseMessage response = await Client.PostAsync("/up?a=%2F", new StringContent(body));

        Assert.Equal("db POST /up?a=%2F " + body, await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Grpc_keeps_its_trailers_and_gets_a_denial_as_a_status()
    {
        await AddServiceAsync(
            async context =>
            {
                await context.Request.Body.CopyToAsync(context.Response.Body, context.RequestAborted);
                context.Response.AppendTrailer("grpc-status", "0");
            },
            http2: true);
        Apply(Grpc, DenyIf("'PathExact':'/Db/Drop'"));
        (Client.DefaultRequestVersion, Client.DefaultVersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        using var message = new StringContent("message") { Headers = { ContentType = new("application/grpc") } };

        using HttpResponseMessage allowed = await Client.PostAsync("/Db/Get", message);
        using HttpResponseMessage denied = await Client.PostAsync("/Db/Drop", message);

        Assert.Equal("message", await allowed.Content.ReadAsStringAsync());
        Assert.Equal(["0"], allowed.TrailingHeaders.GetValues("grpc-status"));
        Assert.Equal(["7"], denied.Headers.GetValues("grpc-status"));
    }

    [Fact]
    public async Task A_truncated_small_response_is_an_error()
    {
        await AddServiceAsync(context =>
        {
            context.Response.ContentLength = 10;
            return context.Response.WriteAsync("half", context.RequestAborted);
        });
        Apply(Http);

        Assert.Equal("503 upstream reset before headers", await CallAsync());
    }

    [Fact]
    public async Task A_caller_that_goes_away_cancels_the_request_in_the_application()
    {
        var arrived = new TaskCompletionSource<Task>();
        await AddServiceAsync(context =>
        {
            arrived.SetResult(Task.Delay(Timeout.Infinite, context.RequestAborted));
            return arrived.Task.Unwrap();
        });
        Apply(Http);
        Stream caller = await ConnectAsync(Web.UpstreamPort);
        await caller.WriteAsync("GET / HTTP/1.1\r\nHost: db\r\n\r\n"u8.ToArray());
        Task waiting = await arrived.Task.InTimeAsync();

        await caller.DisposeAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.InTimeAsync());
    }

    [Fact]
    public async Task A_request_is_counted_logged_and_traced()
    {
        var trace = ActivityTraceId.CreateRandom();
        ConcurrentBag<Activity> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == ProxyHost.TraceSource,
            Sample = (ref options) => options.Parent.TraceId == trace ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = spans.Add,
        };
        ActivitySource.AddActivityListener(listener);
        string? parent = null;
        Sidecar db = await AddServiceAsync(context =>
        {
            parent = context.Request.Headers.TraceParent;
            return Task.CompletedTask;
        });
        db.Proxy = db.Proxy with { AccessLogs = new() { Enabled = true } };
        Apply(Http);

        await CallAsync("GET /a?secret=1", $"traceparent: 00-{trace}-0123456789abcdef-01\r\nUser-Agent: \",\"x\r\n");
        await Eventually.TrueAsync(() => spans.Count == 2 && Output.Length > 0, "the request is recorded");
        await Runtime.AccessLog.DisposeAsync();

        Activity inbound = Assert.Single(spans, span => span.Id == parent);
        Assert.Equal("0123456789abcdef", Assert.Single(spans, span => span.SpanId == inbound.ParentSpanId).ParentSpanId.ToString());
        Assert.Contains(
            "requests_total{direction='inbound',source='web',destination='db',code='200',grpc_status=''} 1", await MetricsAsync());
        var line = JsonElement.Parse(Output.ToArray());
        Assert.Equal(200, line.GetProperty("response_code").GetInt32());
        Assert.Equal(["web", "/a", "\",\"x"], new[] { "source", "path", "user_agent" }.Select(name => line.GetProperty(name).ToString()));
    }

    [Fact]
    public async Task The_caller_s_access_log_tells_a_denial_from_a_response_of_the_application()
    {
        await AddServiceAsync();
        Web.Proxy = Web.Proxy with { AccessLogs = new() { Enabled = true } };
        Apply(Http, DenyWeb);

        Assert.StartsWith("403", await CallAsync());
        await Eventually.TrueAsync(() => Output.Length > 0, "the request is recorded");
        await Runtime.AccessLog.DisposeAsync();

        Assert.StartsWith("the destination's proxy has refused it: ", JsonElement.Parse(Output.ToArray()).GetProperty("cause").GetString());
    }
}
