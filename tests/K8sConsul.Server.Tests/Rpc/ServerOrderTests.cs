using K8sConsul.Raft;
using K8sConsul.Server.Rpc;

namespace K8sConsul.Server.Tests.Rpc;

public sealed class ServerOrderTests
{
    [Theory]
    [InlineData("10.0.0.1:8300", "10.0.0.2:8300", "10.0.0.3:8300")]
    [InlineData("127.0.0.1:8301", "127.0.0.1:8302", "127.0.0.1:8303")]
    public void After_a_rolling_restart_rebalancing_spreads_the_agents_evenly(params string[] servers)
    {
        var random = new RaftRandom(1);
        ServerOrder[] agents = [.. Enumerable.Range(0, 900).Select(_ => new ServerOrder(random.NextUInt64()))];
        foreach (string restarting in servers)
        {
            FirstChoices([.. servers.Where(server => server != restarting)]);
            FirstChoices(servers);
        }

        Assert.DoesNotContain(servers[^1], FirstChoices(servers));

        Array.ForEach(agents, agent => agent.Rebalance());
        string[] balanced = FirstChoices(servers);
        Assert.All(servers, server => Assert.InRange(balanced.Count(choice => choice == server), 250, 350));

        Array.ForEach(agents, agent => agent.Rebalance());
        Assert.Equal(balanced, FirstChoices(servers));

        string[] FirstChoices(string[] alive) => [.. agents.Select(agent => agent.Arrange(alive)[0])];
    }
}
