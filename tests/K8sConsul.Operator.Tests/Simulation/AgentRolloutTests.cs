using K8sConsul.Gossip;

namespace K8sConsul.Operator.Tests.Simulation;

public sealed class AgentRolloutTests
{
    private const int Nodes = 12;

    /// <summary>The lost node uses up the budget of the DaemonSet, so the operator replaces the other agents itself.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_operator_replaces_one_agent_at_a_time_and_follows_them_by_its_watch(bool isWatchLate)
    {
        await using var world = new World(new SeededRandom(1), Nodes, hasLocalVolumes: true, "image: v1, agents: {maxUnavailable: 1}");
        world.Operator.HasLateWatch = isWatchLate;
        await world.RunUntilAsync(() => world.Cluster.Status?.Phase == "Ready");
        SimulatedNode lost = world.Nodes.First(node => world.ServerPods.All(pod => pod.Node != node));
        world.Stop(lost);
        await world.RunUntilAsync(() => world.AgentOf(lost) is not { IsReady: true });
        world.Api.Lists.Clear();

        world.Change("image: v2");
        await world.RunUntilAsync(() =>
        {
            Assert.True(world.Nodes.Count(node => node != lost && world.AgentOf(node) is not { Works: true }) <= 1, world.History);
            return world.AgentPods.Count(static pod => pod is { Works: true, Container.Image: "v2" }) == Nodes - 1;
        });

        Assert.Matches($"{World.Agents}-node.* is deleted by the operator", world.History);

        // One for the new template, and one when the DaemonSet's controller has observed it.
        Assert.InRange(world.Api.Lists.Count(static selector => selector.Contains("=client", StringComparison.Ordinal)), 1, 2);
    }
}
