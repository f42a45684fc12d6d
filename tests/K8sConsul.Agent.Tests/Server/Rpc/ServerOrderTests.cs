using K8sConsul.Raft;
using K8sConsul.Server.Rpc;

namespace K8sConsul.Server.Tests.Rpc;

public sealed class ServerOrderTests
{
    [Theory]
    [InlineData("10.0.0.1:8300", "10.0.0.2:8300", "10.0.0.3:8300")]
    [InlineData("127.0.0.1:8301", "127.0.0.1:8302", "127.0.0.1:8303")]
    public async Task After_a_rolling_restart_rebalancing_spreads_the_agents_evenly(params string[] servers)
    {
        var random = new RaftRandom(1);
        ServerOrder[] agents = [.. Enumerable.Range(0, 900).Select(_ => new ServerOrder(random.NextUInt64()))];
        foreach (string restarting in servers)
        {
            FirstChoices([.. servers.Where(server => server != restarting)]);
            FirstChoices(servers);
        }

        Assert.DoesNotContain(servers[^1], FirstChoices(servers));

        await Task.WhenAll(agents.Select(agent => agent.RebalanceAsync(static _ => Task.FromResult(true))));
        string[] balanced = FirstChoices(servers);
        Assert.All(servers, server => Assert.InRange(balanced.Count(choice => choice == server), 250, 350));

        await Task.WhenAll(agents.Select(agent => agent.RebalanceAsync(static _ => Task.FromResult(true))));
        Assert.Equal(balanced, FirstChoices(servers));

        string[] FirstChoices(string[] alive) => [.. agents.Select(agent => agent.Arrange(alive)[0])];
    }

    [Theory]
    [InlineData(true, true, 0)]
    [InlineData(false, true, 1)]
    [InlineData(false, false, 2)]
    public async Task An_agent_returns_only_to_a_server_that_is_fit(bool isFirstFit, bool isSecondFit, int chosen)
    {
        string[] alive = ["a", "b", "c"];
        var order = new ServerOrder(seed: 1);
        string[] preferred = [.. order.Arrange(alive)];
        order.MoveToEnd(preferred[0]);
        order.MoveToEnd(preferred[1]);

        await order.RebalanceAsync(server =>
        {
            // Requests stay at the working server during the test of another.
            Assert.Equal(preferred[2], order.Arrange(alive)[0]);
            Assert.NotEqual(preferred[2], server);
            return Task.FromResult(server == preferred[0] ? isFirstFit : isSecondFit);
        });

        Assert.Equal(preferred[chosen], order.Arrange(alive)[0]);
    }
}
