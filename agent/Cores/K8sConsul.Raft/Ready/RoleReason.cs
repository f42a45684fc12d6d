using System.Diagnostics;
using System.Globalization;

namespace K8sConsul.Raft;

/// <summary>All that can change the role, the term or the known leader of a peer.</summary>
public enum RoleReasonKind
{
    /// <summary>Nothing has changed since the peer was started.</summary>
    Started,

    /// <summary>No word from <see cref="RoleReason.Peer"/>, the leader, or from any leader where it is none, for <see cref="RoleReason.Ticks"/>.</summary>
    LeaderSilent,

    /// <summary>As <see cref="LeaderSilent"/>, on a peer that has no vote and can only wait.</summary>
    LeaderSilentToNonVoter,

    /// <summary>An election had no result for <see cref="RoleReason.Ticks"/>.</summary>
    ElectionTimedOut,

    /// <summary><see cref="RoleReason.Votes"/> of <see cref="RoleReason.Voters"/> would vote for this peer.</summary>
    PreVoteWon,

    /// <summary><see cref="RoleReason.Votes"/> of <see cref="RoleReason.Voters"/> would not vote for this peer.</summary>
    PreVoteLost,

    /// <summary><see cref="RoleReason.Votes"/> of <see cref="RoleReason.Voters"/> have elected this peer.</summary>
    ElectionWon,

    /// <summary><see cref="RoleReason.Votes"/> of <see cref="RoleReason.Voters"/> have refused their vote.</summary>
    ElectionLost,

    /// <summary>This peer has voted for <see cref="RoleReason.Peer"/>.</summary>
    Voted,

    /// <summary><see cref="RoleReason.Peer"/> asks for a vote in a newer term.</summary>
    VoteRequested,

    /// <summary>A message of <see cref="RoleReason.Peer"/> has a newer term.</summary>
    NewerTerm,

    /// <summary><see cref="RoleReason.Peer"/> leads the term.</summary>
    LeaderHeard,

    /// <summary><see cref="RoleReason.Peer"/>, the leader, hands over its leadership to this peer.</summary>
    LeadershipTransferred,

    /// <summary>The leader has heard no quorum for <see cref="RoleReason.Ticks"/>.</summary>
    QuorumLost,

    /// <summary>The leader has lost its vote by a change that is committed.</summary>
    Removed,

    /// <summary>The leader could not serve writes, and its transfer failed. It asks <see cref="RoleReason.Peer"/> to campaign.</summary>
    GaveWay,
}

/// <summary>Why a peer changed its role, term or leader. Fields that the kind does not mention have no meaning.</summary>
public readonly record struct RoleReason(RoleReasonKind Kind, ServerId Peer = default, long Ticks = 0, int Votes = 0, int Voters = 0)
{
    /// <summary>For the core's own log lines, in its units.</summary>
    public override string ToString() => Kind switch
    {
        RoleReasonKind.Started => "started",
        RoleReasonKind.LeaderSilent => Text($"no word from a leader for {Ticks} ticks"),
        RoleReasonKind.LeaderSilentToNonVoter => Text($"no word from a leader for {Ticks} ticks; not a voter, so waiting"),
        RoleReasonKind.ElectionTimedOut => Text($"no result for {Ticks} ticks"),
        RoleReasonKind.PreVoteWon => Text($"pre-vote granted by {Votes} of {Voters} voters"),
        RoleReasonKind.PreVoteLost => Text($"PreCandidate refused by {Votes} of {Voters} voters"),
        RoleReasonKind.ElectionWon => Text($"elected by {Votes} of {Voters} voters"),
        RoleReasonKind.ElectionLost => Text($"Candidate refused by {Votes} of {Voters} voters"),
        RoleReasonKind.Voted => $"voted for {Peer}",
        RoleReasonKind.VoteRequested => $"{Peer} asks for a vote in a newer term",
        RoleReasonKind.NewerTerm => $"newer term from {Peer}",
        RoleReasonKind.LeaderHeard => $"{Peer} leads the term",
        RoleReasonKind.LeadershipTransferred => $"{Peer} hands over leadership",
        RoleReasonKind.QuorumLost => Text($"no quorum was heard for {Ticks} ticks"),
        RoleReasonKind.Removed => "no longer a voter: the change is committed",
        RoleReasonKind.GaveWay => $"cannot serve writes, and {Peer} did not take over in time",
        _ => throw new UnreachableException(),
    };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
