using K8sConsul.Agent.Tests.Support;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Leader;

/// <summary>A force-leave of a dead voter that gossip has not told every agent about. The servers are whole agents.</summary>
[Collection(nameof(IdleClock))]
public sealed class ForceLeaveTests(IdleClock clock) : IAsyncDisposable
{
    private readonly ServerAgents _servers = new(clock);

    public ValueTask DisposeAsync() => _servers.DisposeAsync();

    [Fact]
    public async Task A_voter_that_no_agent_knows_from_gossip_leaves_the_catalog_and_Raft()
    {
        ServerAgent dead = await _servers.FormAsync(3);
        await AwaitHealthAsync(dead, "passing");
        await dead.StopAsync();
        ServerAgent leader = await _servers.RestartAsync([.. _servers.All.Where(server => server != dead)]);
        ServerAgent follower = _servers.All.Single(server => server != dead && server != leader);
        Assert.NotNull(leader.Server.Store.Current.Node(dead.Name));

        Assert.Equal((200, string.Empty), await ForceLeaveUnknownAsync(follower, dead));

        await AwaitRemovalAsync(dead, voters: 2);
        Assert.Equal((500, $"agent: No node found with name '{dead.Name}'"), await ForceLeaveUnknownAsync(follower, dead));
    }

    [Fact]
    public async Task A_restarted_agent_removes_a_voter_that_the_leader_knows_as_failed()
    {
        ServerAgent leader = await _servers.FormAsync(5, "autopilot { cleanup_dead_servers = false }");
        ServerAgent dead = _servers.All.First(server => server != leader);
        ServerAgent restarted = _servers.All.Last(server => server != leader);
        await AwaitHealthAsync(dead, "passing");
        await dead.StopAsync();
        await AwaitHealthAsync(dead, "critical");
        await _servers.RestartAsync(restarted);

        Assert.Equal((200, string.Empty), await ForceLeaveUnknownAsync(restarted, dead));

        await AwaitRemovalAsync(dead, voters: 4);
    }

    private static async Task<(int Status, string Text)> ForceLeaveUnknownAsync(ServerAgent at, ServerAgent dead)
    {
        (int status, string members) = await at.CallAsync("GET", "/v1/agent/members");
        Assert.Equal(200, status);
        Assert.DoesNotContain($"\"{dead.Name}\"", members, StringComparison.Ordinal);
        return await at.CallAsync("PUT", "/v1/agent/force-leave/" + dead.Name);
    }

    private Task AwaitHealthAsync(ServerAgent node, string status) =>
        AwaitAllAsync(server => server.Store.Current.Check(node.Name, "serfHealth")?.Status == status, $"{node.Name} is {status}");

    private Task AwaitRemovalAsync(ServerAgent dead, int voters) => AwaitAllAsync(
        server => server.Store.Current.Node(dead.Name) is null && server.Raft.View.Configuration.VoterCount == voters,
        $"{dead.Name} has left the catalog and Raft");

    private Task AwaitAllAsync(Func<ConsulServer, bool> condition, string what) =>
        clock.UntilAsync(() => _servers.All.Where(static agent => agent.IsRunning).All(agent => condition(agent.Server)), what);
}
