using System.Net;
using K8sConsul.EndToEnd.Tests.Telemetry;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>What the programs tell Prometheus and a collector of traces.</summary>
public sealed partial class KubernetesTests
{
    /// <summary>A Prometheus for servers, agents and operator, as their annotations say, and for registrators at their port.</summary>
    private async Task<PrometheusProcess> ScrapeAsync()
    {
        const string Targets = """
            .items[] | select(.status.podIP) | .status.podIP as $ip
            | (.metadata.annotations | select(."prometheus.io/scrape") | "\(."prometheus.io/path" // "/metrics") \($ip):\(."prometheus.io/port")"),
              (.spec.containers[] | select(.name == "registrator").ports[] | "/metrics \($ip):\(.containerPort)")
            """;
        string[] targets = (await _cluster.RunAsync($"kubectl get pods -o json | jq -r '{Targets}'")).Split('\n', StringSplitOptions.RemoveEmptyEntries);

        // 3 servers, 3 agents with their registrators, and 2 copies of the operator.
        Assert.Equal(11, targets.Length);
        return new PrometheusProcess(targets.Select(static target => target.Split(' ')).GroupBy(static target => target[0], static target => target[1]));
    }

    private static async Task HasDataAsync(PrometheusProcess prometheus)
    {
        foreach (string query in MonitoringFiles.QueriesWithoutMeshOrProblems())
        {
            string[] values = [];
            await Eventually.TrueAsync(
                $"the query has data: {query}",
                async () => (values = await prometheus.QueryAsync(query)).Any(static value => value != "NaN"),
                () => string.Join(' ', values));
        }
    }

    /// <summary>A collector that pods reach.</summary>
    private static Task<TraceReceiver> CollectAsync() =>
        TraceReceiver.StartAsync(IPAddress.Parse(KubernetesCluster.HostAddress), HttpProtocols.Http2);

    private static async Task AreTracedAsync(TraceReceiver receiver)
    {
        await Eventually.TrueAsync(
            "a trace has a reconcile with its calls to Kubernetes and to Consul",
            () => Task.FromResult(receiver.Spans
                .Where(static span => span is { Service: "consul-operator", Name: "reconcile ConsulCluster" })
                .Select(reconcile => receiver.Spans.Where(span => span.Parent == reconcile.Id).ToList())
                .Any(static calls => calls.Exists(static call => call.Text.Contains("/apis/k8sconsul.io/", StringComparison.Ordinal)) && calls.Exists(static call => call.Text.Contains(":8500/v1/", StringComparison.Ordinal)))),
            () => string.Join('\n', receiver.Spans.Where(static span => span.Service == "consul-operator").Select(static span => $"{span.Parent} > {span.Id} {span.Name}: {span.Text}")));
        foreach ((string service, string name) in new[] { ("consul-registrator", "Register"), ("consul", "raft apply") })
        {
            await Eventually.TrueAsync($"{service} tells of {name}", () => Task.FromResult(receiver.Spans.Any(span => span.Service == service && span.Name == name)));
        }
    }
}
