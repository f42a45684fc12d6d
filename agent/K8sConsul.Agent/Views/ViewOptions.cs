using K8sConsul.Server.Subscriptions;

namespace K8sConsul.Agent.Views;

/// <summary>Limits of a client agent's views. Beyond a limit, idle views are dropped, and then further reads are forwarded.</summary>
internal sealed record ViewOptions
{
    public int ViewsMax { get; init; } = SubscriptionLimits.SharingSubscriptionsPerStreamMax;

    /// <summary>Copies without records have a limit of their own, so that queries for random names do not displace real services.</summary>
    public int EmptyViewsMax { get; init; } = 256;

    /// <summary>The memory of all views and their records. Rendered responses may take a quarter as much in addition.</summary>
    public Func<long> SizeBytesMax { get; init; } = static () => 32 * 1024 * 1024;

    /// <summary>A view that was not read for this long is dropped, but not while no server is reachable.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// A view counts as in use for this long after a read, which outlasts a blocking query. A subject that did not fit is tried again after
    /// the same time, when others may have become idle.
    /// </summary>
    public TimeSpan InUsePeriod { get; init; } = TimeSpan.FromMinutes(11);

    /// <summary>How long a read waits for the first snapshot of a view before it is forwarded to a server instead.</summary>
    /// <remarks>Generous: if the server is overloaded, forwarding all waiting reads costs it far more than the one snapshot.</remarks>
    public TimeSpan SnapshotTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Up to which age ACL decisions hold: <c>acl.token_ttl</c> if <c>acl.down_policy</c> is <c>deny</c>.</summary>
    public TimeSpan AclTimeout { get; init; } = TimeSpan.MaxValue;

    /// <summary>Asked before each new subscription (<c>limits.rpc_rate</c>).</summary>
    public Func<bool> MaySubscribe { get; init; } = static () => true;

    /// <summary>Called for each view that is refused or dropped because it does not fit.</summary>
    public Action OnRefused { get; init; } = static () => { };
}
