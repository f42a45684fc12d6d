using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>
/// A reader takes some seconds between two blocks of a page, and a test does not. An HTML comment on the line before a <c>console</c>
/// block, which the reader does not see, therefore says what the test waits for:
/// <list type="bullet">
/// <item><c>wait: CONDITION</c> waits until that shell command succeeds. The block's commands then run once.</item>
/// <item><c>retry: COMMAND</c> repeats the block's first command until it succeeds. It may add redirections and filters to it.</item>
/// </list>
/// The shell that runs a command limits its time, and so bounds these waits.
/// </summary>
internal static partial class HiddenWaits
{
    /// <summary>Returns the page with each of these comments turned into a command of its block.</summary>
    /// <exception cref="FormatException">A comment has no block, or retries another command than the page shows.</exception>
    public static string Expand(string page)
    {
        string expanded = CommentAndFirstCommand().Replace(page, ExpandComment);
        if (Comment().Match(expanded) is { Success: true } stray)
        {
            throw new FormatException($"No console block follows {stray.Value}");
        }

        return expanded;
    }

    private static string ExpandComment(Match match)
    {
        string condition = match.Groups["condition"].Value;
        string shown = match.Groups["command"].Value;
        string loop = $"{match.Groups["opening"].Value}$ until {condition}; do sleep 1; done";
        if (match.Groups["kind"].Value == "wait")
        {
            return $"{loop} > /dev/null 2>&1\n$ {shown}";
        }

        if (!condition.StartsWith(shown, StringComparison.Ordinal))
        {
            throw new FormatException($"The page shows `{shown}`, but its test would retry `{condition}`");
        }

        return loop;
    }

    [GeneratedRegex(
        @"^<!-- (?<kind>wait|retry): (?<condition>.+) -->\n(?<opening>```console\n(#.*\n)?)\$ (?<command>.+)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex CommentAndFirstCommand();

    [GeneratedRegex("^ *<!-- *(wait|retry).*", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Comment();
}
