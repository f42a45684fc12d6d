using System.Net;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Relaying;

namespace K8sConsul.Server.Tests.Relaying;

/// <summary>The source is a script, which also stands for releases of Consul that do not run here.</summary>
public sealed class SourceClientTests : IDisposable
{
    private static readonly ApiSource _caller = new("client", "dc1", "10.0.0.9");

    private readonly ScriptedSource _source = new();
    private readonly SourceClient _client;

    public SourceClientTests()
    {
        var limits = new ReadLimits(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(10));
        TimeProvider time = TimeProvider.System;
        _client = new SourceClient([new("http://a:1"), new("http://b:1")], _source, limits, MemoryBudget.OfProcess(time), time);
    }

    [Theory]
    [InlineData("kv/a b/../c?", "", "kv/a%20b/../c%3F?leader=")]
    [InlineData("catalog/nodes", "near=_agent&stale&cached&token=x", "catalog/nodes?near=client&stale=")]
    [InlineData("kv/a", "index=7&wait=1h&consistent", "kv/a?consistent=&index=7&wait=10m0s")]
    public async Task A_read_leaves_nothing_to_the_defaults_of_their_agent(string path, string query, string sent)
    {
        using ApiResponse response = await SendAsync("GET", path, query);
        Assert.Equal([$"a /v1/{sent} anonymous "], _source.Requests);
    }

    [Theory]
    [InlineData("", """{"Node":"client"}""")]
    [InlineData(" null", """{"Node":"client"}""")]
    [InlineData(" { }", """{"Node":"client"}""")]
    [InlineData("""{"node":"other"}""", """{"Node":"client","node":"other"}""")]
    [InlineData("[]", "[]")]
    public async Task A_session_belongs_to_the_callers_node_by_default(string body, string sent)
    {
        using ApiResponse response = await SendAsync("PUT", "session/create", body: body);
        Assert.EndsWith(" anonymous " + sent, Assert.Single(_source.Requests), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(" ")]
    [InlineData("a\nb")]
    public async Task A_token_that_a_header_would_change_is_unknown(string token)
    {
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => SendAsync("GET", "kv/a", token: token));
        Assert.Equal((RefusalCode.TokenNotFound, 0), (refused.Code, _source.Requests.Count));
    }

    [Fact]
    public async Task A_write_is_repeated_only_if_it_was_not_sent()
    {
        _source.Failures.Enqueue(new NotConnectedException("refused"));
        using ApiResponse response = await SendAsync("PUT", "kv/a");
        _source.Failures.Enqueue(new IOException("reset"));
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => SendAsync("PUT", "kv/a"));

