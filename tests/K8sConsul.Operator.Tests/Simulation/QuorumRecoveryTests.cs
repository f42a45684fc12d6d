using K8sConsul.Controllers.Api;
using K8sConsul.Gossip;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>A server that misses a quorum recovery would return with the Raft data that the user has given up.</summary>
public sealed class QuorumRecoveryTests
{
    [Fact]
    public async Task Every_server_runs_a_recovery_that_a_hibernation_interrupts()
    {
        await using World world = await RecoverWithoutTwoNodesAsync();

        world.Change("hibernated: true");
        await world.RunUntilAsync(() => !world.Consul.Servers.Any());
        HealNodes(world);
        await world.RunUntilAsync(() => !world.ServerPods.Any());
        world.Change("hibernated: null");

        await AssertAllRecoverAsync(world, servers: 3);
    }

    [Fact]
    public async Task Every_server_runs_a_recovery_although_the_StatefulSet_is_scaled_down_to_the_survivor()
    {
        await using World world = await RecoverWithoutTwoNodesAsync();

        world.Api.Patch(KubeResources.StatefulSets, World.Servers, Yaml.ToJson("spec: {replicas: 1}"));
        HealNodes(world);

        await AssertAllRecoverAsync(world, servers: 3);
    }

    [Theory]
    [InlineData("servers: {replicas: 5}")]
    [InlineData("servers: {replicas: 5}, image: v2")]
    public async Task A_recovery_ends_after_a_scale_up_that_was_asked_for_meanwhile(string change)
    {
        await using World world = await RecoverWithoutTwoNodesAsync();

        world.Change(change);
        HealNodes(world);

        await AssertAllRecoverAsync(world, servers: 5);
    }

    /// <returns>A world in which the first server leads alone, and the others have not run the recovery.</returns>
    private static async Task<World> RecoverWithoutTwoNodesAsync()
    {
        var world = new World(new SeededRandom(1), nodes: 5, hasLocalVolumes: true, "image: v1, agents: {maxUnavailable: 1}");
        await world.RunUntilAsync(() => world.Cluster.Status?.Phase == "Ready");
        foreach (SimulatedPod server in world.ServerPods.Where(pod => pod.Name != World.Servers + "-0").ToList())
        {
            world.Stop(server.Node!);
        }

        await world.RunUntilAsync(() => world.Cluster.Status?.Message?.Contains(Recovery.ConsentAnnotation) == true);
        world.Annotate("recover-quorum", world.Cluster.Metadata.Uid);
        await world.RunUntilAsync(() => world.Cluster.Status?.Members?.Count == 1);
        return world;
    }

    private static void HealNodes(World world) => world.Nodes.FindAll(node => node.SilentSince is not null).ForEach(world.Heal);

    private static async Task AssertAllRecoverAsync(World world, int servers)
    {
        await world.RunUntilAsync(() => world.Consul.Voters == servers && new Goals(world).LackOfRest() is null);

        Assert.True(world.Volumes.Take(3).All(volume => volume.Data.Recovery is not null), world.History);
        Assert.Null(Recovery.Of(world.Api.Find(KubeResources.StatefulSets, World.Servers)!.Spec.Template.Metadata));
    }
}
