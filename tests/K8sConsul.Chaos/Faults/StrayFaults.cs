using System.Globalization;
using K8sConsul.Chaos.Cluster;
using K8sConsul.Chaos.Load;

namespace K8sConsul.Chaos.Faults;

/// <summary>A server that ran alone gets the cluster's configuration, and keeps its data. It must not stop anybody or get a vote.</summary>
internal static class StrayFaults
{
    /// <summary>The difference in terms, so that an election on either side does not reverse it.</summary>
    private const int TermMargin = 3;

    public static IEnumerable<Fault> All { get; } =
    [
        Create("stray-lower-term", isPrevious: false, hasHigherTerm: false),
        Create("stray-higher-term", isPrevious: false, hasHigherTerm: true),
        Create("stray-previous-lower-term", isPrevious: true, hasHigherTerm: false),
        Create("stray-previous-higher-term", isPrevious: true, hasHigherTerm: true),
    ];

    private static Fault Create(string name, bool isPrevious, bool hasHigherTerm) =>
        new(name, scene => StrayAsync(scene, isPrevious, hasHigherTerm))
        {
            Needs = isPrevious ? Facilities.PreviousRelease : Facilities.None,
            RunsAlone = true,
            WhyNot = servers => servers < 2 && !hasHigherTerm ? "one server cannot raise its term by transfers" : null,
        };

    private static async Task StrayAsync(Scene scene, bool isPrevious, bool hasHigherTerm)
    {
        AgentCluster cluster = scene.Cluster;
        await ReleaseFaults.UpgradeAllAsync(cluster);
        var setup = new AgentSetup(isPrevious ? cluster.PreviousProgram! : cluster.Program, string.Empty, []) { ExpectedServers = 1 };
        AgentProcess stray = await cluster.AddGuestAsync("stray", setup);
        if (hasHigherTerm)
        {
            await StartWithTermAsync(cluster, stray, await TermAsync(cluster, scene.Leader) + TermMargin);
        }
        else
        {
            stray.Start();
        }

        // If this data reaches a watcher or a replica, the other checks find it.
        await cluster.InsistAsync(stray, "PUT", $"/v1/kv/{KeySpace.Prefix}stray", "stray");
        await cluster.InsistAsync(stray, "PUT", $"/v1/kv/{Subject.All[0].KeyPrefix}stray", "stray");
        if (!hasHigherTerm)
        {
            await RaiseTermAsync(cluster, scene.Any, await TermAsync(cluster, stray) + TermMargin);
        }

        await stray.TerminateAsync();
        stray.Setup = stray.Setup with { ExpectedServers = scene.Count, Join = [.. cluster.Servers.Select(server => server.Address)] };
        stray.Start();
        await scene.HostAsync(stray, stray.Name + " has become a voter", () => Membership.VotesAsync(scene.Leader, stray));
        await cluster.RemoveGuestAsync(stray);
    }

    /// <summary>
    /// A sole server gains one term for each restart, which is too slow late in a run. So it first passes the leadership back and forth
    /// with a partner, which then leaves.
    /// </summary>
    private static async Task StartWithTermAsync(AgentCluster cluster, AgentProcess stray, ulong term)
    {
        stray.Setup = stray.Setup with { ExpectedServers = 2 };
        AgentProcess partner = await cluster.AddGuestAsync("partner", stray.Setup with { Join = [stray.Address] });
        stray.Start();
        partner.Start();
        await RaiseTermAsync(cluster, stray, term);
        await partner.LeaveAsync();
        await cluster.RemoveGuestAsync(partner);
    }

    private static async Task RaiseTermAsync(AgentCluster cluster, AgentProcess server, ulong term)
    {
        for (ulong now = await TermAsync(cluster, server); now < term; now = await TermAsync(cluster, server))
        {
            await cluster.UntilAsync(server.Name + " enters a new term", async () =>
            {
                await server.SendAsync("POST", "/v1/operator/raft/transfer-leader");
                return await TermAsync(cluster, server) > now;
            });
        }
    }

    private static async Task<ulong> TermAsync(AgentCluster cluster, AgentProcess server)
    {
        HttpAnswer self = await cluster.InsistAsync(server, "GET", "/v1/agent/self");
        string term = self.Json.GetProperty("Stats").GetProperty("raft").GetProperty("term").GetString()!;
        return ulong.Parse(term, CultureInfo.InvariantCulture);
    }
}
