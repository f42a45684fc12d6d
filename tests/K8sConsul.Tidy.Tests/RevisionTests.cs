namespace K8sConsul.Tidy.Tests;

/// <summary>The native programs contain the commit that <c>.ci/revision</c> prints, and are compiled again when it changes.</summary>
[CiTier]
public sealed class RevisionTests
{
    private const string Commit = "git add . && git -c user.name=test -c user.email=test@example.org commit -qm change";

    [Theory]
    [InlineData("tests/Any.cs", false, "HEAD~")]
    [InlineData("docs/README.md", false, "HEAD~")]
    [InlineData("agent/README.md", false, "HEAD~")]
    [InlineData("docs/README.md", true, "HEAD")]
    [InlineData("agent/Any.cs", false, "HEAD")]
    [InlineData("operator/Any.cs", false, "HEAD")]
    [InlineData("Directory.Packages.props", false, "HEAD")]
    [InlineData("Dockerfile", false, "HEAD")]
    public async Task Only_a_change_of_the_sources_or_a_tag_changes_the_revision(string file, bool isTagged, string expected)
    {
        Testbed.Program("bash");
        Testbed.Program("git");
        using var shell = new Shell(TestedProgram.Built);
        string[] steps =
        [
            "unset GIT_DIR GIT_INDEX_FILE GIT_WORK_TREE",
            "git init -q && mkdir .ci agent docs operator tests",
            $"cp '{Checkout.File(".ci/revision")}' .ci && cp '{Checkout.File(".dockerignore")}' . && {Commit}",
            $"echo text >{file} && {Commit}",
            isTagged ? "git tag v9.9.9" : "true",
            $".ci/revision && git rev-parse {expected}",
        ];

        ShellResult result = await shell.RunAsync(string.Join(" && ", steps));

        Assert.True(result.ExitCode == 0, result.ToString());
        Assert.Matches(@"^([0-9a-f]{40,}\n)\1$", result.Output);
    }
}
