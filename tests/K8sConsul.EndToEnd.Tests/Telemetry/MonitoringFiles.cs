using System.Text.Json;
using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests.Telemetry;

/// <summary>What the chart's dashboard and alerts ask Prometheus.</summary>
internal static partial class MonitoringFiles
{
    public static string Alerts { get; } = Checkout.File("charts/k8s-consul/files/alerts.yaml");

    /// <summary>The queries of the dashboard, and one for each metric that an alert looks at. Consul forgets counters that do not change.</summary>
    public static IEnumerable<string> Queries()
    {
        using var dashboard = JsonDocument.Parse(File.ReadAllText(Checkout.File("charts/k8s-consul/files/dashboard.json")));
        List<string> queries =
        [
            .. dashboard.RootElement.GetProperty("panels").EnumerateArray()
                .Where(panel => panel.TryGetProperty("targets", out _))
                .SelectMany(panel => panel.GetProperty("targets").EnumerateArray().Select(target => target.GetProperty("expr").GetString()!.Replace("$__rate_interval", "5m", StringComparison.Ordinal))),
        ];
        Assert.NotEmpty(queries);
        return [.. queries, .. Metric().Matches(File.ReadAllText(Alerts)).Select(static match => $"sum(count_over_time({match.Value}[5m]))").Distinct(StringComparer.Ordinal)];
    }

    /// <summary>The names in <c>by (…)</c> are labels. The metrics of the mesh are left out: a cluster without one has none.</summary>
    [GeneratedRegex(
        """\{__name__=~"[^"]+"\}|(?<!by \([^)]*)\b(consul|k8sconsul|registrator|process)_(?!proxy_|mesh_)\w+""",
        RegexOptions.ExplicitCapture,
        1000)]
    private static partial Regex Metric();
}
