using K8sConsul.Api;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Rpc;

/// <summary>The wait of a blocking query is one deadline, however often the query is repeated or forwarded.</summary>
public sealed class WaitDeadlineTests
{
    private static readonly ReadLimits _limits = new(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(10));

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData("GET", "/v1/kv/a", "index=5&wait=30s", 0, "30s")]
    [InlineData("GET", "/v1/kv/a", "index=5", 0, "")]
    [InlineData("GET", "/v1/kv/a", "index=5&wait=30s", 27, "3s")]
    [InlineData("GET", "/v1/kv/a", "index=5&wait=30s&wait=1h", 27, "3s")]
    [InlineData("GET", "/v1/kv/a", "index=5&wait=30s", 30, "1ms")]
    [InlineData("GET", "/v1/kv/a", "index=5&wait=30s", 90, "1ms")]
    [InlineData("GET", "/v1/kv/a", "index=5", 60, "1s")]
    [InlineData("GET", "/v1/kv/a", "index=5&wait=-1s", 60, "1s")]
    [InlineData("GET", "/v1/kv/a", "index=5&wait=1h", 60, "59m0s")]
    [InlineData("GET", "/v1/kv/a", "index=5&wait=soon", 1, "soon")]
    [InlineData("GET", "/v1/kv/a", "wait=30s", 1, "30s")]
    [InlineData("PUT", "/v1/kv/a", "index=5", 1, "")]
    [InlineData("GET", KvPaths.Changes, "since=c&wait=30s", 27, "3s")]
    [InlineData("GET", KvPaths.Changes, "since=c&wait=0s", 27, "0s")]
    public void A_forwarded_query_has_the_rest_of_its_wait(string method, string path, string query, int seconds, string expected)
    {
        ApiRequest request = Waited(TestServer.Request(method, path, query), seconds);

        Assert.Equal(expected, Forwarded(request).Query["wait"]);
        Assert.Equal(expected, Forwarded(request.ForRemoteDatacenter(keepsToken: true)).Query["wait"]);
    }

    [Fact]
    public void Each_hop_and_the_reader_deduct_their_own_time()
    {
        ApiRequest atClient = Waited(Waited(TestServer.Request("GET", "/v1/kv/a", "index=5&wait=30s"), seconds: 4), seconds: 6);
        ApiRequest atFollower = Waited(Forwarded(atClient), seconds: 5);
        ApiRequest atLeader = Waited(Forwarded(atFollower), seconds: 3);

        Assert.Equal(TimeSpan.FromSeconds(12), _limits.WaitOf(atLeader));
        Assert.Equal(TimeSpan.Zero, _limits.WaitOf(Waited(atLeader, seconds: 13)));
    }

    [Fact]
    public void A_copy_that_does_not_block_gets_no_wait()
    {
        ApiRequest request = Waited(TestServer.Request("GET", KvPaths.Changes, "since=c&wait=30s"), seconds: 1);

        Assert.False(Forwarded(request.WithoutBlocking()).MayBlock);
    }

    /// <summary>Without the deadline, the read would block for ten minutes.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("&dc=dc2")]
    public async Task A_server_answers_at_once_when_the_deadline_has_passed(string datacenter)
    {
        await using TestServer here = await TestServer.AloneAsync("dc1");
        await using TestServer there = await TestServer.AloneAsync("dc2");
        here.OtherDatacenters["dc2"] = [there.Address];
        ApiRequest request = Waited(TestServer.Request("GET", "/v1/kv/a", "index=1000&wait=10m" + datacenter), seconds: 600);

        Task<ApiResponse> reading = here.Api.InvokeAsync(request, TestContext.Current.CancellationToken).InTimeAsync();
        if (datacenter.Length > 0)
        {
            // A forwarded query waits for at least a millisecond, plus its jitter.
            await there.ElapseAsync(TimeSpan.FromMilliseconds(2));
        }

        using ApiResponse response = await reading;

        Assert.Equal(404, response.Status);
    }

    [Fact]
    public async Task A_server_fixes_the_deadline_when_a_query_arrives()
    {
        await using TestServer server = await TestServer.AloneAsync("dc1");
        server.OnEcho = request =>
        {
            server.Time.Advance(TimeSpan.FromSeconds(1));
            return ApiResponse.Text(200, request.Waited == TimeSpan.FromSeconds(1) ? "counted" : "not counted");
        };

        Assert.Equal((200, "counted"), await server.CallAsync("GET", "/v1/leader", "index=5"));
    }

    private static ApiRequest Forwarded(ApiRequest request) => ApiWire.FromCall(ApiWire.ToCall(request, toLeader: false));

    private ApiRequest Waited(ApiRequest request, int seconds)
    {
        request.BeginWait(_time);
        _time.Advance(TimeSpan.FromSeconds(seconds));
        return request;
    }
}
