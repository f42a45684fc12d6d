using K8sConsul.Gossip;

namespace K8sConsul.Operator.Tests.Simulation;

public sealed class GossipChangeTests
{
    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task A_new_agent_joins_while_a_rotation_of_the_gossip_key_waits_for_a_server(string encryption)
    {
        await using var world = new World(new SeededRandom(1), nodes: 3, hasLocalVolumes: true, "image: v1, agents: {maxUnavailable: 1}");
        await world.RunUntilAsync(() => world.Cluster.Status?.Phase == "Ready");
        ConsulProcess leader = world.Consul.Leader!;
        string former = leader.Keyring![0];
        world.Annotate("rotate-gossip-key", "now");
        await world.RunUntilAsync(() => leader.Keyring[0] != former);

        SimulatedNode away = world.ServerPods.First(pod => pod != leader.Pod).Node!;
        world.Stop(away);
        world.Change($"gossip: {{encryption: {encryption}}}");
        world.AddNode(isVirtual: false);
        await world.RunUntilAsync(() => world.AgentOf(world.Nodes[^1]) is { Works: true });
        Assert.Contains(former, leader.Keyring);

        world.Heal(away);
        await world.RunUntilAsync(() => new Goals(world).LackOfRest() is null);
        Assert.DoesNotContain(former, leader.Keyring);
    }

    [Fact]
    public async Task Encryption_is_turned_off_although_a_server_has_stored_the_key_before_the_first_election()
    {
        await using var world = new World(new SeededRandom(1), nodes: 3, hasLocalVolumes: true, "image: v1, agents: {maxUnavailable: 1}");
        world.Stop(world.Nodes[2]);
        await world.RunUntilAsync(() => world.Consul.Servers.Any());

        world.Change("gossip: {encryption: false}");
        world.Heal(world.Nodes[2]);
        await world.RunUntilAsync(() => new Goals(world).LackOfRest() is null && world.Consul.Leader is not null);

        Assert.All(world.Consul.Processes, static process => Assert.Null(process.Keyring));
    }
}
