using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>A command of a fenced <c>console</c> block, and the output that the page shows for it. An ellipsis stands for any text within a line.</summary>
internal sealed record ConsoleStep(string Command, string Output)
{
    public bool RunsInBackground => Command.EndsWith('&');

    public static IReadOnlyList<ConsoleStep> Parse(string transcript) => [.. ("\n" + transcript).Split("\n$ ")[1..].Select(ParseStep)];

    /// <summary>Runs the command once, as a reader does. A page states its waits as <see cref="HiddenWaits"/>.</summary>
    /// <param name="logs">What to show beside a failure.</param>
    public async Task ExpectAsync(Shell shell, Func<string> logs)
    {
        string pattern = "^" + Regex.Escape(Output).Replace("…", ".*", StringComparison.Ordinal) + "$";
        ShellResult result = await shell.RunAsync(Command);
        string printed = (result.Output + result.Error).Trim();
        if (!Regex.IsMatch(printed, pattern, RegexOptions.None, Eventually.Timeout))
        {
            Assert.Fail($"`{Command}` printed:\n{printed}\ninstead of:\n{Output}\n{logs()}");
        }
    }

    private static ConsoleStep ParseStep(string text)
    {
        string[] parts = (text + "\n").Split('\n', 2);
        return new ConsoleStep(parts[0], parts[1].Trim());
    }
}
