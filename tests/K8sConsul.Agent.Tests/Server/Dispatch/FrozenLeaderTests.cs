using System.Net;
using System.Net.Sockets;
using K8sConsul.Api;
using K8sConsul.Raft;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Dispatch;

/// <summary>A port that accepts connections and never reads, or a blocked Raft loop, stands for the frozen leader.</summary>
public sealed class FrozenLeaderTests : IAsyncLifetime
{
    private List<TestServer> _servers = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _servers = await TestServer.ClusterAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (TestServer server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    [Fact]
    public async Task Once_another_leader_is_known_a_write_fails_without_being_sent_again_and_a_read_moves_on()
    {
        TestServer leader = await TestServer.LeaderAsync(_servers);
        TestServer[] followers = [.. _servers.Where(server => server != leader)];
        (TestServer follower, TestServer next) = (followers[0], followers[1]);
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        follower.Believes = id => id == leader.Id ? frozen.LocalEndpoint.ToString() : next.Address;
        next.OnEcho = static _ => ApiResponse.Text(200, "read");
        using var stop = new CancellationTokenSource();
        Task watching = new FormerLeaderWatch(
            follower.Raft, follower.Watched, (id, _) => follower.Believes(id), NullLogger<FormerLeaderWatch>.Instance).RunAsync(stop.Token);
        Task<(int Status, string Text)> writing = follower.CallAsync("PUT", "/v1/kv/a", body: "x");
        Task<(int Status, string Text)> reading = follower.CallAsync("GET", "/v1/leader");

        Assert.Null(await leader.Raft.TransferLeadershipAsync(next.Id, Token));
        await follower.ElapseAsync(TimeSpan.FromSeconds(1.5));

        const string Abandoned = "rpc error making call: the server stopped responding; the outcome of a write is unknown";
        Assert.Equal((500, $"{Abandoned} (the server at {frozen.LocalEndpoint})"), await writing);
        Assert.Equal((200, "read"), await reading);
        Assert.Equal(404, (await next.CallAsync("GET", "/v1/kv/a")).Status);
        await stop.CancelAsync();
        await watching;
    }

    /// <summary>Like the renewal of a session, the route needs the leader, and responds without a write.</summary>
    [Fact]
    public async Task A_leader_that_was_replaced_while_it_was_frozen_lets_its_successor_respond()
    {
        _servers.ForEach(static server => server.OnEcho = _ => ApiResponse.Text(200, server.Address));
        TestServer frozen = await TestServer.LeaderAsync(_servers);
        using var thaw = new ManualResetEventSlim();
        var isFrozen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> freeze = frozen.Raft.CallAsync(_ => isFrozen.TrySetResult() && thaw.Wait(Eventually.Timeout));
        await isFrozen.Task.InTimeAsync();
        frozen.ExpireLease();

        // This stands for the election timeout of one follower. The other one votes for it without a timeout of its own.
        List<TestServer> others = [.. _servers.Where(server => server != frozen)];
        others[0].Raft.Deliver(new TimeoutNow(frozen.Id, others[0].Id, new Term(frozen.Raft.View.Term)));
        await Eventually.TrueAsync(() => others.TrueForAll(server => server.Raft.View.Leader == others[0].Id), "both follow the successor");
        bool believedToLead = frozen.Raft.View.IsLeader;

        Task<(int Status, string Text)> call = frozen.CallAsync("GET", "/v1/leader");
        thaw.Set();

        Assert.True(await freeze);
        Assert.True(believedToLead);
        (int status, string respondent) = await call;
        Assert.Equal(200, status);
        Assert.NotEqual(frozen.Address, respondent);
    }

    [Fact]
    public async Task A_server_that_responds_keeps_its_requests()
    {
        TestServer leader = await TestServer.LeaderAsync(_servers);
        TestServer follower = _servers.First(server => server != leader);
        await follower.CallAsync("PUT", "/v1/kv/a", body: "x");
        ApiRequest request = TestServer.Request("GET", "/v1/kv/a", $"raw&index={leader.Raft.AppliedIndex}");
        Task<ApiResponse> waiting = follower.Watched.SendAsync(leader.Address, request, toLeader: false, streamed: false, Token).AsTask();

        Assert.False(await follower.Watched.AbandonIfSilentAsync(leader.Address, Token));

        await leader.CallAsync("PUT", "/v1/kv/a", body: "y");
        using ApiResponse response = await waiting.InTimeAsync();
        Assert.Equal("y"u8.ToArray(), response.Body.ToArray());
    }
}
