namespace K8sConsul.Gossip;

/// <summary>Figures about a pool, as Consul shows them under <c>serf_lan</c> and <c>serf_wan</c> in <c>/v1/agent/self</c>.</summary>
public sealed record GossipStats
{
    public int Members { get; init; }

    public int Failed { get; init; }

    public int Left { get; init; }

    /// <summary>0 is healthy; above it our own probes are slowed because we doubt ourselves.</summary>
    public int HealthScore { get; init; }

    public ulong MemberTime { get; init; }

    public ulong EventTime { get; init; }

    public ulong QueryTime { get; init; }

    public int IntentQueue { get; init; }

    public int EventQueue { get; init; }

    public int QueryQueue { get; init; }

    public bool Encrypted { get; init; }

    public int CoordinateResets { get; init; }
}
