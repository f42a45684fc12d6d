using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Dispatch;

/// <summary>A server whose applier is stopped has become the leader, so it cannot confirm its leadership.</summary>
public sealed class StuckLeaderTests : IAsyncDisposable
{
    private readonly ServerAgents _servers = new();
    private readonly ManualResetEventSlim _mayApply = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        _mayApply.Set();
        await _servers.DisposeAsync();
        _mayApply.Dispose();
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

    private async Task<ServerAgent> ElectStuckServerAsync()
    {
        ServerAgent leader = await _servers.FormAsync(3);
        ServerAgent stuck = _servers.All.First(server => server != leader);
        RaftHost raft = stuck.Server.Raft;
        raft.OnLockDelay = _ => _mayApply.Wait(Eventually.Timeout);
        await leader.Server.Raft.ApplyAsync(await TestPeer.LockAsync(leader.Server.Raft));

        Assert.Null(await leader.Server.Raft.TransferLeadershipAsync(raft.History.Self, Token));
        await Eventually.TrueAsync(() => raft.View.IsLeader, "the stuck server leads");
        return stuck;
    }
}
