using System.Text.RegularExpressions;

namespace K8sConsul.Cli.Output;

/// <summary>Colours words of a finished text, so that the layout is the same with and without colour.</summary>
internal static class Highlighter
{
    private const string Reset = "\e[0m";

    private static readonly (string Group, string Start)[] _colors = [("good", "\e[1;32m"), ("warning", "\e[1;33m"), ("bad", "\e[1;31m")];

    /// <param name="highlights">A match gets the colour of its group: <c>good</c>, <c>warning</c> or <c>bad</c>.</param>
    public static string Apply(string text, Regex highlights) => highlights.Replace(text, static match =>
        Array.Find(_colors, color => match.Groups[color.Group].Success).Start is { } start ? start + match.Value + Reset : match.Value);
}
