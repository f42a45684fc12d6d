using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using K8sConsul.Go;
using K8sConsul.Raft;

namespace K8sConsul.Server.Overview;

/// <summary>The part of a server in the consensus, as operators are told.</summary>
public enum ServerRole
{
    /// <summary>It did not answer, or is of a release that does not know the question.</summary>
    Unknown,
    Follower,
    Candidate,
    Leader,
}

/// <summary>A server began to follow, to campaign or to lead, and why.</summary>
public sealed record RoleChange(DateTimeOffset Time, ulong Term, ServerRole From, ServerRole To, string Reason);

/// <summary>The last role changes of this server, kept in memory. Raft's loop is the only writer.</summary>
/// <param name="nameOf">The name that people know a server by.</param>
/// <param name="tick">How long Raft's ticks are.</param>
/// <param name="time">For people to read.</param>
public sealed class RoleHistory(Func<ServerId, string> nameOf, TimeSpan tick, TimeProvider time)
{
    /// <summary>Some twenty elections; a cluster that has more of them in an hour shows it by their number.</summary>
    public const int ChangesMax = 64;

    private volatile ImmutableQueue<RoleChange> _changes = [];
    private int _count;

    /// <summary>The oldest first.</summary>
    public IEnumerable<RoleChange> Changes => _changes;

    /// <summary>Changes of the term or the known leader alone are left out.</summary>
    public void Add(StateChange change)
    {
        (ServerRole from, ServerRole to) = (RoleOf(change.From), RoleOf(change.To));
        if (from == to)
        {
            return;
        }

        ImmutableQueue<RoleChange> changes = _changes.Enqueue(new RoleChange(time.GetUtcNow(), change.Term.Value, from, to, Describe(change.Reason)));
        if (_count == ChangesMax)
        {
            changes = changes.Dequeue();
        }
        else
        {
            _count++;
        }

        _changes = changes;
    }

    /// <summary>Asking whether others would vote is a part of a campaign.</summary>
    public static ServerRole RoleOf(RaftRole role) => role switch
    {
        RaftRole.Follower => ServerRole.Follower,
        RaftRole.PreCandidate or RaftRole.Candidate => ServerRole.Candidate,
        RaftRole.Leader => ServerRole.Leader,
        _ => throw new UnreachableException(),
    };

    private string Describe(RoleReason reason) => reason.Kind switch
    {
        RoleReasonKind.Started => "started",
        RoleReasonKind.LeaderSilent or RoleReasonKind.LeaderSilentToNonVoter => reason.Peer.IsNone
            ? $"heard nothing from any leader for {Time(reason)}"
            : $"heard nothing from the leader {nameOf(reason.Peer)} for {Time(reason)}",
        RoleReasonKind.ElectionTimedOut => $"the election had no result after {Time(reason)}",
        RoleReasonKind.PreVoteWon => $"{Votes(reason)} would go to it",
        RoleReasonKind.PreVoteLost => $"{Votes(reason)} are refused to it",
        RoleReasonKind.ElectionWon => $"won the election with {Votes(reason)}",
        RoleReasonKind.ElectionLost => $"lost the election: refused by {Votes(reason)}",
        RoleReasonKind.Voted => $"voted for {nameOf(reason.Peer)}",
        RoleReasonKind.VoteRequested => $"{nameOf(reason.Peer)} asked for votes in a newer term",
        RoleReasonKind.NewerTerm => $"{nameOf(reason.Peer)} has a newer term",
        RoleReasonKind.LeaderHeard => $"{nameOf(reason.Peer)} leads the term",
        RoleReasonKind.LeadershipTransferred => $"the leader {nameOf(reason.Peer)} transferred its leadership to it",
        RoleReasonKind.QuorumLost => $"heard nothing from a majority of the servers for {Time(reason)}",
        RoleReasonKind.Removed => "was removed from the voters",
        RoleReasonKind.GaveWay => $"could not serve writes, and stepped down in favour of {nameOf(reason.Peer)}",
        _ => throw new UnreachableException(),
    };

    private static string Votes(RoleReason reason) => string.Create(CultureInfo.InvariantCulture, $"{reason.Votes} of {reason.Voters} votes");

    private string Time(RoleReason reason) => GoDuration.Format(tick * reason.Ticks);
}
