namespace K8sConsul.Clustering.Members;

/// <summary>What the leader must begin and log now.</summary>
/// <param name="Steps">To begin in this order.</param>
/// <param name="Due">When to plan again, if nothing changes and no step ends before.</param>
public sealed record ReconcilePlan(IReadOnlyList<ReconcileStep> Steps, IReadOnlyList<ReconcileNotice> Notices, TimeSpan Due);

/// <summary>The reason why a member is left as it is.</summary>
public readonly record struct ReconcileNotice(string Name, NoticeKind Kind, string Detail = "");

public enum NoticeKind
{
    /// <summary>It has announced a restart, and its grace has not ended.</summary>
    Restarting,

    /// <summary>Gossip does not know it, but this server has started only recently.</summary>
    MayBeRestarting,

    /// <summary>The detail is the obstacle.</summary>
    NotAdded,

    /// <summary>A voter has become a read replica. Lowering the failure tolerance is an operator's decision.</summary>
    ReplicaVotes,

    /// <summary>The detail is the name of another server in bootstrap mode.</summary>
    BothBootstrap,

    /// <summary>The detail is the ID of the voter that has its address, and that the quorum cannot spare.</summary>
    VoterNeeded,
}
