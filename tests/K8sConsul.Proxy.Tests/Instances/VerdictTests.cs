using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests.Instances;

/// <summary>Which calls count against an instance, and which are repeated.</summary>
public sealed class VerdictTests : MeshTest
{
    private const int Calls = 6;

    private static readonly TimeSpan _second = TimeSpan.FromSeconds(1);

    /// <summary>Gets the name of the instance at each request.</summary>
    private readonly Channel<string> _arrivals = Channel.CreateUnbounded<string>();

    private string[] Ejections => [.. Log.Lines.Where(line => line.Contains("Instance ejected"))];

    [Fact]
    public async Task An_instance_is_ejected_and_reported_when_gRPC_deadlines_expire_only_there()
    {
        await AddServiceAsync(Hanging(), http2: true);
        await AddServiceAsync(Answering(), http2: true);
        Apply(Grpc);

        int expired = 0;
        for (int i = 0; i < 4 * Calls; i++)
        {
            Task<string> call = CallGrpcAsync("1S");
            bool hangs = await NextArrivalAsync() == "hanging";
            Time.Advance(hangs ? _second : TimeSpan.Zero);
            Assert.Equal(hangs ? "4" : "0", await call);
            expired += hangs ? 1 : 0;
        }

        Assert.Equal(6, expired);
        Assert.Matches(@"failed_requests_total\{direction='outbound'.*\} 6\n", await MetricsAsync());
        Assert.Contains("callers gave up waiting for it", Assert.Single(Ejections));
        Assert.Contains("callers gave up", Assert.Single(Web.Plane.Jobs.Read().Jobs, job => job.Name == JobKinds.Ejection.Name).Error);
        Time.Advance(30 * _second);
        Assert.DoesNotContain(Web.Plane.Jobs.Read().Jobs, job => job.Name == JobKinds.Ejection.Name);
    }

    [Theory]
    [InlineData("1S", "'RequestTimeout':'9s'", 0)]
    [InlineData("9S", "'RequestTimeout':'1s'", 1)]
    [InlineData("9S", "'AttemptTimeout':'1s'", 1)]
    [InlineData("9S", "'ResponseHeaderTimeout':'1s'", 1)]
    [InlineData("9S", "'IdleTimeout':'1s'", 0)]
    public async Task Only_the_timeouts_of_a_request_and_an_attempt_eject_the_only_instance(string deadline, string route, int ejections)
    {
        await AddServiceAsync(Hanging(), http2: true);
        Apply(Grpc, RouteAll(route));

        for (int i = 0; i < Calls; i++)
        {
            Task<string> call = CallGrpcAsync(deadline);
            await NextArrivalAsync();
            Time.Advance(_second);
            if (route.Contains("IdleTimeout") || route.Contains("ResponseHeaderTimeout"))
            {
                // The proxy may note the request's progress only after it has arrived, which starts these timeouts again.
                await Time.AdvanceThroughTimersAsync(_second, call);
            }

            Assert.Equal("4", await call);
        }

        Assert.Equal(ejections, Ejections.Length);
    }

    [Theory]
    [InlineData("deny", 0)]
    [InlineData("idle at the caller", 0)]
    [InlineData("idle at the callee", 0)]
    [InlineData("request timeout at the callee", 1)]
    public async Task Streams_that_a_proxy_ends_by_its_own_decision_eject_nothing(string end, int ejections)
    {
        Sidecar db = await AddServiceAsync(async context =>
        {
            await context.Response.WriteAsync("begun", context.RequestAborted);
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        });
        db.Config["local_idle_timeout_ms"] = end == "idle at the callee" ? 1000 : 0;
        db.Config["local_request_timeout_ms"] = end == "request timeout at the callee" ? 1000 : 0;
        string router = RouteAll(end == "idle at the caller" ? "'IdleTimeout':'1s'" : "");
        Apply(Http, router);
        Stream[] streams = await Task.WhenAll(Enumerable.Range(0, Calls).Select(_ => Client.GetStreamAsync("/export")));
        await Task.WhenAll(streams.Select(stream => stream.ReadExactlyAsync(new byte[5]).AsTask()));

        Apply(end == "deny" ? [Http, router, DenyIf("'PathPrefix':'/export'")] : [Http, router]);
        Task ended = Task.WhenAll(streams.Select(stream => Assert.ThrowsAnyAsync<IOException>(() => stream.CopyToAsync(Stream.Null))));
        await Time.AdvanceThroughTimersAsync(end == "deny" ? TimeSpan.Zero : _second, ended);

        Assert.Equal(ejections, Ejections.Length);
    }

