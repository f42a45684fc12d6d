using System.Diagnostics;
using K8sConsul.Clustering.Members;
using K8sConsul.Logging;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Leader;

/// <summary>Where Consul has a line for a step, the text is Consul's.</summary>
public sealed partial class MemberReconciler
{
    private void Log(WriteNode step)
    {
        switch (step.Reason)
        {
            case NodeChange.Joined:
                LogJoined(step.Name);
                break;
            case NodeChange.Replaced:
                LogReplaced(step.Name, raft.State.Node(step.Name)?.Id);
                break;
            case NodeChange.Failed:
                LogFailed(step.Name);
                break;
            case NodeChange.Left:
                LogLeft(step.Name);
                break;
            case NodeChange.Reaped:
                LogReaped(step.Name);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void Log(ChangePeer step)
    {
        string id = step.Change.Server.ToString();
        string? formerAddress = raft.View.Configuration.Find(step.Change.Server)?.Address;
        switch (step.Reason)
        {
            case PeerChange.Added:
                LogAddingServer(step.Name, step.Change.Address);
                break;
            case PeerChange.AddressPassed:
                LogAddressPassed(id, formerAddress, step.Name);
                break;
            case PeerChange.Displaced:
                LogAddressTaken(id, formerAddress);
                break;
            case PeerChange.Dead:
                LogRemovingDead(id, step.Name);
                break;
            case PeerChange.Removed:
                LogRemovingServer(id);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void Log(ReconcileNotice notice)
    {
        switch (notice.Kind)
        {
            case NoticeKind.Restarting:
                LogRestarting(notice.Name);
                break;
            case NoticeKind.MayBeRestarting:
                LogMayBeRestarting(notice.Name);
                break;
            case NoticeKind.NotAdded:
                LogNotAdded(notice.Name, notice.Detail);
                break;
            case NoticeKind.ReplicaVotes:
                LogReplicaVotes(notice.Name);
                break;
            case NoticeKind.BothBootstrap:
                LogBothBootstrap(notice.Name, notice.Detail);
                break;
            case NoticeKind.VoterNeeded:
                LogTooMany(notice.Name, notice.Detail);
                break;
            default:
                throw new UnreachableException();
        }
    }

    [LoggerMessage(1208, LogLevel.Warning, "read replica stays a voter until it leaves the cluster and joins again: server={Server}")]
    private partial void LogReplicaVotes(string server);

    [LoggerMessage(1209, LogLevel.Information, "member is restarting, keeping its services: member={Member}")]
    private partial void LogRestarting(string member);

    [LoggerMessage(1210, LogLevel.Information,
        "member has a new ID, ending the node that had its name: member={Member} former_id={FormerId}")]
    private partial void LogReplaced(string member, string? formerId);

    [LoggerMessage(1211, LogLevel.Information, "member joined, marking health alive: member={Member}")]
    private partial void LogJoined(string member);

    [LoggerMessage(1212, LogLevel.Information, "member failed, marking health critical: member={Member}")]
    private partial void LogFailed(string member);

    [LoggerMessage(1213, LogLevel.Information, "deregistering member: member={Member} reason=left")]
    private partial void LogLeft(string member);

    [LoggerMessage(1214, LogLevel.Information, "deregistering member: member={Member} reason=reaped")]
    private partial void LogReaped(string member);

    [LoggerMessage(1215, LogLevel.Information, "adding server as non-voter: server={Server} address={Address}")]
    private partial void LogAddingServer(string server, string? address);

    [LoggerMessage(1216, LogLevel.Information, "removing server by ID: id={Id}")]
    private partial void LogRemovingServer(string id);

    [LoggerMessage(1217, LogLevel.Information, "removing server with duplicate address from raft: id={Id} address={Address}")]
    private partial void LogAddressTaken(string id, string? address);

    [LoggerMessage(LogEvents.MemberReconcileFailed, LogLevel.Error, "failed to reconcile member: member={Member} error={Error}")]
    private partial void LogRefused(string member, string error);

    [LoggerMessage(1219, LogLevel.Error, "Two nodes are in bootstrap mode. Only one node should be in bootstrap mode, "
        + "not adding Raft peer.: node_to_add={Node} other={Other}")]
    private partial void LogBothBootstrap(string node, string other);

    [LoggerMessage(1220, LogLevel.Error, "Preventing server addition that would require removal of too many servers and cause "
        + "cluster instability: server={Server} id={Id}")]
    private partial void LogTooMany(string server, string id);

    [LoggerMessage(1226, LogLevel.Information, "a server has taken the address of a voter: id={Id} address={Address} server={Server}")]
    private partial void LogAddressPassed(string id, string? address, string server);

    [LoggerMessage(1227, LogLevel.Warning, "removing a dead voter, so that a quorum remains after a leave: id={Id} leaving={Leaving}")]
    private partial void LogRemovingDead(string id, string leaving);

    [LoggerMessage(1228, LogLevel.Information, "member is unknown and may be restarting, keeping its services: member={Member}")]
    private partial void LogMayBeRestarting(string member);

    [LoggerMessage(1404, LogLevel.Error, "not adding server: server={Server} error=\"{Error}\"")]
    private partial void LogNotAdded(string server, string error);
}
