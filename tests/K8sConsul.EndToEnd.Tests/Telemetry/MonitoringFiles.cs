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

        // A cluster without a mesh has none of its metrics. A healthy one rejects no message, and a new leader has compared no data.
        IEnumerable<string> metrics = Metric().Matches(File.ReadAllText(Alerts)).Select(static match => match.Value)
            .Where(static name => !name.Contains("_mesh_", StringComparison.Ordinal))
            .Where(static name => !name.Contains("_raft_rpc_rejected", StringComparison.Ordinal))
            .Where(static name => !name.Contains("_state_replicas_", StringComparison.Ordinal))
            .Where(static name => !name.StartsWith("consul_proxy_", StringComparison.Ordinal));
        return [.. queries, .. metrics.Select(static name => $"sum(count_over_time({name}[5m]))").Distinct(StringComparer.Ordinal)];
    }

    /// <summary>The names in <c>by (…)</c> and after <c>$labels.</c> are labels.</summary>
    [GeneratedRegex("""\{__name__=~"[^"]+"\}|(?<!by \([^)]*|\$labels\.)\b(consul|k8sconsul|registrator|process)_\w+""", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Metric();
}
