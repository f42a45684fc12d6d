namespace K8sConsul.Server.Consensus;

/// <summary>Whether a server knows a leader, and how old its state is.</summary>
/// <param name="LastContact">
/// The age of the state, under Consul's name: the time since the leader announced the newest commit index that this server has applied.
/// </param>
public readonly record struct ReadFreshness(bool KnownLeader, TimeSpan LastContact)
{
    /// <summary>The age of a state that has not been current since the server started. It exceeds every limit.</summary>
    public static readonly TimeSpan UnknownAge = TimeSpan.FromDays(36_500);

    /// <summary>Whether the state has been current once since the start. Before that it may be empty, and nothing may read it.</summary>
    public bool IsReady => LastContact < UnknownAge;

    /// <summary>Whether this follower hears its leader but cannot keep up with it, so that the leader has better data.</summary>
    public bool IsBehind { get; init; }
}
