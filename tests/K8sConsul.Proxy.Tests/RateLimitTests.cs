using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

/// <summary>The <c>RateLimits</c> of service-defaults, at the sidecar of <c>db</c>.</summary>
[CiTier]
public sealed class RateLimitTests : MeshTest
{
    [Fact]
    public async Task The_first_matching_route_replaces_the_limit_of_the_instance()
    {
        await AddServiceAsync();
        string limits = Limits(
            "'RequestsPerSecond':1,'RequestsMaxBurst':2,"
            + "'Routes':[{'PathExact':'/a/b','RequestsPerSecond':3},{'PathPrefix':'/a','RequestsPerSecond':1}]");
        Apply(Http, limits);

        Assert.Equal("200 429", await StatusesAsync("/a", "/x/../a/c"));
        Assert.Equal("200 200 200 429", await StatusesAsync("/a/b", "/a/b", "/a/b", "/a/b"));
        Assert.Equal("200 200 429", await StatusesAsync("/", "/x", "/y"));

        Apply(Http, limits);
        Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("200 429", await StatusesAsync("/", "/"));
    }

    [Fact]
    public async Task No_spelling_of_a_path_evades_the_limit_of_its_route()
    {
        await AddServiceAsync();
        Apply(Http, Limits("'Routes':[{'PathExact':'/report','RequestsPerSecond':1},{'PathPrefix':'/','RequestsPerSecond':9}]"));

        Assert.Equal("200 429 429 429 200", await StatusesAsync("/report", "//report", "/report;a", "/%2Freport", "//other"));
    }

    [Theory]
    [InlineData("/Report")]
    [InlineData("/report/")]
    [InlineData("/a/..%2freport")]
    [InlineData("/a/..;/Report")]
    [InlineData("/a//..%2f..%2freport")]
    public async Task Another_spelling_counts_against_the_route_and_against_its_own_limit(string path)
    {
        Sidecar db = await AddServiceAsync();
        string limits = Limits("'RequestsPerSecond':2,'Routes':[{'PathExact':'/report','RequestsPerSecond':1}]");
        Apply(Http, limits);
        Assert.Equal("200 429 429 200 429", await StatusesAsync(path, path, "/report", "/", "/"));

        db.Config["exact_guards"] = true;
        Apply(Http, limits);
        Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("200 200 429 200", await StatusesAsync(path, path, path, "/report"));
    }

    [Fact]
    public async Task No_spelling_gets_the_higher_limit_of_a_route()
    {
        await AddServiceAsync();
        Apply(Http, Limits("'RequestsPerSecond':1,'Routes':[{'PathPrefix':'/fast','RequestsPerSecond':9}]"));

        Assert.Equal("200 429 429 200", await StatusesAsync("/Fast", "/Fast", "/fast/..%2fother", "/fast"));
    }

    [Fact]
    public async Task A_denied_request_takes_no_token()
    {
        await AddServiceAsync();
        Apply(Http, Limits("'RequestsPerSecond':1"), DenyIf("'PathExact':'/admin'"));

        Assert.Equal("403 403 200 429", await StatusesAsync("/admin", "/admin", "/", "/"));
    }

    [Fact]
    public async Task A_route_can_retry_a_limited_request()
    {
        await AddServiceAsync();
        Apply(Http, Limits("'RequestsPerSecond':1"), RouteAll("'NumRetries':1,'RetryOn':['envoy-ratelimited']"));

        Assert.Equal("200 429", await SkipPausesAsync(StatusesAsync("/", "/")));
        Assert.Contains("'rate_limited'} 2", await MetricsAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_sidecar_of_a_TCP_service_warns()
    {
        Sidecar db = await AddServiceAsync();

        Apply(Limits("'RequestsPerSecond':1"));

        Assert.Contains("the RateLimits of db have no effect, because its protocol is tcp", db.Plane.Config!.Warnings);
    }

    private static string Limits(string members) =>
        "{'Kind':'service-defaults','Name':'db','RateLimits':{'InstanceLevel':{" + members + "}}}";

    private async Task<string> StatusesAsync(params string[] paths)
    {
        List<string> statuses = [];
        foreach (string path in paths)
        {
            statuses.Add((await CallAsync($"GET {path}"))[..3]);
        }

        return string.Join(' ', statuses);
    }
}
