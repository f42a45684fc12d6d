using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Faults;

/// <summary>An agent is rolled back to the previous release. It stays on it during later faults, until one of them upgrades it.</summary>
internal static class ReleaseFaults
{
    public static IEnumerable<Fault> All { get; } =
    [
        new("previous-release-leader", s => RollBackAsync(s, s.Leader)) { Needs = Facilities.PreviousRelease },
        new("previous-release-follower", s => RollBackAsync(s, s.Follower)) { Needs = Facilities.PreviousRelease },
        new("previous-release-client", s => RollBackAsync(s, s.Client)) { Needs = Facilities.PreviousRelease | Facilities.ClientAgents },
    ];

    /// <summary>A rolling upgrade. It comes before strays and clones, because release 2.1 is not protected against them.</summary>
    public static async Task UpgradeAllAsync(AgentCluster cluster)
    {
        await Membership.SettleAsync(cluster);
        foreach (AgentProcess agent in cluster.Outdated.ToList())
        {
            await RestartAsync(cluster, agent, cluster.Program);
            await Membership.SettleAsync(cluster);
        }
    }

    private static Task RollBackAsync(Scene scene, AgentProcess agent) =>
        RestartAsync(scene.Cluster, agent, scene.Cluster.PreviousProgram!);

    private static async Task RestartAsync(AgentCluster cluster, AgentProcess agent, string program)
    {
        await agent.TerminateAsync();
        agent.Setup = agent.Setup with { Program = program };
        agent.Start();
        await cluster.InsistAsync(agent, "GET", "/v1/catalog/nodes");
    }
}
