namespace K8sConsul.Clustering.Serving;

/// <summary>What an operation needs of the server that handles it.</summary>
public enum Need
{
    /// <summary>The operation reads no state, except perhaps its token. It reports on Raft or gossip, or sends a gossip event.</summary>
    Nothing,

    /// <summary>Any server that is not quarantined. The handler may state a further need, as a transaction does.</summary>
    AnyServer,

    /// <summary>Any server, even a quarantined one. Operators inspect a cluster with it that may have no other leader.</summary>
    Inspection,

    /// <summary>Any state that is loaded, even a quarantined one.</summary>
    StaleSnapshot,

    /// <summary>Any state that is loaded, however old it is.</summary>
    StaleRead,

    /// <summary>A stale read whose caller relies on later changes too: a blocking query, a subscription or DNS.</summary>
    StaleWatch,

    /// <summary>A state with every write that was acknowledged before the request. The leader's lease is proof enough.</summary>
    DefaultRead,

    /// <summary>The same, with the leadership confirmed by a quorum.</summary>
    ConsistentRead,

    /// <summary>
    /// A leader whose leadership is confirmed. Every write needs it, because a handler may respond from the local state alone, as when it
    /// renews a session or finds no such token.
    /// </summary>
    Leader,

    /// <summary>A confirmed leader, even a quarantined one. Operators repair a cluster with it.</summary>
    LeaderRepair,

    /// <summary>
    /// A server that believes that it leads. A leader that cannot apply its log cannot confirm its leadership, and operators need its
    /// reports to find that out. The token is checked against that leader's own state.
    /// </summary>
    LeaderReport,

    /// <summary>A server that believes that it leads, even a quarantined one. Operators move the leadership with it.</summary>
    LeaderTransfer,
}

/// <summary>What one request asks of a server.</summary>
public readonly record struct Demand(Need Need)
{
    /// <summary>Whether the response depends on a token in the state. A server that is behind may not know that it was revoked.</summary>
    public bool ChecksToken { get; init; }

    /// <summary>False for a request that was forwarded to this server, and for code that can read only the local state.</summary>
    public bool MayForward { get; init; }

    public bool NeedsLeader => Need is Need.Leader or Need.LeaderRepair or Need.LeaderReport or Need.LeaderTransfer;

    /// <summary>Whether the operation only reads the state, so that it can be repeated.</summary>
    public bool IsRead => Need is Need.StaleRead or Need.StaleWatch or Need.DefaultRead or Need.ConsistentRead;
}
