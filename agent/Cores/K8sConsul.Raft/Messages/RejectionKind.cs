namespace K8sConsul.Raft;

/// <summary>Why a message cannot come from a correct peer of this cluster.</summary>
public enum RejectionKind
{
    /// <summary>It is for another server, such as one that had this address before, or it names no other server as its sender.</summary>
    Misaddressed,

    /// <summary>It contradicts itself, or a number in it is out of range.</summary>
    Malformed,

    /// <summary>Its sender acts as the leader of a term that has another leader.</summary>
    SecondLeader,

    /// <summary>Its sender acts as a leader, and lacks entries that every such leader has.</summary>
    ConflictingLog,

    /// <summary>It replies to something that this leader has not sent.</summary>
    NeverSent,

    /// <summary>It is a heartbeat that commits entries which this peer has not acknowledged.</summary>
    NeverAcknowledged,
}
