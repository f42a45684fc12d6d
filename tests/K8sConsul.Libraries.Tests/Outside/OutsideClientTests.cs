using System.Text;
using Reply = K8sConsul.Outside.Tests.MockService.Reply;

namespace K8sConsul.Outside.Tests;

public sealed class OutsideClientTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly OutsideClient _client;

    public OutsideClientTests() => _client = new OutsideClient(new OutsideOptions { Jitter = null, ResponseBytesMax = 16 }, _time);

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task A_read_is_repeated_twice_with_growing_pauses_and_the_last_response_is_returned()
    {
        await using MockService service = await MockService.StartAsync(new Reply(500), new Reply(502), new Reply(503, "sealed"));

        Task<OutsideResponse> sending = SendAsync(HttpMethod.Get, service.Address);
        await PassPauseAsync(seconds: 1);
        await PassPauseAsync(seconds: 2);

        OutsideResponse response = await sending.InTimeAsync();
        Assert.Equal((503, "sealed"), (response.StatusCode, Encoding.UTF8.GetString(response.Body.Span)));
        Assert.Equal(["K8sConsul", "K8sConsul", "K8sConsul"], service.Requests.Select(static seen => seen.Headers["User-Agent"]));
    }

    [Theory]
    [InlineData("7")]
    [InlineData("Fri, 20 Nov 2026 09:00:07 GMT")]
    public async Task A_write_that_was_rate_limited_is_repeated_whole_when_the_server_says(string retryAfter)
    {
        await using MockService service = await MockService.StartAsync(new Reply(429, RetryAfter: retryAfter), new Reply(200));

        Task<OutsideResponse> sending = SendAsync(HttpMethod.Post, service.Address);
        await PassPauseAsync(seconds: 7);

        Assert.True((await sending.InTimeAsync()).IsSuccess);
        Assert.Equal(["a=b+%26", "a=b+%26"], service.Requests.Select(static seen => seen.Body));
    }

    [Theory]
    [InlineData("POST", 500, null)]
    [InlineData("POST", 503, "1")]
    [InlineData("GET", 501, null)]
    [InlineData("GET", 403, null)]
    [InlineData("GET", 429, "10")]
    [InlineData("GET", 503, "Fri, 31 Dec 9999 23:59:59 GMT")]
    public async Task A_repeat_that_is_unsafe_useless_or_too_late_is_not_made(string method, int status, string? retryAfter)
    {
        await using MockService service = await MockService.StartAsync(new Reply(status, RetryAfter: retryAfter));

        Assert.Equal(status, (await SendAsync(new HttpMethod(method), service.Address).InTimeAsync()).StatusCode);
        Assert.Single(service.Requests);
    }

    [Fact]
    public async Task A_write_that_found_no_server_is_repeated()
    {
        string address = $"http://127.0.0.1:{Ports.Take()}";
        Task<OutsideResponse> sending = SendAsync(HttpMethod.Post, address);
        await Eventually.TrueAsync(() => _time.Armed == 2, "the client pauses");

        await using MockService service = await MockService.StartAtAsync(address, new Reply(200));
        await PassPauseAsync(seconds: 1);

        Assert.True((await sending.InTimeAsync()).IsSuccess);
    }

    [Theory]
    [InlineData("GET", 1)]
    [InlineData("POST", 2)]
    public async Task Only_a_repeatable_request_reuses_a_connection(string method, int connections)
    {
        await using MockService service = await MockService.StartAsync(new Reply(200));

        await SendAsync(new HttpMethod(method), service.Address);
        await SendAsync(new HttpMethod(method), service.Address);

        Assert.Equal(connections, service.Requests.DistinctBy(static seen => seen.Connection, StringComparer.Ordinal).Count());
    }

    [Fact]
    public async Task Only_a_request_without_secrets_follows_a_redirect_to_another_origin()
    {
        await using MockService other = await MockService.StartAsync(new Reply(200));
        await using MockService service = await MockService.StartAsync(new Reply(307, Location: other.Address + "/moved?code=1"));

        OutsideException refusal = await Assert.ThrowsAsync<OutsideException>(() => SendAsync(HttpMethod.Post, service.Address));
        Assert.True((await SendAsync(HttpMethod.Get, service.Address)).IsSuccess);

        Assert.Equal("GET /moved?code=1", Assert.Single(other.Requests).Line);
        Assert.DoesNotContain("code=1", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_loop_of_redirects_ends()
    {
        await using MockService service = await MockService.StartAsync(new Reply(302, Location: "/again"));

        await Assert.ThrowsAsync<OutsideException>(() => SendAsync(HttpMethod.Get, service.Address));

        Assert.Equal(RedirectRule.RedirectsMax + 1, service.Requests.Count);
    }

    [Fact]
    public async Task A_response_that_is_too_large_fails_at_once()
    {
        await using MockService service = await MockService.StartAsync(new Reply(200, new string('x', 17)));

        await Assert.ThrowsAsync<OutsideException>(() => SendAsync(HttpMethod.Get, service.Address).InTimeAsync());

        Assert.Single(service.Requests);
    }

    [Theory]
    [InlineData("https://a.test", "/v1//a b/", "https://a.test/v1/a%20b")]
    [InlineData("https://a.test:8200//base%20x/", "a?b#c/%2F", "https://a.test:8200/base%20x/a%3Fb%23c/%252F")]
    [InlineData("http://[::1]:1/", "//other.test/a", "http://[::1]:1/other.test/a")]
    public void A_joined_path_is_clean_and_stays_below_the_address(string address, string path, string expected) =>
        Assert.Equal(expected, OutsideUrl.Join(new Uri(address), path).AbsoluteUri);

    private Task<OutsideResponse> SendAsync(HttpMethod method, string url) => _client.SendAsync(
        new OutsideRequest(method, new Uri(url)) { Body = method == HttpMethod.Get ? null : OutsideBody.Form([new("a", "b &")]) },
        TestContext.Current.CancellationToken);

    /// <summary>One timer is the request's timeout, and the other is the pause.</summary>
    private async Task PassPauseAsync(int seconds)
    {
        await Eventually.TrueAsync(() => _time.Armed == 2, "the client pauses");
        Assert.Equal(TimeSpan.FromSeconds(seconds), _time.NextDue);
        _time.Advance(TimeSpan.FromSeconds(seconds));
    }
}
