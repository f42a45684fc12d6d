using K8sConsul.Metrics;

namespace K8sConsul.Server.Autopilot;

/// <summary>The <c>autopilot.*</c> gauges, which the leader sets after each health check.</summary>
public sealed class AutopilotMetrics(MetricsRegistry registry)
{
    private readonly Gauge _healthy = registry.Gauge("autopilot.healthy");
    private readonly Gauge _failureTolerance = registry.Gauge("autopilot.failure_tolerance");

    public void Record(ClusterHealth health)
    {
        _healthy.Set(health.IsHealthy ? 1 : 0);
        _failureTolerance.Set(health.FailureTolerance);
    }
}
