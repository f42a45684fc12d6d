using System.Text.Json;
using K8sConsul.Agent.Tests.Caching;
using K8sConsul.Agent.Views;
using K8sConsul.Api;
using K8sConsul.Server.Subscriptions;
using K8sConsul.State;

namespace K8sConsul.Agent.Tests.Views;

public sealed class HealthViewApiTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly ScriptedCluster _forwarded = new();
    private readonly TestReplica _server;
    private readonly StateSnapshot _withOneInstance;
    private readonly TestLink _link;
    private readonly HealthViewApi _api;

    /// <summary>The service <c>web</c> has a view, at index 4.</summary>
    public HealthViewApiTests()
    {
        _server = new TestReplica(_time);
        _server.Apply(TestReplica.Register(1));
        _withOneInstance = _server.Store.Current;
        _server.Apply(TestReplica.Register(2, status: "critical"));
        var views = new ViewStore(new ViewOptions(), _time);
        var limits = new ReadLimits(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(10));
        _api = new HealthViewApi(views, _forwarded, useCache: true, () => limits, _time, _ => TimeSpan.Zero);
        _link = new TestLink(views, _server);
        views.Open(Topics.ServiceHealth, "web", TestReplica.Token);
        _link.Sync();
    }

    public void Dispose() => _link.Dispose();

    [Fact]
    public async Task Reads_with_different_filters_share_one_view()
    {
        Assert.Equal("4 [n1 n2]", await GetAsync("cached"));
        Assert.Equal("4 [n1]", await GetAsync("cached&passing&dc=dc1"));
        Assert.Equal("4 [n2]", await GetAsync("stale&index=1&tag=T2"));
        Assert.Equal("4 []", await GetAsync("cached&node-meta=a:b"));
        Assert.Equal("4 [n2]", await GetAsync("cached&filter=Node.Node==n2"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("index=1")]
    [InlineData("consistent&index=1")]
    [InlineData("stale")]
    [InlineData("cached&near=_agent")]
    [InlineData("cached&dc=dc2")]
    [InlineData("cached&peer=east")]
    [InlineData("cached&filter=(")]
    [InlineData("stale&index=x")]
    public async Task Other_reads_are_forwarded_unchanged(string query) =>
        Assert.Equal(ApiQuery.Parse(query), await ForwardedAsync(GetAsync(query)));

    [Theory]
    [InlineData("write", "5 [n1 n2 n3]")]
    [InlineData("restore", "3 [n1]")]
    [InlineData("policy", "4 []")]
    [InlineData("timeout", "4 [n1 n2]")]
    public async Task A_blocking_read_ends_with(string cause, string expected)
    {
        Task<string> read = GetAsync("stale&index=4&wait=10s");
        Assert.False(read.IsCompleted);
        Action act = cause switch
        {
            "write" => () => _server.Apply(TestReplica.Register(3)),
            "restore" => () => _server.Restore(_withOneInstance),
            "policy" => () => _server.Apply(TestReplica.SetRules(string.Empty)),
            _ => () => _time.Advance(TimeSpan.FromSeconds(10)),
        };
        act();
        _link.Sync();
        Assert.Equal(expected, await read);
    }

    [Fact]
    public async Task A_deleted_token_gets_no_later_write_and_is_forwarded_with_the_rest_of_its_wait()
    {
        Task<string> read = GetAsync("stale&index=4&wait=10s");
        _time.Advance(TimeSpan.FromSeconds(3));
        _server.Apply(TestReplica.DeleteToken);
        _server.Apply(TestReplica.Register(3));
        _link.Sync();
        Assert.Equal("7s", (await ForwardedAsync(read))["wait"]);
    }

    [Fact]
    public async Task A_view_older_than_max_stale_is_not_used()
    {
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal("4 [n1 n2]", await GetAsync("max_stale=4s&index=1"));
        Assert.Equal("2s", (await ForwardedAsync(GetAsync("max_stale=2s&index=1")))["max_stale"]);
    }

    [Fact]
    public async Task A_read_is_forwarded_when_the_first_snapshot_is_late()
    {
        Task<string> read = GetAsync("cached", "db");
        _time.Advance(new ViewOptions().SnapshotTimeout);
        Assert.True((await ForwardedAsync(read)).Has("cached"));
    }

    private async Task<ApiQuery> ForwardedAsync(Task<string> read)
    {
        ScriptedCluster.Call call = await _forwarded.NextAsync();
        call.Reply(99, "[]");
        Assert.Equal("99 []", await read);
        return call.Request.Query;
    }

    /// <returns>The index and the nodes.</returns>
    private async Task<string> GetAsync(string query, string service = "web")
    {
        var request = new ApiRequest
        {
            Method = "GET",
            Path = "/v1/health/service/" + service,
            Query = ApiQuery.Parse(query)!,
            Token = TestReplica.Token,
            Source = new ApiSource("n", "dc1", string.Empty),
        };
        using ApiResponse response = await _api.InvokeAsync(request, CancellationToken.None).InTimeAsync();
        using var body = JsonDocument.Parse(response.Body);
        IEnumerable<JsonElement> nodes = body.RootElement.EnumerateArray().Select(entry => entry.GetProperty("Node").GetProperty("Node"));
        return $"{response.Meta?.Index} [{string.Join(' ', nodes)}]";
    }
}
