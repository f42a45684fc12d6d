using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Members;

/// <summary>What one member or node needs next.</summary>
public sealed partial class MemberReconciliation
{
    private Decision Decide(string name, Progress progress, Situation situation)
    {
        if (situation.View.Members.Find(name) is { } member)
        {
            _forgotten.Remove(name);
            _restored.Remove(name);
            return IsOfDatacenter(member) ? DecideMember(member, progress, situation) : default;
        }

        if (situation.View.IsMember(name) || string.Equals(name, options.NodeName, StringComparison.OrdinalIgnoreCase))
        {
            return default;
        }

        if (_forgotten.TryGetValue(name, out Member? gone))
        {
            return IsOfDatacenter(gone) ? new Decision(RemoveMember(gone, progress, situation.View)) : default;
        }

        return UnknownNodes.Find(name, situation.View) is { } node ? DecideUnknown(name, node, progress, situation) : default;
    }

    private bool IsOfDatacenter(Member member) =>
        string.Equals(member.Tag("dc"), options.Datacenter, StringComparison.Ordinal)
        && member.Tag("segment").Length == 0
        && (member.Tag("role") == ConsulTags.ClientRole || ServerParts.TryParse(member, out _));

    private Decision DecideMember(Member member, Progress progress, Situation situation)
    {
        ReconcileView view = situation.View;
        TimeSpan? graceEnd = restarts.GraceEnd(member, situation.Now) ?? AssumedGraceEnd(member, progress, situation);
        switch (member.Status)
        {
            case MemberStatus.Left or MemberStatus.Failed when graceEnd is { } end:
                return Keep(member.Name, NoticeKind.Restarting, end, progress, situation);
            case MemberStatus.Left:
                return new Decision(RemoveMember(member, progress, view));
            case MemberStatus.Failed:
                return new Decision(MemberRecords.ForFailed(member.Name, view.State));
            case MemberStatus.Alive when ServerParts.TryParse(member, out ServerParts server):
                return DecideServer(member, server, progress, situation);
            case MemberStatus.Alive:
                return new Decision(MemberRecords.ForAlive(member, server: null, view.State));
            default:
                // A member that is leaving still runs, and may yet refute that.
                return default;
        }
    }

    /// <summary>
    /// An agent that stops while the servers restart may announce that to none of them. So a server that has just started gives the
    /// advertised grace to an agent that it finds absent, if that agent was healthy before this term.
    /// </summary>
    private TimeSpan? AssumedGraceEnd(Member member, Progress progress, Situation situation)
    {
        if (situation.Now < AbsenceTerms.GraceMin
            && member.Status is MemberStatus.Left or MemberStatus.Failed
            && !RestartTags.IsStopping(member)
            && situation.View.State.Check(member.Name, CheckRecord.SerfHealthId) is { Status: CheckStatus.Passing } check
            && check.ModifyIndex <= _firstIndex)
        {
            progress.AssumedGraceEnd ??= situation.Now + RestartTags.AdvertisedGrace(member);
        }

        return situation.Now < progress.AssumedGraceEnd ? progress.AssumedGraceEnd : null;
    }

    private Decision DecideServer(Member member, ServerParts server, Progress progress, Situation situation)
    {
        ReconcileView view = situation.View;
        switch (progress.Verdict)
        {
            case null:
                bool isVoter = PeerRules.FindPeer(server.Id, view) is { IsVoter: true };
                return new Decision(new ExamineServer(member, server, isVoter, PeerRules.NeedsChange(server, view)));
            case { IsForeign: true }:
                // It may have been added by an earlier release, or while it gave no response.
                return new Decision(RemoveMember(member, progress, view));
            case { Obstacle: { } obstacle } verdict:
                situation.Notices.Add(new ReconcileNotice(member.Name, NoticeKind.NotAdded, obstacle));
                return new Decision(Step: null, situation.Now + verdict.RetryAfter);
            default:
                ReconcileStep? change = PeerRules.ForAlive(server, progress.Verdict.OwnRefusal, view, situation.Notices);
                return new Decision(change ?? MemberRecords.ForAlive(member, server, view.State));
        }
    }

    private ReconcileStep? RemoveMember(Member member, Progress progress, ReconcileView view)
    {
        // A leader that leaves hands over, and its successor removes it.
        if (string.Equals(member.Name, options.NodeName, StringComparison.Ordinal))
        {
            return null;
        }

        bool wasAskedFor = member.Status != MemberStatus.Failed;
        if (!ServerParts.TryParse(member, out ServerParts server)
            || PeerRules.FindPeerToRemove(server.Id, wasAskedFor && !view.HasForeignServers, view, member.Name) is not { } peer)
        {
            return MemberRecords.ForGone(member.Name, wasAskedFor ? NodeChange.Left : NodeChange.Reaped, view.State);
        }

        if (progress.Responds is null && PeerRules.WouldCostQuorum(peer, view))
        {
            return new ProbeServer(server);
        }

        return progress.Responds == true && PeerRules.DeadVoters(peer, view) is [RaftServer dead, ..]
            ? PeerRules.Remove(member.Name, PeerChange.Dead, dead.Id)
            : PeerRules.Remove(member.Name, PeerChange.Removed, peer.Id);
    }

    /// <summary>The node keeps its health for its grace, is then marked as failed, and is removed after its reconnect timeout.</summary>
    private Decision DecideUnknown(string name, NodeRecord node, Progress progress, Situation situation)
    {
        ReconcileView view = situation.View;
        bool isRemovedServer = view.State.Service(name, MemberRecords.ConsulServiceId) is not null
            && PeerRules.FindPeer(node.Id, view) is null;
        if (isRemovedServer || _restored.Contains(name))
        {
            return new Decision(MemberRecords.ForGone(name, NodeChange.Reaped, view.State));
        }

        var terms = AbsenceTerms.FromNotes(view.State.Check(name, CheckRecord.SerfHealthId)!.Notes);
        if (situation.Now < terms.Grace)
        {
            return Keep(name, NoticeKind.MayBeRestarting, terms.Grace, progress, situation);
        }

        if (MemberRecords.ForFailed(name, view.State) is { } failure)
        {
            progress.FailedAt = situation.Now;
            return new Decision(failure);
        }

        // The time of an earlier failure is not stored. The node has been absent at least since this server started.
        TimeSpan timeoutEnd = progress.FailedAt + (terms.ReconnectTimeout ?? options.ReconnectTimeout);
        if (situation.Now < timeoutEnd)
        {
            return new Decision(Step: null, timeoutEnd);
        }

        return PeerRules.FindPeerToRemove(node.Id, wasAskedFor: false, view, name) is { } peer
            ? new Decision(PeerRules.Remove(name, PeerChange.Removed, peer.Id))
            : new Decision(MemberRecords.ForGone(name, NodeChange.Reaped, view.State));
    }

    /// <summary>Leaves a node as it is until its grace ends, and says so once.</summary>
    private static Decision Keep(string name, NoticeKind reason, TimeSpan end, Progress progress, Situation situation)
    {
        if (progress.WaitsUntil != end)
        {
            situation.Notices.Add(new ReconcileNotice(name, reason));
        }

        return new Decision(Step: null, end);
    }
}