    [Fact]
    public async Task The_timeout_for_response_headers_cuts_neither_an_upload_nor_a_download()
    {
        var mayEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await AddServiceAsync(async context =>
        {
            await context.Request.Body.ReadExactlyAsync(new byte[1], context.RequestAborted);
            _arrivals.Writer.TryWrite("upload");
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            await context.Response.WriteAsync("begun ", context.RequestAborted);
            await mayEnd.Task;
            await context.Response.WriteAsync("ended", context.RequestAborted);
        });
        Apply(Http, RouteAll("'ResponseHeaderTimeout':'1s'"));
        var upload = new Pipe();
        await upload.Writer.WriteAsync("a"u8.ToArray());
        using var request = new HttpRequestMessage(HttpMethod.Post, "/export") { Content = new PipeContent(upload.Reader) };
        Task<HttpResponseMessage> sending = Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        await NextArrivalAsync();
        Time.Advance(10 * _second);
        await upload.Writer.CompleteAsync();
        using HttpResponseMessage response = await sending;
        Time.Advance(10 * _second);
        mayEnd.SetResult();

        Assert.Equal("begun ended", await response.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("AttemptTimeout")]
    [InlineData("ResponseHeaderTimeout")]
    public async Task An_attempt_that_times_out_is_repeated_at_another_instance(string timeout)
    {
        await AddServiceAsync(Hanging());
        await AddServiceAsync(Answering());
        Apply(Http, RouteAll($"'{timeout}':'200ms','RetryOn':['reset']"));

        List<string> reached = [];
        while (!reached.Contains("hanging"))
        {
            Task<string> call = CallAsync();
            reached.Add(await NextArrivalAsync());
            if (reached[^1] == "hanging")
            {
                Time.Advance(_second / 5);
            }

            Assert.StartsWith("200", await SkipPausesAsync(call));
        }
    }

    [Fact]
    public async Task A_budget_limits_retries_to_a_share_of_the_requests()
    {
        int attempts = 0;
        await AddServiceAsync(context =>
        {
            Interlocked.Increment(ref attempts);
            context.Response.StatusCode = 503;
            return TestServer.Echo("busy")(context);
        });
        Apply(Http, RouteAll("'NumRetries':3,'RetryOn':['5xx']"), "{'Kind':'service-resolver','Name':'db','RetryBudget':{'Percent':20}}");

        for (int i = 0; i < 20; i++)
        {
            Assert.Equal("503 busy GET /", await SkipPausesAsync(CallAsync()));
        }

        Assert.Equal(24, attempts);
        Assert.Contains("the response had the status 503", Ejections[0]);
        Assert.Contains("retries_refused_total", await MetricsAsync());
    }

    private Task<string> NextArrivalAsync() => _arrivals.Reader.ReadAsync().AsTask().InTimeAsync();

    private RequestDelegate Hanging() => context =>
    {
        _arrivals.Writer.TryWrite("hanging");
        return Task.Delay(Timeout.Infinite, context.RequestAborted);
    };

    private RequestDelegate Answering() => context =>
    {
        _arrivals.Writer.TryWrite("answering");
        context.Response.Headers["grpc-status"] = "0";
        return Task.CompletedTask;
    };

    /// <returns>The gRPC status.</returns>
    private async Task<string> CallGrpcAsync(string timeout)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/shop.Shop/Get")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { { "grpc-timeout", timeout } },
            Content = new ByteArrayContent([]) { Headers = { ContentType = new("application/grpc") } },
        };
        using HttpResponseMessage response = await Client.SendAsync(request);
        return response.Headers.GetValues("grpc-status").Single();
    }

    /// <summary>Sends each part at once, which <see cref="StreamContent"/> does not.</summary>
    private sealed class PipeContent(PipeReader parts) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            parts.CopyToAsync(PipeWriter.Create(stream));

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
