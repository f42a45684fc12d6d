using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Caching;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Api;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>The parts that every agent builds on its access to the cluster, and that the parts of its role use in turn.</summary>
internal sealed class CoreParts
{
    public CoreParts(AgentContext agent, GossipPools gossip, IClusterApi cluster, AgentAuthorizers authorizers)
    {
        Cluster = cluster;
        Authorizers = authorizers;
        Local = new LocalServices(agent, cluster, gossip);
        Cache = new AgentCache(
            cluster,
            authorizers,
            CacheSettings.Of(agent.Config),
            new CacheMetrics(agent.Telemetry.Registry),
            agent.Time,
            AgentContext.Stagger,
            agent.Logs.CreateLogger("agent.cache"))
        {
            Loops = agent.Loops,
            Memory = agent.Memory,
        };
        agent.Memory.Pressure.AddCache(Cache.UnreadBytes, Cache.DropUnread);
        Cached = agent.Config.Http.UseCache ? Cache : cluster;
    }

    /// <summary>The server in this process, or RPC on a client.</summary>
    public IClusterApi Cluster { get; }

    public AgentAuthorizers Authorizers { get; }

    public LocalServices Local { get; }

    public AgentCache Cache { get; }

    /// <summary><see cref="Cluster"/> behind the cache, unless the configuration turns that off.</summary>
    public IClusterApi Cached { get; }
}
