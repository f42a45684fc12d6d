using K8sConsul.Clustering.Serving;

namespace K8sConsul.Server.Consensus;

/// <summary>Whether a server knows a leader, and how old its state is.</summary>
/// <param name="LastContact">
/// The age of the state, under Consul's name: the time since the leader announced the newest commit index that this server has applied.
/// </param>
public readonly record struct ReadFreshness(bool KnownLeader, TimeSpan LastContact)
{
    /// <summary>The age that a server reports while its state is not loaded. It exceeds every limit.</summary>
    public static readonly TimeSpan UnknownAge = TimeSpan.FromDays(36_500);

    /// <summary>
    /// The age that a server reports for a state from its disk. The real age is unknown, so this one exceeds every limit except the
    /// default of <c>dns_config.max_stale</c>, which is ten years.
    /// </summary>
    public static readonly TimeSpan StoredAge = TimeSpan.FromDays(9 * 365);

    public StateOrigin Origin { get; init; }

    public StateFault Fault { get; init; }

    /// <inheritdoc cref="StateOrigin.Log"/>
    public bool HasBeenCurrent => Origin == StateOrigin.Log;

    /// <summary>Whether a subscription or a cached response may go on relying on the state.</summary>
    public bool MayBeWatched => ServingRule.MayUseState(Fault, new Demand(Need.StaleWatch));
}
