using System.Globalization;
using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Tests;

/// <summary>
/// The promises of the command in tests/README.md, on real servers whose network and processes are broken. Goal: no violation; method: the same options, for three
/// minutes or as many as K8SCONSUL_CHAOS_MINUTES says, with a <see cref="FreshSeed"/>.
/// </summary>
[FullTier(Part.Faults)]
[CollectionDefinition(nameof(ChaosTests), DisableParallelization = true)]
[Collection(nameof(ChaosTests))]
public sealed class ChaosTests(ITestOutputHelper output)
{
    /// <summary>As tests/README.md has it.</summary>
    private const string Documented = "dotnet run --project tests/K8sConsul.Chaos -c Release -- --servers 3 --minutes 3 --seed 1 --report chaos";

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
        if ((Network.WhyAbsent() ?? await Network.WhyRefusedAsync() ?? ProgramFile.WhyAbsent(options)) is { } reason)
        {
            Testbed.Absent(reason);
        }

        using var text = new StringWriter(CultureInfo.InvariantCulture);
        bool isKept = await ChaosRun.RunAsync(options, text, TestContext.Current.CancellationToken);
        output.WriteLine(text.ToString());
        Assert.True(isKept, $"{seed.Replay}\n{text}");
    }

    private static double Setting(string name, double otherwise) =>
        double.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out double value) ? value : otherwise;
}
