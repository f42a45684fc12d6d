using Grpc.Core;
using K8sConsul.Raft;

namespace K8sConsul.Server.Rpc;

/// <summary>What both sides of a server's RPC port agree on besides the messages.</summary>
public static class InternalService
{
    /// <summary>A batch of Raft messages takes no more when it has this size.</summary>
    public const int RaftBatchBytes = 1024 * 1024;

    /// <summary>Largest message either side takes: the largest Raft message behind an almost full batch. API bodies are bounded far below by their routes.</summary>
    public const int MessageBytesMax = RaftLimits.MessageBytesMax + RaftBatchBytes + 1024;

    /// <summary>The body of the largest message that a released agent takes, less some room for the headers.</summary>
    public const int WholeBodyBytesMax = MessageBytesMax - (64 * 1024);

    /// <summary>Metadata in which a Raft peer names itself when it opens its stream.</summary>
    public const string PeerIdKey = "k8sconsul-peer-id";

    /// <summary>The status that ends a Raft stream whose sender's log has another history. The detail says what to do.</summary>
    public const StatusCode OtherHistory = StatusCode.FailedPrecondition;

    /// <summary>A refused peer tries again for as long as it runs, so both sides limit what they log about it.</summary>
    internal const double RefusalLinesPerSecond = 1.0 / 30;

    /// <inheritdoc cref="RefusalLinesPerSecond"/>
    internal const int RefusalLinesBurst = 3;
}
