using K8sConsul.Contracts.Client;
using K8sConsul.Raft;
using K8sConsul.Storage;

namespace K8sConsul.Server.Consensus;

/// <summary>Why the log did not take, or did not finish, a request. Expected in the life of a cluster.</summary>
public enum ConsensusFailure
{
    /// <summary>Nobody leads as far as this server knows.</summary>
    NoLeader,

    /// <summary>Another server leads; nothing was done here.</summary>
    NotLeader,

    /// <summary>This server led when the request came and lost that before the outcome was known: it may yet take effect.</summary>
    LeadershipLost,

    /// <summary>Too much is waiting; nothing was done.</summary>
    Overloaded,

    /// <summary>The command is beyond what the log takes; nothing was done.</summary>
    TooLarge,

    /// <summary>This server's disk is full. Nothing was done.</summary>
    OutOfSpace,

    /// <summary>This server's disk became full after the log had accepted the request: it may yet take effect.</summary>
    OutOfSpaceAfterProposal,

    /// <summary>This server cannot keep up with its leader, or is quarantined, so another one must serve the read.</summary>
    Behind,

    /// <summary>The server is stopping.</summary>
    Stopping,
}

/// <summary>A <see cref="ConsensusFailure"/> on its way to the edge, where it becomes Consul's text or a retry.</summary>
public sealed class ConsensusException(ConsensusFailure failure, string text) : Exception(text)
{
    public ConsensusFailure Failure { get; } = failure;

    /// <summary>The code of the response that reports this failure.</summary>
    public RefusalCode Code => Failure == ConsensusFailure.NoLeader ? RefusalCode.NoLeader : RefusalCode.None;

    /// <summary>Whether nothing was done because another server is the leader, or will be.</summary>
    public bool IsElection => Failure is ConsensusFailure.NoLeader or ConsensusFailure.NotLeader;

    /// <summary>Whether the log could not take the request for now, although this server still leads.</summary>
    public bool IsLackOfResources =>
        Failure is ConsensusFailure.Overloaded or ConsensusFailure.OutOfSpace or ConsensusFailure.OutOfSpaceAfterProposal;

    /// <summary>Whether an exception means that the log takes no write now, so that all further items of a duty would fail too.</summary>
    internal static bool EndsDuty(Exception failure) => failure is ConsensusException { Failure: not ConsensusFailure.TooLarge };

    /// <param name="cause">What stopped the server, if its storage did. It follows Consul's text, which clients match on.</param>
    internal static ConsensusException Of(ConsensusFailure failure, StorageException? cause = null) =>
        new(failure, cause is null ? TextOf(failure) : $"{TextOf(failure)}: the server's storage failed: {cause.Message}");

    private static string TextOf(ConsensusFailure failure) => failure switch
    {
        ConsensusFailure.NoLeader => "No cluster leader",
        ConsensusFailure.NotLeader => "node is not the leader",
        ConsensusFailure.LeadershipLost => "leadership lost while committing log",
        ConsensusFailure.Overloaded => "timed out enqueuing operation",
        ConsensusFailure.TooLarge => $"command is too large for the log, max size: {RaftLimits.EntryBytesMax} bytes",
        ConsensusFailure.OutOfSpace => "no space left on device: the server's data directory is full",
        ConsensusFailure.OutOfSpaceAfterProposal =>
            "no space left on device: the server's data directory is full; the outcome of this write is unknown, and it may still be stored",
        ConsensusFailure.Behind => "this server is behind its leader",
        _ => "raft is already shutdown",
    };
}
