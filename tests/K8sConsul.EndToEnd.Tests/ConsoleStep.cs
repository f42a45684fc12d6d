using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>A command of a fenced <c>console</c> block, and the output that the page shows for it. An ellipsis stands for any text within a line.</summary>
internal sealed record ConsoleStep(string Command, string Output)
{
    public bool RunsInBackground => Command.EndsWith('&');

    /// <summary>Reads are repeated until the preceding change has reached the catalog or the proxies. Writes run once.</summary>
    private bool IsRead =>
        Command.StartsWith("dig ", StringComparison.Ordinal)
        || Command.StartsWith("tail ", StringComparison.Ordinal)
        || Command.StartsWith("nomad alloc exec ", StringComparison.Ordinal)
        || Command.StartsWith("consul catalog ", StringComparison.Ordinal)
        || Command.StartsWith("consul config read ", StringComparison.Ordinal)
        || Command.StartsWith("consul troubleshoot ", StringComparison.Ordinal)
        || (Command.Contains("curl ", StringComparison.Ordinal) && !Command.Contains(" -d ", StringComparison.Ordinal));

    public static IReadOnlyList<ConsoleStep> Parse(string transcript) => [.. ("\n" + transcript).Split("\n$ ")[1..].Select(ParseStep)];

    /// <param name="logs">What to show beside a failure.</param>
    public async Task ExpectAsync(Shell shell, Func<string> logs)
    {
        string pattern = "^" + Regex.Escape(Output).Replace("…", ".*", StringComparison.Ordinal) + "$";
        string printed = string.Empty;
        if (IsRead)
        {
            await Eventually.TrueAsync($"`{Command}` prints {Output}", RunAsync, Explain);
        }
        else if (!await RunAsync())
        {
            Assert.Fail(Explain());
        }

        async Task<bool> RunAsync()
        {
            ShellResult result = await shell.RunAsync(Command);
            printed = (result.Output + result.Error).Trim();
            return Regex.IsMatch(printed, pattern, RegexOptions.None, Eventually.Timeout);
        }

        string Explain() => $"`{Command}` printed:\n{printed}\n{logs()}";
    }

    private static ConsoleStep ParseStep(string text)
    {
        string[] parts = (text + "\n").Split('\n', 2);
        return new ConsoleStep(parts[0], parts[1].Trim());
    }
}
