using K8sConsul.Gossip.Tests.Simulation;

namespace K8sConsul.Gossip.Tests.Figures;

/// <summary>What a pool of one size did on a network that loses a share of its packets. Times are those of the simulation.</summary>
/// <param name="Suspected">From a member's death until some member suspects it.</param>
/// <param name="FirstNoticed">Until some member takes it for failed.</param>
/// <param name="Detected">Until all do.</param>
/// <param name="Joined">From the first packet of a new member until all know it.</param>
/// <param name="FalseAlarms">How often a member that lived was taken for failed, by member and hour.</param>
/// <param name="Packets">Sent by each member and second.</param>
/// <param name="Bytes">The same in bytes, with what streams carry.</param>
internal sealed record PoolFigures(
    int Members, double Loss, TimeSpan Suspected, TimeSpan FirstNoticed, TimeSpan Detected, TimeSpan Joined, double FalseAlarms, double Packets, double Bytes)
{
    /// <summary>Deaths and joins in each pool.</summary>
    private const int Changes = 5;

    /// <summary>
    /// From this size on gathering takes too long: members know each other from the start, and the deaths are all at one moment, as the joins are.
    /// </summary>
    private const int Large = 1_000;

    /// <summary>Deaths and joins are seen as late as this.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(10);

    /// <summary>Member hours before the first death.</summary>
    private const double Watched = 10;

    /// <summary>Longer than a suspicion that nobody confirms, in a pool of 5,000.</summary>
    private static readonly TimeSpan WatchedAtLeast = TimeSpan.FromSeconds(100);

    public static PoolFigures Measure(int members, double loss)
    {
        var pool = new SimulatedPool((ulong)members, new NetworkFaults { Loss = loss });
        Gather(pool, members);

        pool.FirstFailures.Clear();
        (long packets, long bytes) = (pool.PacketCount, pool.ByteCount);
        TimeSpan began = pool.Now;
        pool.RunFor(TimeSpan.FromSeconds(Math.Max(WatchedAtLeast.TotalSeconds, Watched * 3600 / members)));
        double memberSeconds = members * (pool.Now - began).TotalSeconds;
        (double packetRate, double byteRate) = ((pool.PacketCount - packets) / memberSeconds, (pool.ByteCount - bytes) / memberSeconds);

        var deaths = new List<Death>();
        var joined = new List<TimeSpan>();
        int together = members < Large ? 1 : Changes;
        for (int i = 0; i < Changes; i += together)
        {
            deaths.AddRange(Kill(pool, [.. Enumerable.Range(i + 1, together).Select(n => pool.Nodes[n * members / (Changes + 1)])]));
            joined.AddRange(Join(pool, [.. Enumerable.Range(i + 1, together).Select(static n => $"new{n}")]));
        }

        int alarms = pool.FirstFailures.Count - deaths.Count;
        double memberHours = members * (pool.Now - began).TotalHours;
        return new PoolFigures(
            members, loss, Median(deaths.Select(static death => death.Suspected)), Median(deaths.Select(static death => death.FirstNoticed)),
            Median(deaths.Select(static death => death.Detected)), Median(joined), alarms / memberHours, packetRate, byteRate);
    }

    private static GossipNodeOptions Configure(GossipNodeOptions options) => options with { Gossip = GossipOptions.Lan, Snapshot = false };

    private static void Gather(SimulatedPool pool, int members)
    {
        if (members >= Large)
        {
            pool.AddSettled(members, Configure);
            return;
        }

        pool.AddMany(members, Configure);
        Until(pool, () => pool.Nodes.TrueForAll(node => node.Core.Members().Count == members));
        pool.RunFor(TimeSpan.FromSeconds(10));
    }

    private static IEnumerable<Death> Kill(SimulatedPool pool, SimulatedNode[] victims)
    {
        TimeSpan died = pool.Now;
        foreach (SimulatedNode victim in victims)
        {
            SimulatedPool.Kill(victim);
        }

        TimeSpan[] suspected = WhenEach(pool, victims, victim => pool.Running.Any(node => node.Core.Suspects.ContainsKey(victim.Core.Name)));
        TimeSpan[] detected = WhenEach(pool, victims, victim => pool.Running.All(node => node.StatusOf(victim.Core.Name) == MemberStatus.Failed));
        return victims.Select((victim, i) => new Death(suspected[i] - died, pool.FirstFailures[victim.Core.Name] - died, detected[i] - died));
    }

    private static IEnumerable<TimeSpan> Join(SimulatedPool pool, string[] names)
    {
        TimeSpan came = pool.Now;
        SimulatedNode[] fresh = [.. names.Select(name => pool.Add(name, Configure))];
        foreach (SimulatedNode node in fresh)
        {
            pool.Join(node, pool.Nodes[0]);
        }

        return WhenEach(pool, fresh, one => pool.Running.All(node => node.StatusOf(one.Core.Name) == MemberStatus.Alive)).Select(time => time - came);
    }

    private static TimeSpan[] WhenEach(SimulatedPool pool, SimulatedNode[] subjects, Func<SimulatedNode, bool> happened)
    {
        var times = new TimeSpan?[subjects.Length];
        Until(pool, () =>
        {
            for (int i = 0; i < subjects.Length; i++)
            {
                times[i] ??= happened(subjects[i]) ? pool.Now : null;
            }

            return times.All(static time => time is not null);
        });
        return [.. times.Select(static time => time!.Value)];
    }

    private static void Until(SimulatedPool pool, Func<bool> condition)
    {
        TimeSpan limit = pool.Now + Longest;
        while (!condition())
        {
            Assert.True(pool.Now < limit, $"nothing for {Longest} of simulated time");
            pool.RunFor(Step);
        }
    }

    private static TimeSpan Median(IEnumerable<TimeSpan> times) => times.Order().ElementAt(Changes / 2);

    private sealed record Death(TimeSpan Suspected, TimeSpan FirstNoticed, TimeSpan Detected);
}
