namespace K8sConsul.Raft;

/// <summary>Whether Raft may see a message; see <see cref="PeerGate"/>.</summary>
public enum Admission
{
    Admitted,

    /// <summary>The sender has another cluster ID.</summary>
    OtherCluster,

    /// <summary>One side has no ID, and the sender is no known member. A member that knows it can vouch for it.</summary>
    UnknownSender,

    /// <summary>Both survived one recovery, and this server's log has entries that the leader's lacks.</summary>
    OtherRecoveryPoint,
}
