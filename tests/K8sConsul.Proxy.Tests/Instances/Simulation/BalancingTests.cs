using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests.Instances.Simulation;

/// <summary>What callers see of faulty instances. Faults begin after 5 seconds, and most figures 10 seconds later.</summary>
public sealed class BalancingTests
{
    private const string RoundRobin = "round_robin";
    private const string PeakEwma = "peak_ewma";
    private const double Onset = 5;
    private const double Settled = Onset + 10;

    /// <summary>The share of all calls that may fail beyond those that fail without ejection.</summary>
    private const double Tolerance = 0.05;

    /// <summary>
    /// Only an ejection shows that the others have no room, and the queues that it leaves drain slowly near the capacity. Three such
    /// attempts fall into a run. One instance that keeps up can also hide the overload of the others.
    /// </summary>
    private const double ToleranceWithQueues = 0.15;

    private static readonly string[] _policies = [RoundRobin, "random", "least_request", PeakEwma];

    private static readonly Scenario _afterBrokenPage = new(3, Broken(0)) { BrokenPage = 1, BrokenPageUntil = Onset };
    private static readonly Scenario _refusing = new(2, new Fault(0, FaultKind.Refusing, 1, Onset));

    private static readonly Dictionary<string, Scenario> _faulty = new()
    {
        ["one breaks after a page has failed everywhere"] = _afterBrokenPage,
        ["two of five hang"] = new(5, Hanging(0), Hanging(1)),
        ["five of ten are broken"] = new(10, [.. Enumerable.Range(0, 5).Select(index => Broken(index))]),
        ["one fails three calls of four"] = new(3, Broken(0, share: 0.75)),
        ["the quicker one has a rate limit"] = new(2, new Fault(0, FaultKind.RateLimited, 0.6, Onset)),
        ["one leaves three calls of four unanswered"] = new(2, Hanging(0, share: 0.75)),
    };

    private static readonly Dictionary<string, Scenario> _alike = new()
    {
        ["a page fails everywhere"] = new(3) { BrokenPage = 0.3 },
        ["every call fails"] = new(3) { BrokenPage = 1 },
        ["nearly every call fails"] = new(10) { BrokenPage = 0.9 },
        ["half of the calls are long polls"] = new(2) { LongPolls = 0.5, Patience = 3 },
        ["a database fails some calls of all"] = new(3, [.. Enumerable.Range(0, 3).Select(index => Broken(index, share: 0.4))]),
        ["a database is down for a while"] = new(3, [.. Enumerable.Range(0, 3).Select(index => Broken(index) with { Until = Settled })]),
        ["the only instance hangs"] = new(1, Hanging(0)),
        ["the only instance fails some calls"] = new(1, Broken(0, share: 0.1)),
    };

    public static MatrixTheoryData<string, string> FaultyCases => new(_faulty.Keys, _policies);

    public static MatrixTheoryData<string, string> AlikeCases => new(_alike.Keys, _policies);

    [Theory]
    [MemberData(nameof(FaultyCases))]
    public void Instances_that_are_worse_than_their_siblings_cost_few_calls(string name, string policy) =>
        Assert.InRange(new BalancingRun(_faulty[name], policy, seed: 1).Play().FailedShare(Settled), 0, 0.02);

    [Theory]
    [MemberData(nameof(AlikeCases))]
    public void A_failure_that_all_instances_share_ejects_none(string name, string policy) =>
        Assert.Equal(0, new BalancingRun(_alike[name], policy, seed: 1).Play().Ejections);

    [Theory]
    [InlineData(RoundRobin, 0.15)]
    [InlineData("least_request", 0.05)]
    [InlineData(PeakEwma, 0.02)]
    public void An_instance_that_refuses_calls_gets_few_and_is_not_ejected(string policy, double shareMax)
    {
        BalancingRun run = new BalancingRun(_refusing, policy, seed: 1).Play();

        Assert.InRange(run.FailedShare(Settled), 0, shareMax);
        Assert.Equal(0, run.Ejections);
    }

