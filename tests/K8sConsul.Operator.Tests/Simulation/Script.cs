using k8s.Models;
using K8sConsul.Gossip;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>The steps of tests that lead a <see cref="World"/> through one story.</summary>
internal static class Script
{
    public const string Secured = "acl: {enabled: true}, tls: {mode: auto}";

    public static async Task<World> StartAsync(string spec = "", int nodes = 3)
    {
        var world = new World(new SeededRandom(1), nodes, hasLocalVolumes: true, "image: v1, agents: {maxUnavailable: 1}, " + spec);
        await SettleAsync(world);
        return world;
    }

    public static Task RunAsync(World world, int minutes)
    {
        DateTime end = world.Now.AddMinutes(minutes);
        return world.RunUntilAsync(() => world.Now >= end);
    }

    /// <summary>Follows the status's advice until the cluster is as its spec says.</summary>
    public static async Task SettleAsync(World world)
    {
        var user = new SimulatedUser(world);
        await RunAsync(world, minutes: 1);
        await world.RunUntilAsync(() =>
        {
            user.FollowAdvice();
            return new Goals(world).LackOfRest() is null;
        });
    }

    public static void AssertDegraded(World world, string reason, string text)
    {
        V1Condition degraded = world.Cluster.Status!.Conditions!.Single(static condition => condition.Type == "Degraded");
        Assert.Equal(reason, degraded.Reason);
        Assert.Contains(text, degraded.Message, StringComparison.Ordinal);
    }
}
