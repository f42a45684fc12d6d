using K8sConsul.Gossip;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>A server runs and votes on a node whose kubelet is dead. <see cref="Invariants"/> are checked at every step.</summary>
public sealed class LostKubeletTests
{
    /// <summary>Long enough for the pod's eviction, and for all stages of TLS after that.</summary>
    private static readonly TimeSpan _outage = TimeSpan.FromMinutes(15);

    [Theory]
    [InlineData(3)]
    [CiTierData(5)]
    public async Task The_stages_of_TLS_wait_for_the_server(int servers)
    {
        await using World world = await StartAsync(servers);
        SimulatedNode node = LastServer(world).Node!;
        world.StopKubelet(node);

        world.Change("tls: {mode: auto}");
        DateTime end = world.Now + _outage;
        await world.RunUntilAsync(() => world.Now >= end);

        Assert.Equal(servers, world.Consul.Peers.Count(world.Consul.IsHealthy));
        world.Heal(node);
        await world.RunUntilAsync(() => new Goals(world).LackOfRest() is null);
        Assert.All(world.Consul.Processes, static process => Assert.Equal(TlsStage.VerifyIncoming, process.Tls));
    }

    [Fact]
    public async Task It_is_found_that_stages_which_go_on_without_the_server_cut_it_off()
    {
        await using World world = await StartAsync(servers: 5);
        world.Consul.HidesLiveServers = true;
        world.StopKubelet(LastServer(world).Node!);

        world.Change("tls: {mode: auto}");
        ViolationException found = await Assert.ThrowsAsync<ViolationException>(() => world.RunUntilAsync(static () => false));

        Assert.Contains("is cut off from", found.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_image_reaches_four_of_five_servers()
    {
        await using World world = await StartAsync(servers: 5);
        SimulatedPod left = LastServer(world);
        world.StopKubelet(left.Node!);

        world.Change("image: v2");
        await world.RunUntilAsync(() => world.ServerPods.Count(static pod => pod is { Works: true, Container.Image: "v2" }) == 4);

        Assert.Contains(left.Process, world.Consul.Servers);
    }

    [Fact]
    public async Task The_quorum_returns_after_a_removed_server_has_become_a_voter_again()
    {
        await using World world = await StartAsync(servers: 2);
        SimulatedPod removed = LastServer(world);
        world.StopKubelet(removed.Node!);
        world.Change("servers: {replicas: 1}");
        await world.RunUntilAsync(() => removed.DeletedAt is not null && world.Consul.Voters == 2);

        world.Heal(removed.Node!);
        await world.RunUntilAsync(() => world.Consul.Leader is null);
        await world.RunUntilAsync(() => new Goals(world).LackOfRest() is null);

        Assert.Equal(1, world.Consul.Voters);
    }

    private static async Task<World> StartAsync(int servers)
    {
        string spec = $"image: v1, servers: {{replicas: {servers}}}, tls: {{mode: 'off'}}, agents: {{maxUnavailable: 1}}";
        var world = new World(new SeededRandom(1), nodes: servers, hasLocalVolumes: true, spec);
        await world.RunUntilAsync(() => world.Cluster.Status?.Phase == "Ready");
        return world;
    }

    private static SimulatedPod LastServer(World world) => world.ServerPods.MaxBy(static pod => pod.Name, StringComparer.Ordinal)!;
}
