using K8sConsul.Api;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Leader;

public sealed class InitialRecordsTests
{
    private const string Key = "initial";

    private readonly ManualTime _time = new();

    [Fact]
    public async Task A_leader_holds_a_request_until_the_records_are_stored()
    {
        await using TestPeer leader = await TestPeer.AloneAsync();

        Task<int> status = RequestAsync(leader);
        await leader.Host.ApplyAsync(TestPeer.Put("other")).InTimeAsync();
        Assert.False(status.IsCompleted);
        await leader.Host.ApplyAsync(TestPeer.Put(Key)).InTimeAsync();

        Assert.Equal(200, await status.InTimeAsync());
        Assert.True(RequestAsync(leader).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task The_handler_reports_records_that_never_come()
    {
        await using TestPeer leader = await TestPeer.AloneAsync();

        Task<int> status = RequestAsync(leader);
        _time.Advance(InitialRecords.WaitMax);

        Assert.Equal(404, await status.InTimeAsync());
    }

    [Theory]
    [InlineData(true, 200)]
    [InlineData(false, 404)]
    public async Task A_follower_holds_a_request_if_its_leader_will_store_the_records(bool leaderStores, int expected)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        TestPeer leader = await cluster.LeaderAsync();
        TestPeer follower = cluster.Peers.First(peer => peer != leader && peer.Host.View.Leader == leader.Id);

        Task<int> status = RequestAsync(follower, leaderStores);
        await cluster.PutAsync(Key);
        await cluster.Network.RunUntilAsync(() => status.IsCompleted, "the follower responds");

        Assert.Equal(expected, await status);
    }

    [Fact]
    public async Task A_server_without_a_leader_holds_nothing()
    {
        await using var server = new TestPeer("s1", new TestNetwork());
        server.Host.Start();

        Assert.Equal(404, await RequestAsync(server).InTimeAsync());
    }

    private async Task<int> RequestAsync(TestPeer server, bool leaderStores = true)
    {
        var records = new InitialRecords(server.Host, static state => state.KvGet(Key).Entry is not null, _ => leaderStores, _time);
        ApiHandler handler = records.Before((_, _) => new(ApiResponse.EmptyWithStatus(server.Value(Key) is null ? 404 : 200)));
        var request = new ApiRequest { Method = "GET", Path = "/", Source = new ApiSource("n", "dc1", "127.0.0.1") };
        using ApiResponse response = await handler(request, TestContext.Current.CancellationToken);
        return response.Status;
    }
}
