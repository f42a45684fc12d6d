using K8sConsul.Agent.Caching;
using K8sConsul.Agent.Configuration;
using K8sConsul.Api;

namespace K8sConsul.Agent.Lifecycle.Settings;

/// <summary>What the configuration means for the agent's cache.</summary>
internal static class CacheSettings
{
    public static CacheOptions Of(RuntimeConfig config) => new()
    {
        FetchRate = config.Cache.EntryFetchRate,
        FetchBurst = config.Cache.EntryFetchBurstMax,
        Limits = new ReadLimits(config.Queries.DefaultQueryTime, config.Queries.MaxQueryTime),
    };
}
