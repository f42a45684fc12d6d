using System.Diagnostics;
using Prometheus;

namespace K8sConsul.Controllers.Reconciliation;

/// <summary>The figures of all reconciles, for /metrics.</summary>
internal static class ReconcileMetrics
{
    public const string Success = "success";
    public const string Failure = "failure";

    public static Counter Total { get; } =
        Prometheus.Metrics.CreateCounter("k8sconsul_reconcile_total", "Reconciles by kind and result.", "kind", "result");

    public static Histogram Duration { get; } =
        Prometheus.Metrics.CreateHistogram("k8sconsul_reconcile_duration_seconds", "How long a reconcile took.", "kind");

    public static Gauge Depth { get; } =
        Prometheus.Metrics.CreateGauge("k8sconsul_reconcile_queue_depth", "Entities that wait for a worker.", "kind");

    /// <summary>Prometheus sees no increase in a series that begins with 1.</summary>
    public static void BeginAtZero(string kind)
    {
        Total.WithLabels(kind, Success);
        Total.WithLabels(kind, Failure);
    }
}

/// <summary>One span for each reconcile, for whoever listens to this source.</summary>
public static class ReconcileTrace
{
    public const string SourceName = "K8sConsul.Controllers";

    internal static ActivitySource Source { get; } = new(SourceName);
}