    [Theory]
    [InlineData(RoundRobin, 5)]
    [InlineData("random", 5)]
    [InlineData("least_request", 5)]
    [InlineData(PeakEwma, 10)]
    public void A_repaired_instance_returns_within_seconds(string policy, int seconds)
    {
        const double Repair = 25;
        var scenario = new Scenario(3, Broken(0) with { Until = Repair }) { Seconds = Repair + seconds + 5 };
        BalancingRun run = new BalancingRun(scenario, policy, seed: 1).Play();

        Assert.InRange(run.ShareOf(0, from: Repair + seconds), 0.2, 0.5);
    }

    [Fact]
    public void At_the_cap_a_worse_instance_takes_the_place_of_a_better_one()
    {
        BalancingRun run = new BalancingRun(new(3, Broken(0, share: 0.4), Broken(1) with { From = 7 }), RoundRobin, seed: 1).Play();

        Assert.InRange(run.ShareOf(1, from: Settled), 0, 0.02);
    }

    [Fact]
    public void No_more_than_half_of_the_instances_are_out()
    {
        BalancingRun run = new BalancingRun(new(4, Broken(0), Broken(1), Broken(2)), RoundRobin, seed: 1).Play();

        int ejected = 0;
        foreach ((_, InstanceChange change) in run.Changes)
        {
            ejected += change.Kind switch { InstanceChangeKind.Ejected => 1, InstanceChangeKind.Returned => -1, _ => 0 };
            Assert.InRange(ejected, 0, 2);
        }

        Assert.Equal(2, ejected);
        Assert.Contains(run.Changes, it => it.Change.Kind == InstanceChangeKind.Retained);
    }

    [Fact]
    public void A_user_whose_requests_fail_everywhere_does_not_eject_instance_after_instance() =>
        Assert.InRange(new BalancingRun(new(10) { Users = 100, FailingUser = 0.5 }, "maglev", seed: 1).Play().Ejections, 0, 2);

    [Fact]
    public void An_explicit_ejection_time_has_no_probes()
    {
        var run = new BalancingRun(new(3, Broken(0) with { Until = 6 }), RoundRobin, seed: 1)
        {
            Outliers = new OutlierPolicy { BaseEjectionTime = TimeSpan.FromSeconds(20) },
        }.Play();

        Assert.InRange(run.Changes.Single(it => it.Change.Kind == InstanceChangeKind.Returned).At, Onset + 20, Onset + 21);
    }

    [Theory]
    [InlineData(0.75, 0)]
    [InlineData(1, 1)]
    public void An_explicit_number_of_failures_counts_only_those_in_a_row(double share, int ejections)
    {
        var run = new BalancingRun(new(3, Broken(0, share)), RoundRobin, seed: 1) { Outliers = new OutlierPolicy { FailuresMax = 50 } };

        Assert.Equal(ejections, run.Play().Ejections);
    }

    /// <summary>The failed page ejects one of the three instances, and the fault shows unless that is the one that breaks.</summary>
    [Fact]
    public void The_simulation_finds_a_policy_that_counts_only_failures_in_a_row()
    {
        var outliers = new OutlierPolicy { FailuresMax = 5, EjectedPercentMax = 10, BaseEjectionTime = TimeSpan.FromSeconds(30) };
        IEnumerable<BalancingRun> runs =
            Enumerable.Range(1, 5).Select(seed => new BalancingRun(_afterBrokenPage, RoundRobin, seed) { Outliers = outliers });

        Assert.InRange(runs.Max(run => run.Play().FailedShare(Settled)), 0.25, 0.5);
    }

    [Fact]
    public void The_simulation_finds_a_policy_that_takes_refusals_for_answers() => Assert.InRange(
        new BalancingRun(_refusing, PeakEwma, seed: 1) { TakesRefusalsForAnswers = true }.Play().FailedShare(Settled), 0.9, 1);

    [Theory]
    [SearchedData(1)]
    public void No_mix_of_faults_is_clearly_worse_than_round_robin_without_ejection(int seed) => Compare(seed);

    [Fact]
    [CiTier]
    public void Nor_is_any_of_many_more() => Assert.All(Enumerable.Range(2, 200), Compare);

