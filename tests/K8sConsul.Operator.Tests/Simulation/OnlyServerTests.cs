using static K8sConsul.Operator.Tests.Simulation.Script;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>An only server is its own canary.</summary>
public sealed class OnlyServerTests
{
    [Theory]
    [InlineData("never", "", 3)]
    [InlineData("once", "", 1)]
    [InlineData("always", "", 1)]
    [InlineData("always", "storage: {size: 11Gi}", 1)]
    public async Task Servers_are_added_only_when_it_has_proven_its_change(string fails, string also, int servers)
    {
        await using World world = await ChangeAsync(fails, also);

        world.Change("servers: {replicas: 3}");
        await RunAsync(world, minutes: 6);

        Assert.Equal(servers, world.ServerPods.Count());
        world.Change("servers: {config: null}");
        await SettleAsync(world);
    }

    [Theory]
    [InlineData("once")]
    [InlineData("always")]
    public async Task Its_crash_is_reported_at_all_times(string fails)
    {
        await using World world = await ChangeAsync(fails);
        await RunAsync(world, minutes: 1);

        for (int step = 0; step < 30; step++)
        {
            await world.StepAsync();
            AssertDegraded(world, "RolloutStopped", "Set the change back");
        }
    }

    [Fact]
    public async Task One_crash_is_forgotten_after_an_hour()
    {
        await using World world = await ChangeAsync("once");

        await RunAsync(world, minutes: 35);
        await RunAsync(world, minutes: 35);

        Assert.Equal("Ready", world.Cluster.Status!.Phase);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task New_servers_do_not_fall_back_to_a_change_that_has_crashed_it_or_is_about_to(int minutes)
    {
        await using World world = await ChangeAsync("once");
        await RunAsync(world, minutes);

        world.Change("servers: {replicas: 3, config: null}, logLevel: debug");
        await world.RunUntilAsync(() => world.ServerPods.Count(static pod => pod.Works) == 3);

        Assert.DoesNotContain(world.ServerPods, static pod => pod is { Name: not "consul-server-0", LateFailure: not null });
        await SettleAsync(world);
    }

    [Fact]
    public async Task Nobody_is_told_to_delete_the_pod_that_keeps_its_deleted_claim()
    {
        await using World world = await ChangeAsync("once");
        await RunAsync(world, minutes: 2);

        new SimulatedUser(world).DeleteClaim(world.Volumes[0]);
        world.Change("servers: {replicas: 3}");
        await RunAsync(world, minutes: 1);

        Assert.Contains("Set the change back", world.Cluster.Status!.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("delete that pod", world.Cluster.Status.Message, StringComparison.Ordinal);
    }

    private static async Task<World> ChangeAsync(string fails, string also = "")
    {
        World world = await StartAsync("servers: {replicas: 1}");

        // The invariants take every template with this setting for a bad one.
        world.HadMistake = fails == "never";
        world.Change($"servers: {{config: {{{BadTemplates.LateSetting}: {fails}}}, {also}}}");
        await world.RunUntilAsync(() => world.ServerPods.Any(static pod => pod is { LateFailure: not null, Works: true }));
        return world;
    }
}
