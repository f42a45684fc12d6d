using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.State.Commands;

namespace K8sConsul.Clustering.Members;

/// <summary>Something that the leader must do. Steps may run at the same time, and each is reported back when it ends.</summary>
/// <param name="Name">The member or node that it is for.</param>
public abstract record ReconcileStep(string Name);

/// <summary>Apply a command, and report when readers of the state see it.</summary>
public sealed record WriteNode(string Name, NodeChange Reason, StateCommand Command) : ReconcileStep(Name);

/// <summary>Change the Raft configuration, and report when that is committed.</summary>
public sealed record ChangePeer(string Name, PeerChange Reason, ConfigurationChange Change) : ReconcileStep(Name);

/// <summary>Find out whether a live server belongs in this cluster, and report a <see cref="ServerVerdict"/>.</summary>
/// <param name="IsVoter">A voter cannot be a server of HashiCorp's.</param>
/// <param name="NeedsChange">Whether the Raft configuration lacks the server, or has it at another address.</param>
public sealed record ExamineServer(Member Member, ServerParts Server, bool IsVoter, bool NeedsChange) : ReconcileStep(Member.Name);

/// <summary>Find out whether a server that has left still responds on its RPC port.</summary>
public sealed record ProbeServer(ServerParts Server) : ReconcileStep(Server.Name);

/// <summary>Announce the leader by gossip. Agents of every release respond with a full sync.</summary>
public sealed record AnnounceLeader() : ReconcileStep(string.Empty);

public enum NodeChange
{
    Joined,

    /// <summary>The node fails, because a member with another ID has its name.</summary>
    Replaced,
    Failed,
    Left,

    /// <summary>Its reconnect timeout has ended, or it came with a restored snapshot.</summary>
    Reaped,
}

public enum PeerChange
{
    /// <summary>A new server is added without a vote, or a peer gets its new address.</summary>
    Added,

    /// <summary>A voter that has moved or stopped gives up its address, and keeps its vote.</summary>
    AddressPassed,

    /// <summary>A peer is removed, because its replacement has its address.</summary>
    Displaced,

    /// <summary>A dead voter is removed, so that a quorum remains after another one has left.</summary>
    Dead,
    Removed,
}
