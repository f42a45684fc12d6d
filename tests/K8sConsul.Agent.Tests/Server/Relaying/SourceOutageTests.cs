using System.Collections.Concurrent;
using System.Net;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Relaying;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Relaying;

/// <summary>A source of two addresses that hangs, has no leader, or runs out of connections.</summary>
public sealed class SourceOutageTests : IDisposable
{
    private static readonly ApiSource _self = new("server", "dc1", string.Empty);
    private static readonly TimeSpan _probeTimeout = TimeSpan.FromSeconds(2);

    private readonly ManualTime _time = new();
    private readonly Source _source = new();
    private readonly SourceClient _client;
    private readonly SourceMonitor _monitor;

    public SourceOutageTests()
    {
        var limits = new ReadLimits(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(10));
        _client = new SourceClient([new("http://a:1"), new("http://b:1")], _source, limits, MemoryBudget.OfProcess(_time), _time);
        _monitor = new SourceMonitor(_client, new RelayToken(string.Empty), _self, _time, NullLogger<SourceMonitor>.Instance);
    }

    [Fact]
    public async Task Reads_and_new_writes_leave_an_address_that_hangs_but_a_write_that_was_sent_is_not_repeated()
    {
        _source.Answer = url => url.Host == "a" ? null : (200, "{}");
        using var stop = new CancellationTokenSource();
        Task<ApiResponse> read = SendAsync("GET", "kv/read", "", stop.Token);
        Task<ApiResponse> watch = SendAsync("GET", "kv/watch", "index=7", stop.Token);
        Task<ApiResponse> write = SendAsync("PUT", "kv/sent", "", stop.Token);

        await CheckAsync();

        Assert.Equal((200, 200), ((await read.InTimeAsync()).Status, (await watch.InTimeAsync()).Status));
        Assert.Equal(200, (await SendAsync("PUT", "kv/new", "", stop.Token).InTimeAsync()).Status);
        Assert.False(write.IsCompleted);
        Assert.DoesNotContain(_source.Requests, request => request is "b /v1/kv/sent?" or "a /v1/kv/new?");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write);

        _source.Answer = _ => (200, "{}");
        await _monitor.CheckAsync(default);
        Assert.False(_client.Addresses[0].Stalled.IsCancellationRequested);
    }

    [Fact]
    public async Task A_write_goes_to_their_leader_so_that_no_follower_can_hold_it_up()
    {
        _source.Answer = _ => (200, "\"b:8300\"");
        await CheckAsync();
        _source.Answer = url => url.Host == "a" ? null : (200, "true");

        Assert.Equal(200, (await SendAsync("PUT", "kv/a", "", default).InTimeAsync()).Status);
    }

    [Fact]
    public async Task No_address_is_avoided_while_all_hang()
    {
        _source.Answer = _ => null;
        await CheckAsync();
        Assert.All(_client.Addresses, address => Assert.False(address.Stalled.IsCancellationRequested));
    }

    [Fact]
    public async Task Watches_leave_connections_for_renewals_and_the_rest_polls()
    {
        _source.Answer = url => url.Query.Contains("index=") ? null : (200, """{"DebugConfig":{"HTTPMaxConnsPerClient":10}}""");
        await _monitor.CheckAsync(default);
        using var stop = new CancellationTokenSource();
        Task[] watches = [.. Enumerable.Range(0, 14).Select(_ => SendAsync("GET", "kv/a", "index=7&wait=10s", stop.Token))];

        await ExpectPollAsync();
        Assert.Equal(200, (await SendAsync("PUT", "session/renew/s", "", default).InTimeAsync()).Status);
        Assert.Equal("aaaaaaabbbbbbb", string.Concat(_source.Requests.Where(IsWatch).Select(request => request[0])));

        // The source counts an abandoned query until its wait has ended.
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(watches).InTimeAsync());
        await ExpectPollAsync();
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.True(_client.Addresses[0].Connections.TryBeginWatch());

        async Task ExpectPollAsync()
        {
            Task<ApiResponse> excess = SendAsync("GET", "kv/a", "index=7", default);
            await _time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(1));
            Assert.Equal((200, 14), ((await excess.InTimeAsync()).Status, _source.Requests.Count(IsWatch)));
        }

        static bool IsWatch(string request) => request.Contains("index=", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(200, 500, 200)]
    [InlineData(403, 200, 200)]
    [InlineData(403, 500, 403)]
    public async Task A_token_needs_no_leader_but_the_leader_may_know_a_new_one(int stale, int atLeader, int expected)
    {
        _source.Answer = url => (url.Query.Contains("stale") ? stale : atLeader) switch
        {
            200 => (200, """{"AccessorID":"5ad0c7a1-3c0e-4f6b-9d51-0a6f6f1d2b77"}"""),
            403 => (403, "ACL not found"),
            _ => (500, "No cluster leader"),
        };

        using ApiResponse response = await new SourceTokens(_client, new RelayToken(string.Empty), _self, _time).ResolveAsync("t", default);

        Assert.Equal(expected, response.Status);
    }

    public void Dispose() => _client.Dispose();

    private async Task CheckAsync()
    {
        Task check = _monitor.CheckAsync(default);
        _time.Advance(_probeTimeout);
        await check.InTimeAsync();
    }

    private Task<ApiResponse> SendAsync(string method, string path, string query, CancellationToken cancellationToken)
    {
        var request = new ApiRequest { Method = method, Path = "/v1/" + path, Query = ApiQuery.Parse(query)!, Source = _self };
        return _client.SendAsync(request, isRepeatable: method == "GET", cancellationToken).AsTask();
    }

    /// <summary>It responds synchronously, or never.</summary>
    private sealed class Source : HttpMessageHandler
    {
        public ConcurrentQueue<string> Requests { get; } = new();

        public Func<Uri, (int Status, string Text)?> Answer { get; set; } = _ => null;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Requests.Enqueue($"{request.RequestUri!.Host} {request.RequestUri.PathAndQuery}");
            return Answer(request.RequestUri) is var (status, text)
                ? Task.FromResult(new HttpResponseMessage((HttpStatusCode)status) { Content = new StringContent(text) })
                : new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(cancellationToken);
        }
    }
}