        Assert.Equal("abb", string.Concat(_source.Requests.Select(request => request[0])));
        Assert.Equal("relaying to HashiCorp's Consul at b:1 failed: reset; the outcome of the write is unknown", refused.Message);
    }

    [Fact]
    public async Task A_blocking_query_that_was_cut_returns_the_present_data()
    {
        _source.Failures.Enqueue(new IOException("the response ended prematurely"));
        using ApiResponse response = await SendAsync("GET", "kv/a", "index=7");
        Assert.Equal((200, "b /v1/kv/a?leader= anonymous "), (response.Status, _source.Requests[1]));
    }

    [Fact]
    public async Task A_refusal_is_passed_on_but_a_redirect_to_another_key_is_not()
    {
        _source.Status = 400;
        using ApiResponse response = await SendAsync("PUT", "kv/a");
        Assert.Equal((400, "text"), (response.Status, Encoding.UTF8.GetString(response.Body.Span)));

        _source.Status = 301;
        await Assert.ThrowsAsync<ApiRefusedException>(() => SendAsync("DELETE", "kv/a//b"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("rpc error making call: rate limit exceeded, try again later or against a different server")]
    public async Task A_rate_limited_write_is_tried_at_each_address(string text)
    {
        (_source.Status, _source.Text) = (429, text);
        using ApiResponse response = await SendAsync("PUT", "kv/a");
        Assert.Equal((429, "ab"), (response.Status, string.Concat(_source.Requests.Select(request => request[0]))));
    }

    [Theory]
    [InlineData(429, "rate limit exceeded, try again later or against a different server", RefusalCode.RequestRateLimit)]
    [InlineData(
        503, "rate limit exceeded for operation that can only be performed by the leader, try again later", RefusalCode.WriteRateLimit)]
    public async Task The_rate_limits_of_current_releases_are_recognized(int status, string text, RefusalCode code)
    {
        (_source.Status, _source.Text) = (status, text);
        using ApiResponse response = await SendAsync("PUT", "kv/a");
        Assert.Equal(code, response.Code);
    }

    [Theory]
    [InlineData(403, 403)]
    [InlineData(404, 403)]
    [InlineData(500, 500)]
    public async Task A_token_that_is_not_found_is_no_outage(int theirs, int ours)
    {
        _source.Status = theirs;
        var tokens = new SourceTokens(_client, new RelayToken("unread"), _caller, TimeProvider.System);
        using ApiResponse response = await tokens.ResolveAsync("t", default);
        Assert.Equal(ours, response.Status);
    }

    [Theory]
    [InlineData("""["10.0.0.9:8300"]""", "belongs to another cluster")]
    [InlineData("[]", "knows no Raft peers")]
    [InlineData("<html>", "does not respond as the HTTP API")]
    public async Task An_address_gets_no_request_until_it_leads_to_the_servers_of_the_pool(string peers, string reason)
    {
        _client.RequireIdentityAsync = new SourceIdentity(_client, () => ["10.0.0.1:8300"], _caller, TimeProvider.System).RequireAsync;
        _source.Text = peers;
        Assert.Contains(reason, (await Assert.ThrowsAsync<ApiRefusedException>(() => SendAsync("PUT", "kv/a"))).Message);
        Assert.All(_source.Requests, request => Assert.Contains("/v1/status/peers", request));

        _source.Text = """["10.0.0.1:8300"]""";
        using ApiResponse response = await SendAsync("PUT", "kv/a");
        Assert.Contains("/v1/kv/a", _source.Requests[^1]);
    }

    [Fact]
    public async Task An_address_is_checked_again_as_soon_as_the_pool_is_joined()
    {
        List<string> pool = [];
        _client.RequireIdentityAsync = new SourceIdentity(_client, () => pool, _caller, TimeProvider.System).RequireAsync;
        _source.Text = """["10.0.0.9:8300"]""";
        (await SendAsync("PUT", "kv/a")).Dispose();

        pool.Add("10.0.0.1:8300");

        Assert.Contains("another cluster", (await Assert.ThrowsAsync<ApiRefusedException>(() => SendAsync("PUT", "kv/a"))).Message);
    }

    public void Dispose() => _client.Dispose();

    private Task<ApiResponse> SendAsync(string method, string path, string query = "", string body = "", string token = "")
    {
        var request = new ApiRequest
        {
            Method = method,
            Path = "/v1/" + path,
            Query = ApiQuery.Parse(query)!,
            Body = Encoding.UTF8.GetBytes(body),
            Token = token,
            Source = _caller,
        };
        return _client.SendAsync(request, isRepeatable: method == "GET", CancellationToken.None).InTimeAsync();
    }

    private sealed class ScriptedSource : HttpMessageHandler
    {
        /// <summary>Each has the host, the target, the token and the body.</summary>
        public List<string> Requests { get; } = [];

        public Queue<IOException> Failures { get; } = new();

        public int Status { get; set; } = 200;

        public string Text { get; set; } = "text";

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            string body = request.Content is null ? string.Empty : await request.Content.ReadAsStringAsync(cancellationToken);
            Uri url = request.RequestUri!;
            Requests.Add($"{url.Host} {url.PathAndQuery} {request.Headers.GetValues("X-Consul-Token").Single()} {body}");
            return Failures.TryDequeue(out IOException? failure)
                ? throw new HttpRequestException("failed", failure)
                : new HttpResponseMessage((HttpStatusCode)Status) { Content = new StringContent(Text) };
        }
    }
}
