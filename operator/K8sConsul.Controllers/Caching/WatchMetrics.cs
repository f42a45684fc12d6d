using Prometheus;

namespace K8sConsul.Controllers.Caching;

internal static class WatchMetrics
{
    public static Gauge Failing { get; } = Prometheus.Metrics.CreateGauge(
        "k8sconsul_watches_failing", "Watches that fail, so that the program works with old objects.", "kind");
}
