using K8sConsul.Metrics;

namespace K8sConsul.Agent.Caching;

internal sealed class CacheMetrics(MetricsRegistry registry)
{
    public Counter FetchSuccess { get; } = registry.Counter("cache.fetch_success");

    public Counter FetchError { get; } = registry.Counter("cache.fetch_error");

    public Counter Evicted { get; } = registry.Counter("cache.evict_expired");

    public Gauge Entries { get; } = registry.Gauge("cache.entries_count");
}
