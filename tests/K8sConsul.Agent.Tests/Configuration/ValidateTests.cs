using System.Text;
using System.Text.RegularExpressions;
using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Tests.Configuration;

/// <summary>Over a thousand configurations, good and bad, against the words of the real program.</summary>
public sealed partial class ValidateTests
{
    /// <summary>How a refusal of our own ends; Consul would have accepted.</summary>
    private const string Unbuilt = "yet; remove the key";

    /// <summary>How a warning of our own ends; Consul has the feature.</summary>
    private const string Spared = "yet; the agent runs without it";

    [Fact]
    public void Configurations_get_the_recorded_verdicts()
    {
        IReadOnlyList<RecordedCase> cases = RecordedCase.ReadAll();
        Assert.InRange(cases.Count, 1000, int.MaxValue);
        var different = new StringBuilder();
        int unbuilt = 0;
        foreach (RecordedCase one in cases)
        {
            string ours = Judge(one);
            if (ours.EndsWith(Unbuilt, StringComparison.Ordinal)
                && one.Real.EndsWith("> Configuration is valid!", StringComparison.Ordinal))
            {
                unbuilt++;
                continue;
            }

            if (!string.Equals(ours, one.Ours, StringComparison.Ordinal))
            {
                different.Append($"=== {one.Format}\n{one.Source}\n--- recorded\n{one.Ours}\n--- ours\n{ours}\n");
            }
        }

        Assert.True(different.Length == 0, different.ToString());
        Assert.InRange(unbuilt, 1, 80);
    }

    [Fact]
    [FullTier(Part.Integrations)]
    public void The_recorded_verdicts_are_the_real_program_s()
    {
        RealConsulProgram.Locate();
        DirectoryInfo folder = Directory.CreateTempSubdirectory("validate-compare-");
        try
        {
            // Every ninth case, so that a run stays short; the numbers have no common pattern with the table's.
            foreach (RecordedCase one in RecordedCase.ReadAll().Where((_, index) => index % 9 == 4))
            {
                File.WriteAllText(Path.Combine(folder.FullName, $"t.{one.Format}"), one.Source);
                (_, string output, string error) = RealConsulProgram.Run(folder.FullName, "validate", $"t.{one.Format}");
                Assert.True(
                    string.Equals(RecordedCase.Show(error, output), one.Real, StringComparison.Ordinal),
                    $"{one.Source}\n--- recorded\n{one.Real}\n--- now\n{RecordedCase.Show(error, output)}");
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Consul does not tell where a mistake is, or which key may be meant.</summary>
    [GeneratedRegex(@" \(line \d+[^)]*\)")]
    private static partial Regex Place();

    private static string Judge(RecordedCase one)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("validate-");
        try
        {
            string path = Path.Combine(folder.FullName, $"t.{one.Format}");
            File.WriteAllText(path, one.Source);
            ConfigOutcome outcome = new ConfigLoader(FakeHost.Usual()).Load(new ConfigInputs { Paths = [path] });
            string error = outcome.Config is null
                ? $"Config validation failed: {outcome.Error}\n"
                : string.Concat(outcome.Warnings
                    .Where(warning => !warning.EndsWith(Spared, StringComparison.Ordinal))
                    .Select(warning => warning + "\n"));
            return RecordedCase.Show(
                Place().Replace(error.Replace(folder.FullName + "/", string.Empty, StringComparison.Ordinal), string.Empty),
                outcome.Config is null ? string.Empty : "Configuration is valid!\n");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
