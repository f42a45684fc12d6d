using System.Globalization;
using K8sConsul.Simulation.Bugs;
using K8sConsul.Simulation.Faults;
using K8sConsul.Simulation.Running;

namespace K8sConsul.Simulation.Tests;

/// <summary>
/// A fixed set of seeds in every check. A failure names its seed and the command that runs it again.
/// </summary>
public sealed class SimulationTests
{
    private const int FixedSeeds = 400;

    /// <summary>What a set of seeds must have met, or it has tested less than it seems.</summary>
    private static readonly string[] s_branches =
    [
        "client gave up waiting",
        "command refused when applied",
        "condition lost",
        "conflicting entries replaced",
        "damage found at start",
        "handing over failed",
        "leader elected",
        "leader stepped down",
        "leader stepped down: gave way",
        "leader stepped down: no quorum",
        "leadership handed over",
        "log compacted",
        "message cut off",
        "message doubled",
        "message lost",
        "message lost behind a large one",
        "pre-vote ended without an election",
        "proposal of unknown outcome",
        "read refused: leadership moved",
        "read under the lease, without asking",
        "read waits for its index",
        "replaced member has caught up",
        "resumes a transfer after a restart",
        "run with clocks beyond the lease's bound",
        "run with clocks within the lease's bound",
        "server stopped by its disk",
        "snapshot failed on the disk",
        "snapshot installed",
        "snapshot taken",
        "started from a snapshot",
        "torn tail cut",
        "two servers took the same snapshot",
        "write waits for room on a full disk",
        "writes recovered from a leader that has a slow disk",
        "writes recovered from a leader that loses large messages",
    ];

    [Fact]
    public void No_promise_is_broken_with_the_first_seeds()
    {
        Run(first: 1, count: 40, seed => new SimulationOptions(seed));
        Run(first: 1, count: 5, seed => new SimulationOptions(seed, Servers: 3, IsFoundedByOne: true));
        Run(first: 1, count: 5, seed => new SimulationOptions(seed, MeetsAnother: true));
    }

    [Fact]
    [CiTier]
    public void No_promise_is_broken_and_every_fault_was_met()
    {
        SeedRunner runner = Run(first: 1, FixedSeeds, seed => new SimulationOptions(seed));

        IEnumerable<string> expected = s_branches.Concat(Enum.GetNames<Fault>().Select(fault => "fault: " + fault));
        string[] missed = [.. expected.Where(what => runner.Coverage.Hits.GetValueOrDefault(what) == 0)];
        Assert.True(missed.Length == 0, "not met: " + string.Join(", ", missed));
        Assert.True(runner.Coverage.Hits["calls answered"] > FixedSeeds * 100L, "too few calls were answered for the run to mean anything");
    }

    [Fact]
    public void A_removed_server_gets_no_vote_from_a_replaced_one_that_is_catching_up()
    {
        SeedRunner runner = Run(first: 509215152, count: 1, static seed => new SimulationOptions(seed));

        Assert.Contains("vote of a lost disk asked for", runner.Coverage.Hits.Keys);
    }

    [Fact]
    [FullTier(Part.Faults)]
    [Searched]
    public void No_promise_is_broken_with_more_seeds()
    {
        FreshSeed first = FreshSeed.Take(fallback: FixedSeeds + 1);
        var runner = new SeedRunner(Environment.ProcessorCount);
        IReadOnlyList<SeedResult> violations = runner.Run((ulong)first.Value, 1000, seed => new SimulationOptions(seed), stopAtFirst: true);

        Assert.True(violations.Count == 0, first.Replay + Told(violations));
        Assert.True(runner.Coverage.Hits["calls answered"] > runner.Runs * 50L, $"Too few calls were answered. {first.Replay}");
    }

    /// <summary>
    /// <c>bootstrap_expect</c> is set on one server, and the others only join it. They appear late, stop and come back while the first leader is being
    /// elected; that one is elected all the same, and nothing that it acknowledges is lost.
    /// </summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [Searched]
    [CiTier]
    public void A_cluster_that_one_server_has_founded_keeps_every_promise(int servers)
    {
        const int Seeds = 100;
        SeedRunner runner = Run((ulong)FreshSeed.Or(1), Seeds, seed => new SimulationOptions(seed, Servers: servers, IsFoundedByOne: true));
        Assert.True(runner.Coverage.Hits["calls answered"] > Seeds * 50L, "too few calls were answered for the run to mean anything");
    }

    [Fact]
    [Searched]
    [CiTier]
    public void Two_clusters_that_meet_both_keep_every_promise()
    {
        const int Seeds = 60;
        SeedRunner runner = Run((ulong)FreshSeed.Or(1), Seeds, seed => new SimulationOptions(seed, MeetsAnother: true));
        Assert.True(runner.Coverage.Hits["stranger refused: OtherCluster"] > Seeds);
        Assert.True(runner.Coverage.Hits["stranger refused: UnknownSender"] > Seeds);
        Assert.True(runner.Coverage.Hits["cluster ID taken from a leader's message"] > 0);
    }

    [Fact]
    public void A_seed_gives_the_same_run_again()
    {
        foreach (ulong seed in (ulong[])[1, 7, 23])
        {
            Assert.Equal(TraceOf(seed), TraceOf(seed));
        }
    }

    /// <summary>A fault that is left out takes none of the others with it.</summary>
    [Fact]
    public void Without_its_faults_a_run_has_none()
    {
        SeedResult calm = SeedResult.Of(new SimulationOptions(Seed: 3, Keep: new HashSet<int>(), IsNetworkCalm: true));
        Assert.Null(calm.Violation);
        Assert.Empty(calm.Faults);
        SeedResult whole = SeedResult.Of(new SimulationOptions(Seed: 3));
        SeedResult one = SeedResult.Of(new SimulationOptions(Seed: 3, Keep: new HashSet<int> { whole.Faults[0].Number }));
        Assert.Equal(whole.Faults[0], Assert.Single(one.Faults));
    }

    [Fact]
    public void A_failure_is_shrunk_to_one_that_still_fails()
    {
        var runner = new SeedRunner(threads: 1);
        SeedResult failed = runner.Run(first: 1, count: 50, seed => new SimulationOptions(seed, Bug: Bug.CommitWithoutMajority), stopAtFirst: true).Single();
        SeedResult smaller = Shrinker.Shrink(failed, runsMax: 60);
        Assert.NotNull(smaller.Violation);
        Assert.True(smaller.Faults.Count <= failed.Faults.Count);
        SeedResult again = SeedResult.Of(smaller.Options);
        Assert.Equal(smaller.Violation.Message, again.Violation?.Message);
    }

    private static SeedRunner Run(ulong first, int count, Func<ulong, SimulationOptions> optionsOf)
    {
        var runner = new SeedRunner(LimitedParallelismAttribute.Threads);
        IReadOnlyList<SeedResult> violations = runner.Run(first, count, optionsOf, stopAtFirst: true);
        Assert.True(violations.Count == 0, Told(violations));
        return runner;
    }

    private static string TraceOf(ulong seed)
    {
        var simulation = new Simulation(new SimulationOptions(seed));
        simulation.Run();
        return string.Join('\n', simulation.History.Select(call => call.ToString()).Concat(simulation.Faults.Select(fault => fault.ToString())))
            + simulation.EventCount.ToString(CultureInfo.InvariantCulture);
    }

    private static string Told(IReadOnlyList<SeedResult> violations)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        foreach (SeedResult violation in violations)
        {
            Report.Violation(text, violation);
        }

        return text.ToString();
    }
}
