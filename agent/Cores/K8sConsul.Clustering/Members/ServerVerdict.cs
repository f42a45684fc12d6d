namespace K8sConsul.Clustering.Members;

/// <summary>The result of <see cref="ExamineServer"/>. With all properties at their defaults, the server is admitted.</summary>
public sealed record ServerVerdict
{
    /// <summary>Whether it runs HashiCorp's Consul. It is then removed from Raft and the catalog.</summary>
    public bool IsForeign { get; init; }

    /// <summary>Why it may enter neither Raft nor the catalog.</summary>
    public string? Obstacle { get; init; }

    /// <summary>When to examine it again, if the obstacle can end without a change in gossip.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>
    /// Why the leader itself must add no server. A copy of a machine that once was the only server leads its own log, under the IDs of
    /// the original.
    /// </summary>
    public string? OwnRefusal { get; init; }
}
