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

    [Fact]
    public async Task A_server_that_does_not_lead_holds_nothing()
    {
        await using var server = new TestPeer("s1", new TestNetwork());
        server.Host.Start();

        Assert.Equal(404, await RequestAsync(server).InTimeAsync());
    }

    private async Task<int> RequestAsync(TestPeer server)
    {
        var records = new InitialRecords(server.Host, static state => state.KvGet(Key).Entry is not null, _time);
        ApiHandler handler = records.Before((_, _) => new(ApiResponse.EmptyWithStatus(server.Value(Key) is null ? 404 : 200)));
        var request = new ApiRequest { Method = "GET", Path = "/", Source = new ApiSource("n", "dc1", "127.0.0.1") };
        using ApiResponse response = await handler(request, TestContext.Current.CancellationToken);
        return response.Status;
    }
}
