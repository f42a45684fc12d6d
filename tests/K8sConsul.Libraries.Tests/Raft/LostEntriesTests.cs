using K8sConsul.Raft.Tests.Simulation;
using static K8sConsul.Raft.Tests.Simulation.Lone;

namespace K8sConsul.Raft.Tests;

/// <summary>Who is believed when a message says that a server has lost entries.</summary>
public sealed class LostEntriesTests
{
    [Theory]
    [InlineData(true, true, false)]
    [InlineData(false, true, false)]
    [InlineData(false, false, false)]
    [InlineData(true, false, true)]
    public void A_follower_told_of_lost_entries_votes_only_if_all_evidence_is_for_its_log(bool isConfirmed, bool isMember, bool votes)
    {
        Lone node = Restarted();
        if (isConfirmed)
        {
            node.Step(Beat(A, term: 2, commit: 2));
        }

        Assert.Equal(RejectionKind.NeverAcknowledged, node.Node.Step(Beat(isMember ? B : C, term: 3, commit: 9))?.Kind);

        node.Step(node.Vote(B, term: 4, Id(2, 2), isTransfer: true));
        Assert.Equal(votes, Assert.Single(node.Take<VoteReply>()).IsGranted);
        node.Tick(40);
        Assert.Equal(votes, node.Take<RequestVote>().Count > 0);
    }

    [Fact]
    public void A_restarted_follower_stops_if_a_member_keeps_counting_on_a_term_that_it_has_forgotten()
    {
        Lone node = Restarted();
        for (int tick = 0; tick < Options.HeartbeatTimeoutTicks; tick++)
        {
            Assert.NotNull(node.Node.Step(Beat(A, term: 3, commit: 2)));
            node.Tick();
        }

        Assert.Throws<RaftInvariantException>(() => node.Node.Step(Beat(A, term: 3, commit: 2)));
        Assert.Equal(0UL, node.Node.CommitIndex.Value);
    }

    [Fact]
    public void A_restarted_follower_survives_false_heartbeats_if_its_leader_confirms_its_log()
    {
        Lone node = Restarted();
        Assert.NotNull(node.Node.Step(Beat(B, term: 3, commit: 9)));
        node.Step(Beat(A, term: 2, commit: 2));
        node.Tick(Options.HeartbeatTimeoutTicks);

        Assert.Equal(RejectionKind.NeverAcknowledged, node.Node.Step(Beat(B, term: 3, commit: 9))?.Kind);
        Assert.Equal(2UL, node.Node.CommitIndex.Value);
    }

    [Fact]
    public void A_follower_in_doubt_votes_again_once_it_has_caught_up_with_a_leader()
    {
        Lone node = Restarted();
        node.Step(Beat(A, term: 2, commit: 2));
        node.Step(Beat(A, term: 2, commit: 3));

        node.Step(Beat(A, term: 3, commit: 0));
        node.Step(node.Vote(A, term: 4, Id(3, 4), isPreVote: true));
        Assert.False(Assert.Single(node.Take<VoteReply>()).IsGranted);

        node.Step(node.Append(term: 3, Id(2, 2), commit: 0, Entry(2, 3), Entry(3, 4)));
        node.Step(Beat(A, term: 3, commit: 4));
        node.Step(node.Vote(A, term: 4, Id(3, 4), isPreVote: true));
        Assert.True(Assert.Single(node.Take<VoteReply>()).IsGranted);
    }

    [Fact]
    public void A_candidate_in_doubt_is_not_elected()
    {
        Lone node = Restarted();
        node.Campaign();
        node.Step(Beat(C, term: 3, commit: 9));
        node.Step(new VoteReply(A, Self, new Term(3), IsPreVote: false, IsGranted: true));
        Assert.Equal(RaftRole.Candidate, node.Node.Role);
    }

    /// <summary>The reply may arrive when the old leader has been elected again.</summary>
    [Fact]
    public void The_reply_to_an_older_term_means_nothing_to_the_leader_of_the_newer_one()
    {
        Lone follower = Restarted();
        follower.Step(Beat(A, term: 1, commit: 1));
        RaftMessage reply = Assert.Single(follower.Take<RaftMessage>());
        Lone leader = new Lone().LeadAndCommit();
        PeerStatus[] before = [.. leader.Node.Peers()];
        Assert.Equal(leader.Node.Term, reply.Term);

        leader.Step(reply with { From = A, To = Self });

        Assert.Equal(before, leader.Node.Peers());
        Assert.Empty(leader.Taken);
    }

    /// <summary>Releases up to 2.1 send the same refusal for an older term and for a lost log.</summary>
    [Theory]
    [InlineData(true, 0UL)]
    [InlineData(false, 2UL)]
    public void A_leader_checks_before_it_forgets_what_a_follower_acknowledged(bool isLost, ulong match)
    {
        Lone node = new Lone().LeadAndCommit();
        Term term = node.Node.Term;
        node.Step(new AppendEntriesReply(A, Self, term, IsSuccess: false, default, default));
        AppendEntries question = Assert.Single(node.Take<AppendEntries>());
        Assert.Equal((A, Id(2, 2), 0), (question.To, question.Previous, question.Entries.Length));

        node.Step(new AppendEntriesReply(A, Self, term, IsSuccess: !isLost, question.Previous.Index, default));

        // A late refusal from the time when the follower was new proves nothing by itself.
        node.Step(new AppendEntriesReply(A, Self, term, IsSuccess: false, question.Previous.Index, default));
        Assert.Equal(match, node.Node.Peers().Single(peer => peer.Server.Id == A).Match.Value);
    }

    private static Lone Restarted() => new(hardState: new HardState(new Term(2), default, default), entries: [Entry(2, 2)]);

    private static Heartbeat Beat(ServerId from, ulong term, ulong commit) => new(from, Self, new Term(term), new LogIndex(commit), 0, 0);
}
