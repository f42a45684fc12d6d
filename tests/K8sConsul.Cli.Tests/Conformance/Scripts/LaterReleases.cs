using System.Text.RegularExpressions;

namespace K8sConsul.Conformance.Tests.Scripts;

/// <summary>Testdata/later-*.txt: how releases after 1.8.7 changed many responses at once. Testdata/README.md describes the format.</summary>
internal static class LaterReleases
{
    private static readonly Rule[] Rules =
        [.. Directory.EnumerateFiles(ScriptReader.Folder, "later-*.txt").Order(StringComparer.Ordinal).SelectMany(Read)];

    private static readonly Regex Exchange = Pattern(@"^--- (?<request>.*)\n(?<response>(?:(?!--- ).*\n?)*)");

    /// <summary>Rewrites the normalised transcript of 1.8.7 to what a later release responds.</summary>
    public static string Upgrade(string recorded) => Apply("real", recorded);

    /// <summary>Takes additions out of our transcript before it is normalised, so that they do not shift its indexes and UUIDs.</summary>
    public static string WithoutAdditions(string ours) => Apply("ours", ours);

    private static string Apply(string side, string transcript) => Exchange.Replace(transcript, exchange =>
    {
        string request = exchange.Groups["request"].Value;
        return $"--- {request}\n" + Rules
            .Where(rule => rule.Side == side && rule.Request.IsMatch(request))
            .Aggregate(exchange.Groups["response"].Value, (response, rule) => rule.Response.Replace(response, rule.Replacement));
    });

    private static IEnumerable<Rule> Read(string file) => ("\n" + File.ReadAllText(file)).Split("\n== ").Skip(1).Select(entry =>
        entry.TrimEnd('\n').Split('\n').Skip(1).Select(line => line.Split(": ", 2)).ToArray() switch
        {
            [["request", var request], [("real" or "ours") and var side, var response]] =>
                new Rule(side, Pattern(request), Pattern(response), string.Empty),
            [["request", var request], [("real" or "ours") and var side, var response], ["becomes", var text]] =>
                new Rule(side, Pattern(request), Pattern(response), text.Replace(@"\n", "\n", StringComparison.Ordinal)),
            _ => throw new FormatException($"{Path.GetFileName(file)}: not understood: {entry}"),
        });

    private static Regex Pattern(string text) => new(text, RegexOptions.CultureInvariant | RegexOptions.Multiline, TimeSpan.FromSeconds(30));

    private sealed record Rule(string Side, Regex Request, Regex Response, string Replacement);
}
