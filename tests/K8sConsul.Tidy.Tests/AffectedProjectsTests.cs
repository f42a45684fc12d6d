namespace K8sConsul.Tidy.Tests;

/// <summary><c>.ci/affected</c> chooses the test projects that <c>.ci/quick</c> runs.</summary>
[CiTier]
public sealed class AffectedProjectsTests
{
    private const string All = "Agent Cli EndToEnd Libraries Operator Proxy Templates Tidy";

    [Theory]
    [InlineData("", "Tidy")]
    [InlineData("agent/K8sConsul.Proxy/Deleted.cs", "Cli EndToEnd Operator Proxy Tidy")]
    [InlineData("agent/K8sConsul.Server/Any.cs", "Agent Cli EndToEnd Tidy")]
    [InlineData("agent/Templates/K8sConsul.TemplateRunner/Any.cs", "Cli EndToEnd Templates Tidy")]
    [InlineData("agent/K8sConsul.Proxy/README.md", "Tidy")]
    [InlineData("agent/Formats/K8sConsul.Go/Any.cs", All)]
    [InlineData("registrator/K8sConsul.Registrator/Any.cs", "EndToEnd Operator Tidy")]
    [InlineData("tests/K8sConsul.NextFormat/Any.cs", "Agent Tidy")]
    [InlineData("tests/K8sConsul.Testing/Any.cs", All)]
    [InlineData("tests/K8sConsul.Libraries.Tests/Logging/TestLines.cs", "Agent Libraries Tidy")]
    [InlineData("tests/K8sConsul.Cli.Tests/Conformance/Testdata/any.txt", "Agent Cli Tidy")]
    [InlineData("crds/consulkeys.yaml", "EndToEnd Operator Tidy")]
    [InlineData("Directory.Packages.props", All)]
    public async Task A_change_affects_the_tests_that_use_it(string file, string expected)
    {
        Testbed.Program("bash");
        using var shell = new Shell(TestedProgram.Built);

        ShellResult result = await shell.RunAsync($"echo '{file}' | '{Checkout.File(".ci/affected")}'");

        Assert.True(result.ExitCode == 0, result.ToString());
        Assert.Equal(expected.Split(' ').Select(name => $"tests/K8sConsul.{name}.Tests"), result.Output.TrimEnd().Split('\n'));
    }
}
