using K8sConsul.Gossip;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests.Simulation;

public sealed class TlsChangeTests
{
    [Fact]
    public async Task A_pod_on_a_lost_node_brings_no_stage_back_when_the_StatefulSet_is_made_again()
    {
        const string Spec = "image: v1, servers: {replicas: 5}, tls: {mode: auto}, agents: {maxUnavailable: 1}";
        await using var world = new World(new SeededRandom(1), nodes: 5, hasLocalVolumes: true, Spec);
        await world.RunUntilAsync(() => world.Cluster.Status?.Phase == "Ready");
        world.Stop(world.Nodes[^1]);
        world.Change("tls: {mode: 'off'}");
        await world.RunUntilAsync(() => world.Consul.Processes.All(static process => process.Tls == TlsStage.Off));

        world.Change("servers: {storage: {size: 20Gi}}");
        await world.RunUntilAsync(() => world.History.Contains("GrowVolume", StringComparison.Ordinal));

        Assert.Equal(nameof(TlsStage.Off), world.Cluster.Status!.Tls!.Stage);
    }

    [Theory]
    [InlineData("tls: {mode: 'off'}", "tls: {mode: auto}")]
    [InlineData("tls: {mode: auto}", "tls: {mode: 'off'}")]
    [InlineData("gossip: {encryption: false}", "gossip: {encryption: true}")]
    public async Task A_change_just_before_the_first_election_reaches_all_members(string first, string change)
    {
        string spec = $"image: v1, agents: {{maxUnavailable: 1}}, {first}";
        await using var world = new World(new SeededRandom(1), nodes: 3, hasLocalVolumes: true, spec);
        await world.RunUntilAsync(() => world.Cluster.Status is not null);

        world.Change(change);

        await world.RunUntilAsync(() => new Goals(world).LackOfRest() is null);
        Assert.Equal("Ready", world.Cluster.Status!.Phase);
    }
}
