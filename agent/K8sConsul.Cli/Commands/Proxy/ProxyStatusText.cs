using System.Globalization;
using System.Text;
using K8sConsul.Cli.Output;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>The output of <c>connect proxy status</c> for people.</summary>
internal static class ProxyStatusText
{
    private const string None = "-";

    /// <param name="first">An earlier status of the same proxy, for the rates; or <paramref name="last"/> itself.</param>
    public static string Format(ProxyStatus first, ProxyStatus last)
    {
        List<string> lines = [last.Ready ? "Ready" : $"Not ready: {last.NotReadyReason}"];
        lines.AddRange(last.AgentErrors.Select(static error => $"Agent: {error}"));
        lines.AddRange(last.KubernetesErrors.Select(static error => $"Kubernetes: {error}"));
        foreach (ServiceStatus service in last.Services)
        {
            AddService(lines, service);
        }

        AddTable(
            lines,
            ["Traffic", "Source", "Destination", "Requests/s", "Success", "p50", "p99", "Period", "TCP connections"],
            last.Traffic.Select(traffic => TrafficRow(first, last, traffic)));
        return string.Join('\n', lines.Select(PrintableText.Line));
    }

    private static void AddService(List<string> lines, ServiceStatus service)
    {
        CertificateStatus certificate = service.Certificate;
        lines.AddRange([string.Empty, $"Service {service.Name}"]);
        if (certificate.Serial.Length > 0)
        {
            lines.Add($"Certificate: {certificate.Uri}, serial {certificate.Serial}, expires {Time(certificate.Expires)}");
        }

        if (service.Intentions.Count > 0)
        {
            lines.Add($"Intentions: {string.Join(", ", service.Intentions)}");
        }

        lines.AddRange(service.Warnings.Select(static warning => $"Warning: {warning}"));
        AddTable(
            lines,
            ["Listener", "Address", "Protocol", "Destination"],
            service.Listeners.Select(static one => new[] { one.Kind, one.Address, one.Protocol, one.Destination }));
        AddTable(
            lines,
            ["Certificate", "Expires", "Problem"],
            service.ListenerCertificates.Select(static one => new[] { one.Name, Time(one.Expires), one.Problem }));
        AddTable(lines, ["Listener", "Host", "Route", "Match", "Guards", "Weight", "Action"], service.Rules.Select(RuleRow));
        AddTable(lines, ["Upstream", "Protocol", "Match", "Weight", "Target"], service.Routes.Select(RouteRow));
        AddTable(lines, ["Target", "Instance", "Weight", "Active", "State"], service.Targets.SelectMany(TargetRows));
    }

    public static void AddTable(List<string> lines, string[] head, IEnumerable<string[]> rows)
    {
        List<string[]> table = [head, .. rows.Select(static row => Array.ConvertAll(row, static cell => cell.Length > 0 ? cell : None))];
        if (table.Count > 1)
        {
            lines.AddRange([string.Empty, .. Columns.Format(table).Split('\n')]);
        }
    }

    private static string[] RouteRow(RouteStatus route)
    {
        string targets = route.Targets.Count > 0 ? string.Join(", then ", route.Targets) : route.Problem;
        return [route.Upstream, route.Protocol, Conditions(route.Match), Number(route.Weight, "0.##") + "%", targets];
    }

    private static string[] RuleRow(GatewayRuleStatus rule) =>
    [
        rule.Listener, rule.Host, rule.Route, Conditions(rule.Match), string.Join(", ", rule.Guards), Number(rule.Weight, "0.##") + "%",
        rule.Action,
    ];

    private static string Conditions(HttpMatch match) =>
        Encoding.UTF8.GetString(MeshJson.Serialize(match)) is not "{}" and var text ? text : "all";

    private static string Time(DateTimeOffset time) =>
        time == default ? None : time.UtcDateTime.ToString("u", CultureInfo.InvariantCulture);

    private static IEnumerable<string[]> TargetRows(TargetStatus target)
    {
        if (target.Problem.Length > 0)
        {
            yield return [target.Name, None, None, None, target.Problem];
        }

        foreach (InstanceStatus instance in target.Instances)
        {
            yield return [target.Name, instance.Address, Number(instance.Weight), Number(instance.Active), StateOf(instance)];
        }
    }

    private static string StateOf(InstanceStatus instance)
    {
        string success = instance.SuccessPercent is < 100 and int percent ? $", {Number(percent)}% of recent calls succeeded" : "";
        string verdict = instance switch
        {
            { EjectedFor.Ticks: > 0 } => $", ejected for {GoDuration.Format(instance.EjectedFor)} more",
            { EjectionCause.Length: > 0 } => ", failing but not ejected",
            _ => "",
        };
        string cause = instance.EjectionCause.Length > 0 ? $": {instance.EjectionCause}" : "";
        return instance.Health + success + verdict + cause;
    }

    /// <summary>Covers the time between the two statuses. Without a request in that time, it covers the proxy's whole life.</summary>
    private static string[] TrafficRow(ProxyStatus first, ProxyStatus last, TrafficStatus now)
    {
        TrafficStatus before = first.Traffic.FirstOrDefault(
            other => (other.Direction, other.Source, other.Destination) == (now.Direction, now.Source, now.Destination)) ?? new();
        double seconds = last.UptimeSeconds - first.UptimeSeconds;
        string period = $"last {Number(seconds, "0.#")}s";
        if (now.Requests <= before.Requests || seconds <= 0)
        {
            before = new();
            seconds = last.UptimeSeconds;
            period = "since start";
        }

        long requests = now.Requests - before.Requests;
        long failed = now.FailedRequests - before.FailedRequests;
        string[] figures = requests == 0
            ? [None, None, None, None, None]
            :
            [
                Number(requests / seconds, "0.0#"),

                // Rounded down, so that only traffic without a failure shows 100%.
                Number(Math.Floor(1000.0 * (requests - failed) / requests) / 10, "0.0") + "%",
                Quantile(before, now, 0.5),
                Quantile(before, now, 0.99),
                period,
            ];
        return [now.Direction, now.Source, now.Destination, .. figures, Number(now.OpenConnections)];
    }

    /// <summary>The bound of the histogram's bucket that has the quantile.</summary>
    private static string Quantile(TrafficStatus before, TrafficStatus now, double quantile)
    {
        double rank = quantile * (now.Requests - before.Requests);
        for (int i = 0; i < now.Latency.Count; i++)
        {
            if (now.Latency[i].Count - (before.Latency.ElementAtOrDefault(i)?.Count ?? 0) >= rank)
            {
                return "<" + Duration(now.Latency[i]);
            }
        }

        return now.Latency.Count > 0 ? ">" + Duration(now.Latency[^1]) : None;
    }

    private static string Duration(LatencyBucket bucket) => GoDuration.Format(TimeSpan.FromSeconds(bucket.Seconds));

    private static string Number(double value, string format = "0") => value.ToString(format, CultureInfo.InvariantCulture);
}
