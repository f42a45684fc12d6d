using K8sConsul.Raft.Tests.Simulation;
using static K8sConsul.Raft.Tests.Simulation.Lone;

namespace K8sConsul.Raft.Tests;

/// <summary>
/// A cluster in which only one server has written the first configuration, as when <c>bootstrap_expect</c> is set on that one alone: the others have empty
/// logs. A disk that was emptied under its server's name looks the same and must not help to lose what was acknowledged.
/// </summary>
public sealed class FirstElectionTests
{
    [Theory]
    [InlineData(3, true)]
    [InlineData(5, true)]
    [InlineData(3, false)]
    public void One_server_with_a_log_leads_when_all_the_others_have_none(int voters, bool preVote)
    {
        Lone node = new(voters, Options with { PreVote = preVote });
        foreach (bool isPreVote in preVote ? new[] { true, false } : [false])
        {
            Assert.NotEqual(RaftRole.Leader, node.Node.Role);
            List<RequestVote> asked = isPreVote || !preVote ? node.TimeOut() : node.Take<RequestVote>();
            Assert.Equal(voters - 1, asked.Count);
            foreach (RequestVote request in asked)
            {
                Assert.False(node.Node.Role == RaftRole.Leader, "it must wait for the last one");
                node.Node.Step(AnswerOfEmpty(request));
            }
        }

        Assert.Equal(RaftRole.Leader, node.Node.Role);
    }

    /// <summary>The third has what the candidate lacks, or is down with it.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_emptied_disk_elects_nobody_against_or_without_the_third(bool isThirdThere)
    {
        Lone node = new(options: Options with { PreVote = false });
        List<RequestVote> asked = node.TimeOut();
        node.Step(AnswerOfEmpty(asked[0]));
        if (isThirdThere)
        {
            node.Step(new VoteReply(asked[1].To, Self, asked[1].Term, IsPreVote: false, IsGranted: false));
        }

        Assert.Equal(isThirdThere ? RaftRole.Follower : RaftRole.Candidate, node.Node.Role);
    }

    [Fact]
    public void Emptied_disks_elect_nobody_who_knows_of_a_committed_entry()
    {
        Lone node = new(
            options: Options with { PreVote = false }, hardState: new HardState(new Term(1), default, new LogIndex(1)), entries: [Entry(1, 2)]);
        foreach (RequestVote request in node.TimeOut())
        {
            node.Step(AnswerOfEmpty(request));
        }

        Assert.Equal(RaftRole.Follower, node.Node.Role);
    }

    /// <summary>The vote of an empty server is durable before it is sent, and there is one in a term.</summary>
    [Fact]
    public void An_empty_server_votes_once_in_a_term()
    {
        SimulatedPeer empty = new(Self, Options);
        empty.Start(seed: 1);
        empty.Node!.Step(new RequestVote(A, Self, new Term(2), Id(1, 1), IsPreVote: false, IsTransfer: false));
        empty.TakeReadys();
        Assert.Empty(empty.Outbox);
        empty.Settle();
        Assert.Equal((A, new Term(2), true), Assert.Single(empty.Outbox) is AppendEntriesReply blank ? (blank.To, blank.Term, blank.IsSuccess) : default);

        empty.Outbox.Clear();
        empty.Crash(keptWrites: 0);
        empty.Start(seed: 2);
        empty.Node!.Step(new RequestVote(B, Self, new Term(2), Id(1, 1), IsPreVote: false, IsTransfer: false));
        empty.Settle();
        Assert.False(Assert.IsType<VoteReply>(Assert.Single(empty.Outbox)).IsGranted);
    }

    /// <summary>What a real server with an empty log says to <paramref name="request"/>.</summary>
    private static RaftMessage AnswerOfEmpty(RequestVote request)
    {
        SimulatedPeer empty = new(request.To, Options);
        empty.Start(seed: 1);
        empty.Node!.Step(request);
        empty.Settle();
        return Assert.Single(empty.Outbox);
    }
}
