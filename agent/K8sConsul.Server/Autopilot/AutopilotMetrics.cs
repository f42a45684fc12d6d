using K8sConsul.Clustering.Autopilot;
using K8sConsul.Metrics;

namespace K8sConsul.Server.Autopilot;

/// <summary>The <c>autopilot.*</c> gauges. Only the leader has them, and alerts rely on that.</summary>
public sealed class AutopilotMetrics
{
    private volatile ClusterHealth? _health;

    public AutopilotMetrics(MetricsRegistry registry)
    {
        registry.Gauge("autopilot.healthy", () => _health is { } health ? Convert.ToInt32(health.IsHealthy) : null);
        registry.Gauge("autopilot.failure_tolerance", () => _health?.FailureTolerance);
    }

    public void Record(ClusterHealth health) => _health = health;

    public void Clear() => _health = null;
}
