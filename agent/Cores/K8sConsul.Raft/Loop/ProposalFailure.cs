namespace K8sConsul.Raft;

/// <summary>Why a <see cref="Proposal"/> gets no result. It has no effect, unless the description says so.</summary>
public enum ProposalFailure
{
    NoLeader,

    /// <summary>Another server leads, or is about to.</summary>
    NotLeader,

    /// <summary>Too many entries are not committed yet.</summary>
    Overloaded,
    TooLarge,
    OutOfSpace,

    /// <summary>The disk became full after the log had accepted the proposal, which may still take effect.</summary>
    OutOfSpaceAfterProposal,

    /// <summary>The server stopped leading after the log had accepted the proposal, which may still take effect.</summary>
    LeadershipLost,
}
