using k8s.Models;
using K8sConsul.Controllers.Api;
using static K8sConsul.Operator.Tests.Simulation.Script;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>Drains and the operator share the servers' disruption budget.</summary>
public sealed class DrainTests
{
    [Fact]
    public async Task A_drain_at_the_moment_of_a_restart_stops_only_one_server()
    {
        await using World world = await StartAsync();
        Func<string, bool> budget = world.Api.AllowsEviction;
        world.Api.AllowsEviction = name =>
        {
            world.Api.AllowsEviction = budget;
            world.Evict(world.ServerPods.First(pod => pod.Name != name));
            return budget(name);
        };

        world.Change("servers: {labels: {a: b}}");
        await world.RunUntilAsync(() => world.History.Contains("by a drain", StringComparison.Ordinal));

        Assert.Single(world.ServerPods, static server => server.DeletedAt is not null);
        await SettleAsync(world);
    }

    [Fact]
    public async Task A_drain_waits_until_a_replaced_server_votes()
    {
        await using World world = await StartAsync();
        SimulatedPod[] followers = FollowersOf(world);

        Replace(world, followers[0]);
        await world.RunUntilAsync(() => followers[0].DeletedAt is not null);
        await world.RunUntilAsync(() =>
        {
            world.Evict(followers[1]);
            return followers[1].DeletedAt is not null;
        });

        Assert.True(world.Consul.KeepsQuorum, world.History);
    }

    [Fact]
    public async Task A_drain_at_the_moment_of_a_replacement_stops_only_one_server()
    {
        await using World world = await StartAsync();
        SimulatedPod[] followers = FollowersOf(world);
        world.Api.Distort = text =>
        {
            // The first write of the budget follows the observation, and precedes the step.
            if (text.Contains("PodDisruptionBudget", StringComparison.Ordinal) && followers[1].DeletedAt is null)
            {
                world.Delete(followers[1], "a drain");
            }

            return text;
        };

        Replace(world, followers[0]);
        await world.RunUntilAsync(() => followers[1].DeletedAt is not null);

        Assert.Null(followers[0].DeletedAt);
        await SettleAsync(world);
    }

    [Fact]
    public async Task A_cluster_is_not_ready_before_a_replaced_server_votes()
    {
        await using World world = await StartAsync();
        SimulatedPod replaced = FollowersOf(world)[0];

        Replace(world, replaced);
        await world.RunUntilAsync(() => replaced.DeletedAt is not null);
        await world.RunUntilAsync(() => world.Cluster.Status!.Phase == "Ready");

        SimulatedPod other = FollowersOf(world).Single(pod => pod.Name != replaced.Name);
        world.Evict(other);
        Assert.NotNull(other.DeletedAt);
        Assert.True(world.Consul.KeepsQuorum, world.History);
    }

    [Fact]
    public async Task A_hold_ends_during_a_pause()
    {
        await using World world = await StartAsync();
        SimulatedPod[] followers = FollowersOf(world);
        Replace(world, followers[0]);
        await world.RunUntilAsync(() => followers[0].DeletedAt is not null);

        world.Change("paused: true");
        await RunAsync(world, minutes: 2);

        world.Evict(followers[1]);
        Assert.NotNull(followers[1].DeletedAt);
    }

    [Fact]
    public async Task An_only_server_that_is_evicted_does_not_get_a_change_before_the_agents()
    {
        await using World world = await StartAsync("servers: {replicas: 1}, rollout: {trial: false}");
        world.Change($"image: {BadTemplates.MissingImage}");
        await world.RunUntilAsync(() => world.AgentPods.Any(static pod => pod.Container.Image == BadTemplates.MissingImage));

        world.Evict(world.ServerPods.Single());
        await RunAsync(world, minutes: 5);

        Assert.True(world.ServerPods.Single().Works, world.History);
    }

    [Fact]
    public async Task A_budget_of_zero_blocks_no_rollout()
    {
        await using World world = await StartAsync("servers: {maxUnavailable: 0}");

        world.Change("image: v2");

        await SettleAsync(world);
        Assert.All(world.ServerPods, static server => Assert.Equal("v2", server.Container.Image));
    }

    private static SimulatedPod[] FollowersOf(World world) => [.. world.ServerPods.Where(pod => pod != world.Consul.Leader!.Pod)];

    private static void Replace(World world, SimulatedPod server)
    {
        V1PersistentVolumeClaim claim = world.Api.Find(KubeResources.PersistentVolumeClaims, server.Volume!.Claim)!;
        world.Annotate("replace-server", $"{server.Name}:{claim.Metadata.Uid}");
    }
}
