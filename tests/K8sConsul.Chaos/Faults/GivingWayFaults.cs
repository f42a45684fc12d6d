using System.Diagnostics;
using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Faults;

/// <summary>The leader's heartbeats arrive, but it cannot serve writes. Another server must take over while the fault lasts.</summary>
internal static class GivingWayFaults
{
    private const int PacketBytesMax = 1400;

    /// <summary>Writes are normal when so many in a row have each taken less than a slow flush.</summary>
    private const int NormalWritesMin = 5;

    private static readonly TimeSpan _normalWriteMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _slowFlush = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan _recoveryMax = TimeSpan.FromSeconds(30);

    /// <summary>A server that gave way earlier is more patient, until it has led well for two default election timeouts.</summary>
    private static readonly TimeSpan _calmAfterRecovery = TimeSpan.FromSeconds(12);

    private static readonly string _largeValue = new('x', 3 * PacketBytesMax);

    public static IEnumerable<Fault> All { get; } =
    [
        new("slow-disk-leader", SlowDiskAsync) { Needs = Facilities.Strace, WhyNot = AtLeastThree, RunsAlone = true },
        new("large-packets-lost-leader", LoseLargePacketsAsync) { WhyNot = AtLeastThree, RunsAlone = true },
    ];

    private static string? AtLeastThree(int servers) => servers < 3 ? "the followers are no quorum" : null;

    private static async Task SlowDiskAsync(Scene scene)
    {
        AgentProcess leader = await SettledLeaderAsync(scene.Cluster);
        using IDisposable slowDisk = leader.SlowDownFlushes(_slowFlush);
        await ExpectRecoveryAsync(scene, leader);
    }

    private static async Task LoseLargePacketsAsync(Scene scene)
    {
        AgentProcess leader = await SettledLeaderAsync(scene.Cluster);
        await Task.WhenAll(scene.Cluster.Agents.Where(agent => agent != leader)
            .Select(agent => scene.Network.DropLargeAsync(from: leader.Number, to: agent.Number, PacketBytesMax)));
        await ExpectRecoveryAsync(scene, leader);
        await scene.Network.HealAsync();
    }

    private static async Task<AgentProcess> SettledLeaderAsync(AgentCluster cluster)
    {
        await Membership.SettleAsync(cluster);
        AgentProcess? leader = null;
        await cluster.UntilAsync("a leader is known", () =>
        {
            leader = cluster.Leader;
            return Task.FromResult(leader is not null);
        });
        return leader!;
    }

    private static async Task ExpectRecoveryAsync(Scene scene, AgentProcess faulty)
    {
        // Release 2.2 does not give way.
        if (scene.Cluster.Outdated.Contains(faulty))
        {
            await scene.HoldAsync();
            return;
        }

        using var port = new HttpPort(scene.Cluster.Servers.First(server => server != faulty).Address);
        long started = Stopwatch.GetTimestamp();
        int normalWrites = 0;
        await scene.Cluster.UntilAsync("writes are normal", async () =>
        {
            // The fault takes a moment to begin, so a write counts only under another leader.
            bool hasOtherLeader = scene.Cluster.Leader is { } leader && leader != faulty;
            HttpAnswer answer = await port.SendAsync("PUT", "/v1/kv/large", _largeValue, _normalWriteMax);
            normalWrites = hasOtherLeader && answer.IsOk ? normalWrites + 1 : 0;
            if (normalWrites == 0 && Stopwatch.GetElapsedTime(started) > _recoveryMax)
            {
                string leads = scene.Cluster.Leader?.Name ?? "nobody";
                throw new ChaosException($"no normal writes {_recoveryMax.TotalSeconds:0} s after {faulty.Name} broke; {leads} leads");
            }

            return normalWrites == NormalWritesMin;
        });
        scene.Remark = FormattableString.Invariant($", writes were normal after {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s");
        await Task.Delay(_calmAfterRecovery);
    }
}
