namespace K8sConsul.EndToEnd.Tests;

public sealed class HiddenWaitsTests
{
    [Fact]
    public void A_wait_comes_before_the_commands_of_its_block_and_prints_nothing()
    {
        ConsoleStep[] expected = [new("until test -e a; do sleep 1; done > /dev/null 2>&1", ""), new("cat a", "hello"), new("rm a", "")];
        Assert.Equal(expected, StepsOf("<!-- wait: test -e a -->\n```console\n$ cat a\nhello\n$ rm a\n```\n"));
    }

    [Fact]
    public void A_retry_replaces_the_first_command_and_keeps_its_output()
    {
        ConsoleStep[] expected = [new("until cat a | grep .; do sleep 1; done", "hello"), new("rm a", "")];
        Assert.Equal(expected, StepsOf("<!-- retry: cat a | grep . -->\n```console\n# On app-1\n$ cat a\nhello\n$ rm a\n```\n"));
    }

    [Theory]
    [InlineData("<!-- retry: cat b -->\n```console\n$ cat a\n```\n")]
    [InlineData("<!-- wait: true -->\n\n```console\n$ cat a\n```\n")]
    [InlineData("<!-- wait: true -->\n```sh\ncat a\n```\n")]
    [InlineData("<!--wait true-->\n```console\n$ cat a\n```\n")]
    public void A_comment_that_does_not_fit_its_block_is_refused(string page) => Assert.Throws<FormatException>(() => StepsOf(page));

    /// <summary>Also on the pages whose own tests need Kubernetes or machines.</summary>
    [Fact]
    public void The_comments_of_the_manual_fit_their_blocks() =>
        Assert.All(GuidePage.WithSession(), static page => Assert.NotEmpty(Readme.BlocksOf(page, "console")));

    private static IReadOnlyList<ConsoleStep> StepsOf(string page) => ConsoleStep.Parse(string.Concat(Readme.BlocksIn(page, "console")));
}
