using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Faults;

/// <summary>A copy of a machine, with its data directory and so its node ID, boots at a new address. The original must stay.</summary>
internal static class CloneFaults
{
    public static IEnumerable<Fault> All { get; } =
    [
        new("clone-server", s => CloneAsync(s, s.Any, isRenamed: false)) { RunsAlone = true },
        new("clone-server-renamed", s => CloneAsync(s, s.Any, isRenamed: true)) { RunsAlone = true },
        new("clone-client", s => CloneAsync(s, s.Client, isRenamed: false)) { RunsAlone = true, Needs = Facilities.ClientAgents },
        new("clone-client-renamed", s => CloneAsync(s, s.Client, isRenamed: true)) { RunsAlone = true, Needs = Facilities.ClientAgents },
    ];

    private static async Task CloneAsync(Scene scene, AgentProcess original, bool isRenamed)
    {
        AgentCluster cluster = scene.Cluster;
        await ReleaseFaults.UpgradeAllAsync(cluster);
        AgentProcess clone = await cluster.AddGuestAsync("clone", original.Setup);
        if (!isRenamed)
        {
            clone.Setup = original.Setup;
        }

        // The pause makes the copy as consistent as a snapshot of a disk.
        original.Pause();
        await Command.RunAsync("cp", "-a", original.DataPath, clone.DataPath);
        original.Resume();

        // A clone may replace a node that does not respond.
        await Membership.SettleAsync(cluster);
        clone.Start();
        clone.Release();
        await scene.HostAsync(
            clone,
            $"{clone.Name} was admitted although {original.Name} runs",
            async () => await Membership.IsInCatalogAsync(scene.Leader, clone) || await Membership.VotesAsync(scene.Leader, clone));
        await cluster.RemoveGuestAsync(clone);
    }
}
