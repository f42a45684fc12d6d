using K8sConsul.Raft;

namespace K8sConsul.Clustering.Serving;

/// <summary>Where a server's state comes from.</summary>
public enum StateOrigin
{
    /// <summary>The state has been current at least once since the server started, so its age is a measured one.</summary>
    Log,

    /// <summary>The server has restarted and finds no leader. The state has all that its disk held, and its age is unknown.</summary>
    Disk,

    /// <summary>The state is still being loaded. It may be empty or partial, so nothing may read it.</summary>
    NotLoaded,
}

/// <summary>Why a leader has better data than this server.</summary>
public enum StateFault
{
    None,

    /// <summary>This follower hears its leader, but cannot keep up with it.</summary>
    Behind,

    /// <summary>The state is known to differ from that of the majority.</summary>
    Quarantined,

    /// <summary>The state has been dropped, because the leader's snapshot does not fit into memory beside it.</summary>
    Unloaded,
}

/// <summary>All that <see cref="ServingRule"/> knows about a server, at one moment.</summary>
/// <param name="IsLeader">What the server believes. If its process was paused, it may have been replaced since.</param>
public readonly record struct ServerCondition(bool IsLeader, bool KnowsLeader, Term Term, StateOrigin Origin, StateFault Fault)
{
    /// <summary>See <see cref="RaftLoop.HoldsLease"/>. A lease ends by the clock, so a condition must not be kept across a wait.</summary>
    public bool HoldsLease { get; init; }

    /// <summary>The commit index under the lease. A follower may have shown that much before this server has applied it.</summary>
    public LogIndex Committed { get; init; }

    public LogIndex Applied { get; init; }
}
