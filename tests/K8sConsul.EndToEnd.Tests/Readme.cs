using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>What README.md and the pages under docs/ tell their reader to type.</summary>
internal static partial class Readme
{
    /// <summary>The page with the table that the benchmark writes.</summary>
    public const string BenchmarkResults = "tests/results/benchmarks.md";

    public const string Tls = "docs/operate/tls.md";

    private const string FirstPage = "README.md";
    private const string Performance = "docs/reference/performance.md";

    /// <summary>In the order of a reader.</summary>
    private static readonly string[] _pages = [FirstPage, "docs/reference/command-line.md", "docs/reference/compatibility.md", Tls, "docs/guides/templates.md", "tests/README.md", Performance];

    /// <summary>Lines of the fenced <c>sh</c> blocks, in the order of a reader.</summary>
    public static IReadOnlyList<string> Commands { get; } = [.. _pages.SelectMany(CommandsOf)];

    /// <summary>Those of the README's chapter on Kubernetes.</summary>
    public static IReadOnlyList<string> Kubernetes { get; } =
        [.. CommandsOf(FirstPage).SkipWhile(command => !command.StartsWith("docker build ", StringComparison.Ordinal))];

    /// <summary>What the README shows with the development agent running.</summary>
    public static IReadOnlyList<ConsoleStep> Session { get; } = ConsoleStep.Parse(string.Concat(BlocksOf(FirstPage, "console")));

    /// <summary>Those that <see cref="TlsPageTests"/> runs.</summary>
    public static IReadOnlyList<string> Certificates { get; } = [.. CommandsOf(Tls)];

    /// <summary>Commands of <c>consul</c> that are named within sentences, without their arguments.</summary>
    public static IReadOnlyList<string> NamedCommands { get; } =
        [.. _pages.SelectMany(page => Span().Matches(Fence().Replace(Text(page), string.Empty))).Select(span => span.Groups["command"].Value).Distinct(StringComparer.Ordinal)];

    /// <summary>The text of each fenced block of a language, with its <see cref="HiddenWaits"/>.</summary>
    public static IEnumerable<string> BlocksOf(string page, string language) => BlocksIn(Text(page), language);

    public static IEnumerable<string> BlocksIn(string text, string language) =>
        Fence().Matches(HiddenWaits.Expand(text))
            .Where(block => block.Groups["language"].Value == language)
            .Select(block => block.Groups["lines"].Value);

    private static IEnumerable<string> CommandsOf(string page) =>
        BlocksOf(page, "sh").SelectMany(lines => lines.Split('\n', StringSplitOptions.RemoveEmptyEntries));

    private static string Text(string page) => File.ReadAllText(Checkout.File(page));

    [GeneratedRegex("^```(?<language>[a-z]*)\n(?<lines>.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Fence();

    [GeneratedRegex("`consul (?<command>[a-z][a-z -]*)`", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Span();
}
