using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>On the real clock, one long pause of the process ends a short lease, and changes the leader under an assertion.</summary>
public sealed partial class RaftTimingTests
{
    private static readonly Dictionary<string, string> _exceptions = new()
    {
        ["Testing/AgentProcess.cs"] = "It defines FastRaft, and this rule finds its users.",
        ["Agent.Tests/Checks/RealConsul.cs"] = "It starts HashiCorp's Consul, for tests of tier Full.",
    };

    [Fact]
    public void No_test_of_the_first_tier_runs_Raft_with_short_timeouts_on_the_real_clock() => TestSource.AssertOnlyExceptions(
        TestSource.OfFirstTierProjects().SelectMany(Find),
        _exceptions,
        "Run the servers on a manual clock, as TestCluster and the users of IdleClock do. Or move the test to tier Ci.");

    [Theory]
    [InlineData("Start(\"performance { raft_multiplier = 2 }\");", true)]
    [InlineData("Start($\"bootstrap_expect = {count} performance {{ raft_multiplier = {factor} }}\");", true)]
    [InlineData("Start(\"\"\"{\"performance\":{\"raft_multiplier\":1}}\"\"\");", true)]
    [InlineData("new AgentProcess(\"a\", folder, AgentProcess.FastRaft);", true)]
    [InlineData("IdleClock clock; new AgentProcess(\"a\", folder, AgentProcess.FastRaft);", true)]
    [InlineData("var host = new RaftHost(options,\n storage, TimeProvider.System, logger);", true)]
    [InlineData("RaftHost host = new(options, storage, TimeProvider.System, logger);", true)]
    [InlineData("var host = new RaftHost(options, storage, time ?? TimeProvider.System, logger);", true)]
    [InlineData("var host = new RaftHost(options, storage, network.Time, logger); Use(TimeProvider.System);", false)]
    [InlineData("IdleClock clock; Start(clock, \"performance { raft_multiplier = 1 }\");", false)]
    [InlineData("/* With raft_multiplier = 1, it would be faster. */", false)]
    public void Only_short_timeouts_on_the_real_clock_are_found(string code, bool isFound) =>
        Assert.Equal(isFound, Find(new TestSource("A.cs", $"class A {{ void M() {{ {code} }} }}")).Any());

    [Fact]
    public void Tests_with_fast_Raft_timing_run_alone()
    {
        IEnumerable<string> found =
            from source in TestSource.All
            where source.Text.Contains("AgentProcess.FastRaft", StringComparison.Ordinal)
                && !source.Text.Contains("(nameof(AloneCollection)", StringComparison.Ordinal)
            select source.Path;

        Assert.Empty(found);
    }

    /// <summary>The agents of a file that names <c>IdleClock</c> run on that clock, so they may have any multiplier.</summary>
    private static IEnumerable<SourcePlace> Find(TestSource source) => source.Text.Contains("IdleClock", StringComparison.Ordinal)
        ? source.FindInFirstTier(RealClockRaft())
        : source.FindInFirstTier(RealClockRaft()).Concat(source.FindInFirstTier(Multiplier()));

    [GeneratedRegex(
        @"\.FastRaft\b|(\bnew\sRaftHost|\bRaftHost\s\w+\s=\snew)\([^;]*\bTimeProvider\.System\b",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex RealClockRaft();

    [GeneratedRegex(@"\braft_multiplier\b", RegexOptions.CultureInvariant)]
    private static partial Regex Multiplier();
}
