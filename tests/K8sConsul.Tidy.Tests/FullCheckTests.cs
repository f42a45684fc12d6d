using System.Diagnostics;
using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary><c>.ci/full</c> runs each test of its tier in exactly one part, and never beside another check.</summary>
public sealed partial class FullCheckTests
{
    [Fact]
    public void The_script_runs_every_part() => Assert.Contains(
        $"test_parts=({string.Join(' ', Enum.GetNames<Part>())})",
        File.ReadLines(Checkout.File(".ci/full")),
        StringComparer.OrdinalIgnoreCase);

    /// <summary>A row of a theory cannot have the attribute, so the compiler does not ask for its part.</summary>
    [Fact]
    public void A_row_of_tier_Full_names_its_part() => Assert.DoesNotContain(
        TestFiles().SelectMany(File.ReadLines),
        line => FullTierTrait().IsMatch(line) && !line.Contains("nameof(Part.", StringComparison.Ordinal));

    [Fact]
    public void No_test_has_another_part_than_its_class()
    {
        string[] found =
        [
            .. from file in TestFiles()
               let text = File.ReadAllText(file)
               where PartOfClass().IsMatch(text) && AnyPart().Matches(text).DistinctBy(part => part.Value).Skip(1).Any()
               select Repository.Relative(file),
        ];
        Assert.Empty(found);
    }

    /// <summary>The first check leaves a process behind, as one that starts dockerd does.</summary>
    [Fact]
    [CiTier]
    public async Task A_check_waits_for_another_but_not_for_its_daemons()
    {
        const string Check = "exec bash -euc 'check=test; . .ci/lib.sh; echo started; eval \"$WORK\"'";
        Testbed.Program("flock");
        using var shell = new Shell(TestedProgram.Built);
        await shell.RunAsync($"ln -s '{Checkout.File(".ci")}' '{Checkout.File("tests")}' .");
        (string, string) testbed = ("K8SCONSUL_TESTBED", Path.Combine(shell.Directory, "testbed"));

        using Process first = shell.Start(Check, testbed, ("WORK", "(sleep 600 >/dev/null 2>&1 & echo $!); cat"));
        Assert.Equal("started", await first.StandardOutput.ReadLineAsync().InTimeAsync());
        using var daemon = Process.GetProcessById(int.Parse((await first.StandardOutput.ReadLineAsync().InTimeAsync())!));
        try
        {
            using Process second = shell.Start(Check, testbed, ("WORK", "test -e released"));
            Assert.StartsWith("Waiting for another check", await second.StandardOutput.ReadLineAsync().InTimeAsync());

            await File.WriteAllTextAsync(Path.Combine(shell.Directory, "released"), string.Empty);
            first.StandardInput.Close();

            await second.WaitForExitAsync().InTimeAsync();
            Assert.Equal(0, second.ExitCode);
            Assert.False(daemon.HasExited);
        }
        finally
        {
            first.StandardInput.Close();
            daemon.Kill();
        }
    }

    private static IEnumerable<string> TestFiles() =>
        Repository.Files("*.cs", "tests").Where(file => Repository.Relative(file).Contains(".Tests/", StringComparison.Ordinal));

    [GeneratedRegex(@"nameof\(Tier\.Full\)")]
    private static partial Regex FullTierTrait();

    [GeneratedRegex(@"^\[\w+\(Part\.", RegexOptions.Multiline)]
    private static partial Regex PartOfClass();

    [GeneratedRegex(@"(?<=\(Part\.)\w+")]
    private static partial Regex AnyPart();
}
