using Grpc.Core;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Api;
using K8sConsul.Clustering.Replicas;
using K8sConsul.Clustering.Serving;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Dispatch;

/// <summary>A server whose applier is stopped has become the leader, so it cannot confirm its leadership.</summary>
[Collection(nameof(IdleClock))]
public sealed class StuckLeaderTests(IdleClock clock) : IAsyncDisposable
{
    private readonly ServerAgents _servers = new(clock);

    /// <summary>The applier blocks a thread of the pool. The pool replaces that thread at once only if it waits for a task.</summary>
    private readonly TaskCompletionSource _mayApply = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        _mayApply.TrySetResult();
        await _servers.DisposeAsync();
    }

    [Fact]
    public async Task An_operator_can_inspect_it_and_move_the_leadership()
    {
        ServerAgent stuck = await ElectStuckServerAsync();

        (int status, string configuration) = await stuck.CallAsync("GET", "/v1/operator/raft/configuration");
        Assert.True(status == 200, configuration);
        Assert.Contains("FailureTolerance", (await stuck.CallAsync("GET", "/v1/operator/autopilot/health")).Text, StringComparison.Ordinal);
        Assert.Contains("FailureTolerance", (await stuck.CallAsync("GET", "/v1/operator/autopilot/state")).Text, StringComparison.Ordinal);
        Assert.Equal(200, (await stuck.CallAsync("GET", "/v1/operator/findings")).Status);
        Assert.Equal((200, """{"Success":true}"""), await stuck.CallAsync("POST", "/v1/operator/raft/transfer-leader"));

        ServerAgent successor = await _servers.LeaderAsync(except: stuck);
        Assert.Equal((200, "true"), await successor.CallAsync("PUT", "/v1/kv/key", "v"));
    }

    [Fact]
    public async Task A_forwarded_request_is_refused_with_the_reason()
    {
        ServerAgent stuck = await ElectStuckServerAsync();

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => ForwardAsync(stuck));

        Assert.Equal((StatusCode.FailedPrecondition, "No cluster leader"), (refusal.StatusCode, refusal.Status.Detail));
    }

    [Fact]
    public async Task A_quarantine_that_begins_while_a_request_waits_keeps_the_handler_from_running()
    {
        ServerAgent stuck = await ElectStuckServerAsync();
        Task waiting = ForwardAsync(stuck);

        stuck.Server.Raft.Quarantine.Set(new QuarantineMark(1, "kvs"));
        _mayApply.TrySetResult();

        Assert.Equal(StatusCode.FailedPrecondition, (await Assert.ThrowsAsync<RpcException>(() => waiting)).StatusCode);
    }

    private static Task<ApiResponse> ForwardAsync(ServerAgent leader)
    {
        var request = new ApiRequest
        {
            Method = "PUT",
            Path = "/v1/kv/key",
            Query = ApiQuery.Parse(string.Empty)!,
            Source = new ApiSource("follower", "dc1", "127.0.0.1"),
            Forwarded = true,
        };
        return leader.Server.Runner.RunAsync(request, Need.Leader, static (_, _) => new(ApiResponse.Empty()), Token).AsTask();
    }

    private async Task<ServerAgent> ElectStuckServerAsync()
    {
        ServerAgent leader = await _servers.FormAsync(3);
        ServerAgent stuck = _servers.All.First(server => server != leader);
        RaftHost raft = stuck.Server.Raft;
        raft.OnLockDelay = _ => _mayApply.Task.Wait(Eventually.Timeout);
        await leader.Server.Raft.ApplyAsync(await TestPeer.LockAsync(leader.Server.Raft));

        Assert.Null(await leader.Server.Raft.TransferLeadershipAsync(raft.History.Self, Token));
        await clock.UntilAsync(() => raft.View.IsLeader, "the stuck server leads");
        return stuck;
    }
}
