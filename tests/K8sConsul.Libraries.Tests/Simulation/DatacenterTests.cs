using K8sConsul.Simulation.Bugs;
using K8sConsul.Simulation.Datacenter;
using K8sConsul.Simulation.Running;

namespace K8sConsul.Simulation.Tests;

/// <summary>Servers and client agents together, through restarts and slow machines. A failure prints the command that repeats it.</summary>
public sealed class DatacenterTests
{
    private const int FixedSeeds = 200;

    /// <summary>What the seeds must have met, or they have tested less than it seems.</summary>
    private static readonly string[] _branches =
    [
        "agent returned, or took a rebuilt cluster",
        "data lost: Client",
        "data lost: Server",
        "member kept: MayBeRestarting",
        "member kept: Restarting",
        "node written: Failed",
        "node written: Left",
        "node written: Replaced",
        "peer changed: Displaced",
        "peer changed: Removed",
        "provisional cluster",
        "snapshot installed",
    ];

    [Fact]
    public void No_promise_is_broken_with_the_first_seeds() => Assert.Equal(20, Run(first: 1, count: 20).Runs);

    [Fact]
    [CiTier]
    public void No_promise_is_broken_and_every_fault_was_met()
    {
        SeedRunner runner = Run(first: 1, FixedSeeds);

        IEnumerable<string> expected = _branches.Concat(Enum.GetNames<DatacenterFault>().Select(fault => "fault: " + fault));
        Assert.Empty(expected.Except(runner.Coverage.Hits.Keys));
    }

    [Theory]
    [InlineData(8420926)] // The leader loses large messages, and the quorum of the others includes a server that needs a snapshot.
    [InlineData(25757845)] // The first join address of a restarting agent is that of a paused server.
    [InlineData(813163967)] // A paused leader passes on the failure of a check after its recovery.
    [InlineData(436682780)] // A leader that has given way is elected again, and gives way again just at the usual bound.
    [InlineData(509215251)] // A server that was cut off brings back an agent's tags from before its announced restart.
    public void No_promise_is_broken_with_a_seed_that_has_found_a_fault(ulong seed) => Assert.Equal(1, Run(seed, count: 1).Runs);

    [Fact]
    [FullTier(Part.Faults)]
    [Searched]
    public void No_promise_is_broken_with_more_seeds()
    {
        SeedRunner runner = Run((ulong)FreshSeed.Take(fallback: FixedSeeds + 1).Value, count: 1000);

        Assert.True(runner.Coverage.Hits["prompt writes"] > runner.Runs * 30L);
    }

    [Fact]
    [FullTier(Part.Faults)]
    public void A_leader_that_never_gives_way_is_found()
    {
        IReadOnlyList<SeedResult> found = new SeedRunner(Environment.ProcessorCount)
            .Run(first: 1, FixedSeeds, seed => Options(seed) with { Bug = Bug.LeaderNeverGivesWay }, stopAtFirst: true);

        Assert.Contains("no write has been prompt", found[0].Violation!.Message);
    }

    [Fact]
    public void A_seed_gives_the_same_run_again()
    {
        Assert.Equal(TraceOf(2), TraceOf(2));

        static string TraceOf(ulong seed)
        {
            using var trace = new StringWriter();
            Assert.Null(SeedResult.Of(Options(seed) with { Trace = trace }).Violation);
            return trace.ToString();
        }
    }

    private static SimulationOptions Options(ulong seed) => new(seed) { IsDatacenter = true };

    private static SeedRunner Run(ulong first, int count)
    {
        var runner = new SeedRunner(LimitedParallelismAttribute.Threads);
        using var report = new StringWriter();
        foreach (SeedResult violation in runner.Run(first, count, Options, stopAtFirst: true))
        {
            Report.Violation(report, violation);
        }

        Assert.True(report.ToString().Length == 0, report.ToString());
        return runner;
    }
}
