using K8sConsul.Api.Memory;
using K8sConsul.Metrics;

namespace K8sConsul.Agent.Telemetry;

/// <summary><c>memory.*</c>: how much of each share of the memory budget is in use, and what was refused.</summary>
internal static class MemoryMetrics
{
    public static void Register(MetricsRegistry registry, MemoryBudget budget)
    {
        registry.Gauge("memory.heap_limit_bytes", () => budget.Shares.HeapBytes);
        budget.Data.OnRefused = Register(registry, "data", budget.Data.Refresh, () => budget.Shares.DataBytesMax).Increment;
        Register(registry, "reads", budget.Reads);
        budget.Writes.OnRefused = Register(registry, "writes", () => budget.BodyBytes, () => budget.Writes.CapacityBytes).Increment;
        Register(registry, "decoding", budget.Decoding);
        Register(registry, "heads", budget.Heads.Pool);
        Register(registry, "watches", budget.ProxyWatches);
        Register(registry, "other_watches", budget.OtherWatches);
        SubscriptionMemory feeds = budget.Subscriptions;
        feeds.OnRefused = Register(registry, "subscriptions", () => feeds.UsedBytes, () => feeds.CapacityBytes).Increment;
    }

    private static void Register(MetricsRegistry registry, string share, RequestPool pool) =>
        pool.OnRefused = Register(registry, share, () => pool.UsedBytes, () => pool.CapacityBytes).Increment;

    /// <returns>The counter of refusals.</returns>
    private static Counter Register(MetricsRegistry registry, string share, Func<long> used, Func<long> capacity)
    {
        var label = new MetricLabel("share", share);
        registry.Gauge("memory.used_bytes", () => used(), label);
        registry.Gauge("memory.capacity_bytes", () => capacity(), label);
        return registry.Counter("memory.refused", isHot: false, label);
    }
}
