namespace K8sConsul.Metrics;

/// <summary>
/// How a registry names metrics, and how long it keeps them. Defaults are Consul's; names in brackets are its configuration keys.
/// </summary>
public sealed record MetricsOptions
{
    /// <summary>The first part of every name (<c>telemetry.metrics_prefix</c>).</summary>
    public string Prefix { get; init; } = "consul";

    /// <summary>Follows the prefix in the names of gauges; empty to omit it (<c>telemetry.disable_hostname</c>).</summary>
    public string HostName { get; init; } = string.Empty;

    public PrefixFilter Filter { get; init; } = PrefixFilter.AllowAll;

    /// <summary>
    /// How long an idle gauge is still exported to Prometheus (<c>telemetry.prometheus_retention_time</c>). Zero disables the export, and
    /// avoids the cost of computing quantiles.
    /// </summary>
    public TimeSpan PrometheusRetention { get; init; }

    /// <summary>Length of the intervals that observations are summed up over.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The number of intervals that are kept, including the current one.</summary>
    public int IntervalsMax { get; init; } = 6;
}
