using System.Globalization;
using K8sConsul.Chaos.Cluster;
using K8sConsul.Chaos.Load;

namespace K8sConsul.Chaos.Tests;

/// <summary>
/// The promises of the command in tests/README.md, on real servers whose network and processes are broken. Goal: no violation; method:
/// the same options, for three minutes or as many as K8SCONSUL_CHAOS_MINUTES says, with a <see cref="FreshSeed"/>.
/// </summary>
[FullTier(Part.Faults)]
[CollectionDefinition(nameof(ChaosTests), DisableParallelization = true)]
[Collection(nameof(ChaosTests))]
public sealed class ChaosTests(ITestOutputHelper output)
{
    /// <summary>As tests/README.md has it.</summary>
    private const string Documented =
        "dotnet run --project tests/K8sConsul.Chaos -c Release -- --servers 3 --minutes 3 --seed 1 --report chaos";

    [Fact]
    public async Task Every_promise_is_kept_while_network_and_processes_break()
    {
        ChaosOptions shown = ChaosOptions.TryParse(Documented.Split(" -- ")[1].Split(' '), out _)!;
        FreshSeed seed = FreshSeed.Take(fallback: shown.Seed);
        ChaosOptions options = shown with
        {
            Minutes = Setting("K8SCONSUL_CHAOS_MINUTES", shown.Minutes), Seed = seed.Value, ReportPath = null,
            PreviousPath = Release.Previous.Program,
        };
        await AssertKeptAsync(options, seed);
    }

    /// <summary>The run above has no such keys, because its agents go back to the previous release.</summary>
    [Fact]
    public async Task No_key_expires_early_while_leaders_fail_and_clocks_jump()
    {
        FreshSeed seed = FreshSeed.Take(fallback: 1);
        await AssertKeptAsync(new ChaosOptions { Only = ["clock", "kill", "pause"], Minutes = 1.5, Seed = seed.Value }, seed);
    }

    /// <summary>A leader must not respond after its lease has ended. A short run of all faults may have neither of these two.</summary>
    [Fact]
    public async Task Reads_stay_in_order_while_the_leader_is_isolated_or_paused()
    {
        FreshSeed seed = FreshSeed.Take(fallback: 1);
        await AssertKeptAsync(
            new ChaosOptions { Only = ["isolate-leader", "pause-leader"], Skip = ["pause-leader-"], Minutes = 0.5, Seed = seed.Value },
            seed);
    }

    /// <summary>The run ends after its first fault, which checks the time.</summary>
    [Theory]
    [InlineData("slow-disk-leader")]
    [InlineData("large-packets-lost-leader")]
    public async Task Writes_recover_from_a_faulty_leader_with_the_default_timing(string fault)
    {
        if (!Command.IsInstalled("strace"))
        {
            Testbed.Absent("strace is not installed");
        }

        FreshSeed seed = FreshSeed.Take(fallback: 1);
        await AssertKeptAsync(new ChaosOptions { Only = [fault], Multiplier = 5, Minutes = 0.2, Seed = seed.Value }, seed);
    }

    [Fact]
    public async Task A_bug_that_is_planted_in_the_changes_of_keys_is_found()
    {
        (bool isKept, string text) = await RunAsync(new ChaosOptions { Only = ["pause"], Minutes = 0.2, Plant = CopyBug.LostDeletions });

        Assert.False(isKept, text);
        Assert.Contains("broken: each copy of a prefix equals ?recurse", text, StringComparison.Ordinal);
    }

    /// <summary>The leader stays, because each new one lets no key expire for ten seconds.</summary>
    [Fact]
    public async Task A_bug_that_is_planted_in_the_expiry_of_keys_is_found()
    {
        (bool isKept, string text) = await RunAsync(new ChaosOptions { Only = ["pause-client"], Minutes = 0.5, LosesRenewals = true });

        Assert.False(isKept, text);
        Assert.Contains("broken: no key expires early", text, StringComparison.Ordinal);
    }

    private async Task AssertKeptAsync(ChaosOptions options, FreshSeed seed)
    {
        (bool isKept, string text) = await RunAsync(options);
        Assert.True(isKept, $"{seed.Replay}\n{text}");
    }

    private async Task<(bool IsKept, string Text)> RunAsync(ChaosOptions options)
    {
        if ((Network.WhyAbsent() ?? await Network.WhyRefusedAsync() ?? ProgramFile.WhyAbsent(options)) is { } reason)
        {
            Testbed.Absent(reason);
        }

        using var text = new StringWriter(CultureInfo.InvariantCulture);
        bool isKept = await ChaosRun.RunAsync(options, text, TestContext.Current.CancellationToken);
        output.WriteLine(text.ToString());
        return (isKept, text.ToString());
    }

    private static double Setting(string name, double otherwise) =>
        double.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out double value) ? value : otherwise;
}
