using System.Text.Json;
using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests.Telemetry;

/// <summary>What the chart's dashboard and alerts ask Prometheus.</summary>
internal static partial class MonitoringFiles
{
    public static string Alerts { get; } = Checkout.File("charts/k8s-consul/files/alerts.yaml");

    /// <summary>The queries of the dashboard, and one for each metric that an alert looks at.</summary>
    public static IEnumerable<string> Queries()
    {
        using var dashboard = JsonDocument.Parse(File.ReadAllText(Checkout.File("charts/k8s-consul/files/dashboard.json")));
        List<string> queries = [.. QueriesOf(dashboard.RootElement).Select(WithInterval)];
        Assert.NotEmpty(queries);

        // A new leader has compared no data.
        IEnumerable<string> metrics = Metric().Matches(File.ReadAllText(Alerts)).Select(static match => match.Value)
            .Where(static name => !name.Contains("_state_replicas_", StringComparison.Ordinal));
        return [.. queries, .. metrics.Select(static name => $"sum(count_over_time({name}[5m]))").Distinct(StringComparer.Ordinal)];

        static string WithInterval(string query) => query.Replace("$__rate_interval", "5m", StringComparison.Ordinal);
    }

    /// <summary>Those of <see cref="Queries"/> that have data in a datacenter that is well and has no mesh.</summary>
    public static IEnumerable<string> QueriesWithoutMeshOrProblems() =>
        Queries().Where(static query => !NeedsMeshOrProblem().IsMatch(query));

    /// <summary>The <c>promql</c> blocks of the manual.</summary>
    public static IEnumerable<string> QueriesOfManual() =>
        from page in Directory.EnumerateFiles(Checkout.File("docs"), "*.md", SearchOption.AllDirectories)
        from block in File.ReadAllText(page).Split("```promql\n").Skip(1)
        select block.Split("```")[0].Trim();

    /// <summary>A collapsed row has its panels inside.</summary>
    private static IEnumerable<string> QueriesOf(JsonElement panel)
    {
        if (panel.TryGetProperty("targets", out JsonElement targets))
        {
            return targets.EnumerateArray().Select(static target => target.GetProperty("expr").GetString()!);
        }

        return panel.GetProperty("panels").EnumerateArray().SelectMany(QueriesOf);
    }

    [GeneratedRegex("_mesh_|consul_proxy_|_status_problems|consul_jobs", RegexOptions.None, 60_000)]
    private static partial Regex NeedsMeshOrProblem();

    /// <summary>The names in <c>by (…)</c> and after <c>$labels.</c> are labels.</summary>
    [GeneratedRegex("""\{__name__=~"[^"]+"(,[^}]*)?\}|(?<!by \([^)]*|\$labels\.)\b(consul|k8sconsul|registrator|process)_\w+""", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Metric();
}
