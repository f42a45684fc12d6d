namespace K8sConsul.Server.Consensus;

/// <summary>Whether a server knows a leader, and how old its state is.</summary>
/// <param name="LastContact">
/// The age of the state, under Consul's name: the time since the leader announced the newest commit index that this server has applied.
/// </param>
public readonly record struct ReadFreshness(bool KnownLeader, TimeSpan LastContact)
{
    /// <summary>The age of a state that has not been current since the server started. It exceeds every limit.</summary>
    public static readonly TimeSpan UnknownAge = TimeSpan.FromDays(36_500);

    /// <summary>
    /// The age of the state that a restarted server has read from its disk, while it finds no leader. The real age is unknown, so this one
    /// exceeds every limit except the default of <c>dns_config.max_stale</c>, which is ten years.
    /// </summary>
    public static readonly TimeSpan StoredAge = TimeSpan.FromDays(9 * 365);

    /// <summary>Whether stale reads may use the state. Otherwise it may be empty or wrong, and nothing may read it.</summary>
    public bool IsReady => IsLoaded && !IsQuarantined;

    /// <summary>Whether the state has been current, or holds all that the server had stored at its start.</summary>
    public bool IsLoaded => LastContact < UnknownAge;

    /// <summary>Whether the state has been current once since the server started, so that its age is a measured one.</summary>
    public bool HasBeenCurrent => LastContact < StoredAge;

    /// <summary>
    /// Whether a leader has better data: this follower hears its leader but cannot keep up with it, or this server is quarantined.
    /// </summary>
    public bool IsBehind { get; init; }

    /// <inheritdoc cref="Quarantine"/>
    public bool IsQuarantined { get; init; }
}
