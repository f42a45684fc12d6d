using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>
/// Examples are written for people. A loop that polls without a limit hides the error and never ends, so a page shows the plain command,
/// and tests/README.md says how its test waits. A script that has to wait puts its loop under <c>timeout</c>.
/// </summary>
public sealed partial class EndlessLoopTests
{
    [Fact]
    public void No_example_waits_without_a_limit()
    {
        IEnumerable<string> pages = Repository.Files("*.md", "docs").Concat(Directory.EnumerateFiles(Repository.Root, "*.md"));
        string[] found =
        [
            .. from page in pages
               from loop in EndlessLoopsIn(File.ReadAllText(page))
               select $"{Repository.Relative(page)}: {loop}",
        ];
        Assert.True(found.Length == 0, string.Join('\n', found));
    }

    [Theory]
    [InlineData("$ until curl -sf URL; do sleep 1; done", true)]
    [InlineData("$ while curl -sf URL; do sleep 0.5; done; echo refused", true)]
    [InlineData(". admin.sh; until consul members; do :; done", true)]
    [InlineData("until consul members\ndo\n  sleep 1\ndone", true)]
    [InlineData("while ! consul members; do\n  sleep 1\ndone", true)]
    [InlineData("until timeout 5 consul members; do sleep 1; done", true)]
    [InlineData("timeout 5 sh -c 'true'; until consul members; do sleep 1; done", true)]
    [InlineData("timeout 60 sh -c 'until consul members; do sleep 1; done'", false)]
    [InlineData("timeout 10m sh -c \"until consul members; do sleep 1; done\"", false)]
    [InlineData("for i in 1 2 3; do curl URL; sleep 1; done", false)]
    [InlineData("while read -r key; do consul kv get $key; done < keys", false)]
    [InlineData("# Wait until it is done\nconsul members", false)]
    public void An_endless_loop_is_recognized(string script, bool expected) =>
        Assert.Equal(expected, EndlessLoopsIn($"Text.\n\n```sh\n{script}\n```\n").Any());

    private static IEnumerable<string> EndlessLoopsIn(string page) =>
        from Match block in Fence().Matches(page)
        from Match loop in EndlessLoop().Matches(block.Value)
        select loop.Value;

    [GeneratedRegex("^ *```.*?^ *```$", RegexOptions.Multiline | RegexOptions.Singleline, 60_000)]
    private static partial Regex Fence();

    [GeneratedRegex(@"(?<!\btimeout \w+ (ba)?sh -c ['""])\b(until|while(?! read )) .*[;\n]\s*do\b", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex EndlessLoop();
}
