namespace K8sConsul.Server.Rpc;

/// <summary>
/// Which of the connections to a server a call takes. The calls on one connection wait behind each other's bytes, and fail together.
/// </summary>
public enum RpcLane
{
    /// <summary>Every call that belongs to no other lane.</summary>
    Default,

    /// <summary>Raft's heartbeats, votes and acknowledgements.</summary>
    Consensus,

    /// <summary>Forwarded requests with a large body, and snapshots that users save or restore.</summary>
    LargeBodies,
}
