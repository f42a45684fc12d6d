namespace K8sConsul.EndToEnd.Tests;

/// <summary>
/// What users really bring, as scripts in a folder beside the checkout. Each gets the program, and ends with 0 when the program did the right
/// thing. They measure waits in seconds, so that nothing else may run beside them.
/// </summary>
[Collection(nameof(AloneCollection))]
public sealed class UserInputTests
{
    private const string Folder = "../shared/cases";
    private const string Charts = "chart";

    /// <summary>
    /// It looks for values in the StatefulSet of the chart's manifest. The operator makes that object now, from a ConsulCluster in which ChartTests looks
    /// for the same values.
    /// </summary>
    private const string OfTheFormerChart = "chart/pod-texts.sh";

    /// <summary>Stands for all scripts where there are none: a theory without rows would fail everywhere.</summary>
    private const string Nothing = "";

    private static readonly string[] s_groups = ["agent", "template", Charts];

    public static TheoryData<string> Scripts()
    {
        string folder = Checkout.File(Folder);
        string[] scripts = [.. s_groups
            .Where(group => Directory.Exists(Path.Combine(folder, group)))
            .SelectMany(group => Directory.EnumerateFiles(Path.Combine(folder, group), "*.sh"))
            .Select(script => Path.GetRelativePath(folder, script))
            .Where(script => script != OfTheFormerChart)
            .Order(StringComparer.Ordinal)];
        return scripts is [] ? [Nothing] : [.. scripts];
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task The_program_does_the_right_thing_with(string script)
    {
        if (script is Nothing)
        {
            Testbed.Absent($"the scripts with inputs of users are absent: {Path.GetFullPath(Checkout.File(Folder))} has none");
        }

        string? testbed = Environment.GetEnvironmentVariable("K8SCONSUL_TESTBED");
        if (script.StartsWith(Charts + "/", StringComparison.Ordinal) && !File.Exists(Path.Combine(testbed ?? string.Empty, "bin/helm")))
        {
            Testbed.Absent("the real Helm is absent: K8SCONSUL_TESTBED does not name a folder with bin/helm");
        }

        string program = TestedProgram.Find();
        using var shell = new Shell(program);
        (string, string)[] variables = testbed is null ? [] : [("TESTBED", testbed)];
        ShellResult result = await shell.RunAsync($"cd '{Checkout.Root}' && '{Folder}/{script}' '{program}'", variables);
        Assert.True(result.ExitCode == 0, $"{Folder}/{script} ends with {result.ExitCode}\n{result.Output}{result.Error}");
    }
}
