using K8sConsul.Raft;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Tests.Overview;

public sealed class RoleHistoryTests
{
    private static readonly ServerId _peer = new("id-2");

    public static TheoryData<RoleReason, string> Texts => new()
    {
        { new(RoleReasonKind.Started), "started" },
        { new(RoleReasonKind.LeaderSilent, _peer, Ticks: 24), "heard nothing from the leader consul-server-2 for 1.2s" },
        { new(RoleReasonKind.LeaderSilent, Ticks: 24), "heard nothing from any leader for 1.2s" },
        { new(RoleReasonKind.LeaderSilentToNonVoter, _peer, Ticks: 24), "heard nothing from the leader consul-server-2 for 1.2s" },
        { new(RoleReasonKind.ElectionTimedOut, Ticks: 20), "the election had no result after 1s" },
        { new(RoleReasonKind.PreVoteWon, Votes: 2, Voters: 3), "2 of 3 votes would go to it" },
        { new(RoleReasonKind.PreVoteLost, Votes: 2, Voters: 3), "2 of 3 votes are refused to it" },
        { new(RoleReasonKind.ElectionWon, Votes: 2, Voters: 3), "won the election with 2 of 3 votes" },
        { new(RoleReasonKind.ElectionLost, Votes: 2, Voters: 3), "lost the election: refused by 2 of 3 votes" },
        { new(RoleReasonKind.Voted, _peer), "voted for consul-server-2" },
        { new(RoleReasonKind.VoteRequested, _peer), "consul-server-2 asked for votes in a newer term" },
        { new(RoleReasonKind.NewerTerm, _peer), "consul-server-2 has a newer term" },
        { new(RoleReasonKind.LeaderHeard, _peer), "consul-server-2 leads the term" },
        { new(RoleReasonKind.LeadershipTransferred, _peer), "the leader consul-server-2 transferred its leadership to it" },
        { new(RoleReasonKind.QuorumLost, Ticks: 10), "heard nothing from a majority of the servers for 500ms" },
        { new(RoleReasonKind.Removed), "was removed from the voters" },
        { new(RoleReasonKind.GaveWay, _peer), "could not serve writes, and stepped down in favour of consul-server-2" },
    };

    [Theory]
    [MemberData(nameof(Texts))]
    public void Reasons_are_told_in_names_and_seconds(RoleReason reason, string expected)
    {
        RoleHistory history = New();
        history.Add(new StateChange(RaftRole.Follower, RaftRole.PreCandidate, new Term(3), ServerId.None, reason));
        RoleChange change = Assert.Single(history.Changes);
        Assert.Equal((3UL, ServerRole.Follower, ServerRole.Candidate, expected), (change.Term, change.From, change.To, change.Reason));
    }

    [Fact]
    public void Only_the_last_changes_of_the_role_are_kept()
    {
        RoleHistory history = New();
        for (ulong term = 1; term <= RoleHistory.ChangesMax + 5; term++)
        {
            history.Add(new StateChange(RaftRole.Follower, RaftRole.PreCandidate, new Term(term), ServerId.None, default));
            history.Add(new StateChange(RaftRole.PreCandidate, RaftRole.Candidate, new Term(term), ServerId.None, default));
            history.Add(new StateChange(RaftRole.Follower, RaftRole.Follower, new Term(term), _peer, default));
        }

        Assert.Equal(Enumerable.Range(6, RoleHistory.ChangesMax).Select(static term => (ulong)term), history.Changes.Select(change => change.Term));
    }

    /// <summary>Of a server that a later release has taught more.</summary>
    [Fact]
    public void A_report_of_a_later_release_is_read()
    {
        var report = ServerReport.FromWire(new ReportReply { Role = 9, Term = 4, Changes = { new ReportedChange { From = 1, To = 8, Reason = "new" } } });
        Assert.Equal((ServerRole.Unknown, 4UL, null), (report.Role, report.Term, report.Stats.LastContact));
        Assert.Equal((ServerRole.Follower, ServerRole.Unknown), (report.Changes[0].From, report.Changes[0].To));
    }

    private static RoleHistory New() => new(server => server == _peer ? "consul-server-2" : "?", TimeSpan.FromMilliseconds(50), TimeProvider.System);
}
