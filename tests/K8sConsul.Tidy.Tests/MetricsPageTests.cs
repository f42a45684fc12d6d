using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>The tables of docs/reference/metrics.md name every metric of every program, and no other.</summary>
public sealed partial class MetricsPageTests
{
    private const string ProxyFolder = "agent/K8sConsul.Proxy";

    [Fact]
    public void The_page_lists_the_metrics_that_the_programs_describe()
    {
        string[] described =
        [
            .. NamesIn(HelpEntry(), [Checkout.File("agent/K8sConsul.Agent/Telemetry/MetricHelp.cs")]),
            .. NamesIn(PrometheusInstrument(), Repository.Files("*.cs", ProxyFolder)).Select(static name => "consul_proxy_" + name),
            .. NamesIn(PrometheusInstrument(), Repository.Files("*.cs", "operator", "registrator")),
        ];
        string[] listed = Listed();
        Assert.Empty(described.Except(listed, StringComparer.Ordinal));
        Assert.Empty(listed.Except(described, StringComparer.Ordinal));
    }

    [Fact]
    public void Every_instrument_of_an_agent_is_listed_by_its_name_or_by_a_pattern()
    {
        string[] listed = Listed();
        string[] instruments = [.. NamesIn(AgentInstrument(), Repository.Files("*.cs", "agent"))];
        Assert.NotEmpty(instruments);
        Assert.All(instruments, name => Assert.Contains(listed, pattern => Matches(pattern, name)));
    }

    private static bool Matches(string pattern, string name) =>
        pattern.EndsWith('*')
            ? name.StartsWith(pattern[..^1], StringComparison.Ordinal)
            : string.Equals(pattern, name, StringComparison.Ordinal);

    private static string[] Listed() =>
    [
        .. File.ReadLines(Checkout.File("docs/reference/metrics.md"))
            .Where(static line => line.StartsWith("| `", StringComparison.Ordinal))
            .SelectMany(static line => line.Split('|')[1].Split(','))
            .Select(static name => name.Trim(' ', '`')),
    ];

    private static IEnumerable<string> NamesIn(Regex declaration, IEnumerable<string> files) =>
        files.SelectMany(file => declaration.Matches(File.ReadAllText(file))).Select(static match => match.Groups["name"].Value);

    [GeneratedRegex("""^ +"(?<name>[^"]+)" =>""", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex HelpEntry();

    [GeneratedRegex("""(Create|New)(Counter|Gauge|Histogram)\(\s*([\w.]+ \+ )?"(?<name>\w+)["]""", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex PrometheusInstrument();

    [GeneratedRegex("""\.(Counter|Gauge|Sample)\(\s*"(?<name>[^"]+)"[,)]""", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex AgentInstrument();
}
