using System.Collections.Concurrent;
using System.Net;
using System.Text;
using K8sConsul.Proxy.Gateways.Api;
using Microsoft.AspNetCore.Http;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

[CiTier]
public sealed class MirrorTests : GatewayTest
{
    private const string ToMirror = "'Mirrors':[{'Backend':'m','Numerator':1,'Denominator':1}]";

    private readonly ConcurrentQueue<string> _copies = new();

    [Theory]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [InlineData(true, false)]
    public async Task Each_mirror_gets_the_request_once_with_only_the_filters_of_the_rule(bool http2, bool hasLength)
    {
        int attempts = 0;
        await AddBackendAsync("a", async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            context.Response.StatusCode = ++attempts == 1 ? 503 : 200;
        });
        await AddBackendAsync("m", Record("m"));
        await AddBackendAsync("n", Record("n"), http2: true);
        Serve(Rule("", "'Filters':{'RequestHeaders':{'Set':{'A':'rule'}},'Path':{'Value':'/new'}},'Retry':{'RetryOn':['5xx']},"
            + "'Targets':[{'Backend':'a','Weight':1,'Filters':{'RequestHeaders':{'Set':{'A':'backend'}}}}],"
            + "'Mirrors':[{'Backend':'m','Numerator':1,'Denominator':1},{'Backend':'n','Numerator':5,'Denominator':5}]"));
        string body = string.Join(',', Enumerable.Range(0, 10_000));

        Assert.Equal(HttpStatusCode.OK, await SkipPausesAsync(PostAsync(Encoding.ASCII.GetBytes(body), http2, hasLength)));

        await CopiesEndAsync();
        Assert.Equal([$"m POST /new rule {body}", $"n POST /new rule {body}"], _copies.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_share_of_zero_or_a_missing_backend_gets_nothing()
    {
        await AddBackendAsync("a");
        await AddBackendAsync("m", Record("m"));
        Serve(Rule("a", "'Mirrors':[{'Backend':'m','Numerator':0,'Denominator':100},{'Backend':'gone','Numerator':1,'Denominator':1}]"));

        Assert.Equal("200 a GET /", await GetAsync());

        await CopiesEndAsync();
        Assert.Empty(_copies);
        Assert.Contains(Web.Plane.Config!.Warnings, warning => warning.Contains("a mirror gets no requests", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_mirror_that_hangs_delays_nobody_and_its_copy_ends_with_a_timeout()
    {
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await AddBackendAsync("a");
        await AddBackendAsync("m", context =>
        {
            arrived.SetResult();
            return Task.Delay(Timeout.Infinite, context.RequestAborted);
        });
        Serve(Rule("a", ToMirror));

        Assert.Equal("200 a GET /", await GetAsync());
        await arrived.Task.InTimeAsync();
        Assert.NotEqual(0, Runtime.MirrorBudget.Taken);

        Time.Advance(TimeSpan.FromSeconds(31));
        await CopiesEndAsync();
        Assert.Contains("http_response_timeout", await MetricsAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(RequestCopies.BodyBytesMax + 1, true, 0)]
    [InlineData(RequestCopies.BodyBytesMax + 1, false, 0)]
    [InlineData(0, true, 1)]
    [InlineData(100_000, true, 50_000)]
    public async Task A_request_that_does_not_fit_is_forwarded_but_not_copied(int length, bool hasLength, int roomLeft)
    {
        await AddBackendAsync("a", context => context.Request.Body.CopyToAsync(Stream.Null));
        await AddBackendAsync("m", Record("m"));
        Serve(Rule("a", ToMirror));
        long others = roomLeft == 0 ? 0 : Runtime.MirrorBudget.BytesMax - roomLeft;
        Assert.True(Runtime.MirrorBudget.TryTake(others));

        Assert.Equal(HttpStatusCode.OK, await PostAsync(new byte[length], http2: false, hasLength));

        Assert.Equal(others, Runtime.MirrorBudget.Taken);
        Assert.Empty(_copies);
        Assert.Contains("'mirror_skipped'} 1", await MetricsAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'AllowedAddresses':['192.0.2.1']", 403)]
    [InlineData("'Limits':{'MaxRequestBytes':50000}", 413)]
    public async Task A_refused_request_is_not_copied(string restriction, int status)
    {
        await AddBackendAsync("a");
        await AddBackendAsync("m", Record("m"));
        Serve(Rule("a", $"{ToMirror},{restriction}"));

        Assert.Equal(status, (int)await PostAsync(new byte[50_001], http2: false, hasLength: false));

        await CopiesEndAsync();
        Assert.Empty(_copies);
    }

    private RequestDelegate Record(string name) => async context =>
    {
        HttpRequest request = context.Request;
        using var body = new StreamReader(request.Body);
        _copies.Enqueue($"{name} {request.Method} {request.Path} {request.Headers["A"]} {await body.ReadToEndAsync()}");
        context.Response.StatusCode = 503;
    };

    private Task CopiesEndAsync() => Eventually.TrueAsync(() => Runtime.MirrorBudget.Taken == 0, "all copies have ended");
}