    /// <summary>Without a suspension, each of these seeds loses about a fifth of its calls more than with plain round robin.</summary>
    [Theory]
    [InlineData(27781954)]
    [InlineData(1003954)]
    [InlineData(1000396)]
    public void Overloaded_instances_do_not_take_turns_at_being_ejected(int seed) =>
        Compare(Scenario.Generate(new Random(seed)), seed, Tolerance);

    [Fact]
    public void After_an_overload_an_ejection_ends_if_the_other_instances_answer_nothing() =>
        Compare(BrokenBesideOverloaded(faultEnd: 43) with { Seconds = 180 }, seed: 1032822, ToleranceWithQueues);

    [Theory]
    [InlineData(43)]
    [InlineData(120)]
    [InlineData(900)]
    public void An_ejection_does_not_keep_the_other_instance_overloaded_after_its_fault_has_ended(int faultEnd)
    {
        const int RecoverySeconds = 300;
        Scenario scenario = BrokenBesideOverloaded(faultEnd) with { Seconds = faultEnd + RecoverySeconds + 600 };

        double plain = new BalancingRun(scenario, policy: null, seed: 1032822).Play().FailedShare(faultEnd + RecoverySeconds);
        double failed = new BalancingRun(scenario, RoundRobin, seed: 1032822).Play().FailedShare(faultEnd + RecoverySeconds);

        Assert.InRange(failed, 0, plain + Tolerance);
    }

    /// <summary>An instance that gets only long polls looks like an overloaded one, so the broken one returns for short trials.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(0.99)]
    public void A_broken_instance_gets_few_calls_while_its_sibling_holds_long_polls(double unanswered)
    {
        var scenario = new Scenario(2, Broken(0) with { From = 0 }, Hanging(1, unanswered) with { From = 0 }) { Seconds = 900 };
        BalancingRun run = new BalancingRun(scenario, RoundRobin, seed: 1).Play();

        Assert.InRange(run.ShareOf(0, from: 180), 0, 0.05);
    }

    [Fact]
    public void Instances_that_hang_together_and_do_not_recover_are_not_taken_for_an_overload()
    {
        var scenario = new Scenario(10, [.. Enumerable.Range(0, 6).Select(index => Hanging(index))]);

        Assert.InRange(new BalancingRun(scenario, RoundRobin, seed: 1).Play().FailedShare(Settled), 0, 0.1);
    }

    private static void Compare(int seed)
    {
        Scenario scenario = Scenario.Generate(new Random(seed));
        Compare(scenario, seed, scenario is { Overload: Overload.Queues, Capacity: < 2 } ? ToleranceWithQueues : Tolerance);
    }

    private static void Compare(Scenario scenario, int seed, double tolerance)
    {
        double plain = new BalancingRun(scenario, policy: null, seed).Play().FailedShare();
        foreach (string policy in HasRoomForUnevenShares(scenario) ? _policies : [RoundRobin])
        {
            double failed = new BalancingRun(scenario, policy, seed).Play().FailedShare();
            Assert.True(
                failed <= plain + tolerance, $"With the seed {seed}, {policy} fails {failed:P1} instead of {plain:P1}:\n{scenario}");
        }
    }

    /// <summary>
    /// Close to the capacity, the other policies lose calls by the bursts that their random choices cause. They also give a quick instance
    /// up to twice its even share, which exceeds a rate limit that round robin just keeps.
    /// </summary>
    private static bool HasRoomForUnevenShares(Scenario scenario) => scenario.Capacity >= 4
        && !Array.Exists(scenario.Faults, fault => fault.Kind == FaultKind.RateLimited && fault.Share * scenario.Instances is >= 1 and < 2);

    private static Scenario BrokenBesideOverloaded(int faultEnd) =>
        new(2, Broken(0) with { From = 11 }, new Fault(1, FaultKind.Overloaded, Share: 0.75, From: 12, Until: faultEnd))
        {
            CallsPerSecond = 10,
            Capacity = 1.5,
            Overload = Overload.Queues,
            Pages = 20,
            BrokenPage = 0.3,
        };

    private static Fault Broken(int instance, double share = 1) => new(instance, FaultKind.Broken, share, Onset);

    private static Fault Hanging(int instance, double share = 1) => new(instance, FaultKind.Hanging, share, Onset);
}
