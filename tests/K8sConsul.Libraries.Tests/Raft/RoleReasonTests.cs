using K8sConsul.Raft.Tests.Simulation;
using static K8sConsul.Raft.Tests.Simulation.Lone;

namespace K8sConsul.Raft.Tests;

/// <summary>Why a peer has its role, told in values of a closed set.</summary>
public sealed class RoleReasonTests
{
    private static readonly RaftOptions _noPreVote = Options with { PreVote = false };

    /// <summary>One row for each kind: what happens to a peer of three, and the reason that it tells.</summary>
    public static TheoryData<RoleReasonKind, string, int> Stories => new()
    {
        { RoleReasonKind.Started, string.Empty, 0 },
        { RoleReasonKind.LeaderSilent, "s2", 0 },
        { RoleReasonKind.LeaderSilentToNonVoter, "s2", 0 },
        { RoleReasonKind.ElectionTimedOut, string.Empty, 0 },
        { RoleReasonKind.PreVoteWon, string.Empty, 2 },
        { RoleReasonKind.PreVoteLost, string.Empty, 2 },
        { RoleReasonKind.ElectionWon, string.Empty, 2 },
        { RoleReasonKind.ElectionLost, string.Empty, 2 },
        { RoleReasonKind.VoteRequested, "s2", 0 },
        { RoleReasonKind.NewerTerm, "s2", 0 },
        { RoleReasonKind.LeaderHeard, "s2", 0 },
        { RoleReasonKind.LeadershipTransferred, "s2", 0 },
        { RoleReasonKind.QuorumLost, string.Empty, 0 },
        { RoleReasonKind.Removed, string.Empty, 0 },
        { RoleReasonKind.GaveWay, "s2", 0 },
    };

    [Theory]
    [MemberData(nameof(Stories))]
    public void A_change_of_role_tells_its_reason(RoleReasonKind kind, string peer, int votes)
    {
        RoleReason reason = Play(kind).Node.Stats().Reason;
        Assert.Equal((kind, peer.Length == 0 ? ServerId.None : new ServerId(peer), votes), (reason.Kind, reason.Peer, reason.Votes));
        Assert.Equal(votes > 0 ? 3 : 0, reason.Voters);
        Assert.Equal(
            kind is RoleReasonKind.LeaderSilent or RoleReasonKind.LeaderSilentToNonVoter or RoleReasonKind.ElectionTimedOut or RoleReasonKind.QuorumLost,
            reason.Ticks > 0);
    }

    /// <summary>A vote is no change of the role, and no reason for one.</summary>
    [Fact]
    public void Only_a_vote_alone_is_missing_in_the_table() => Assert.Equal(
        [RoleReasonKind.Voted], Enum.GetValues<RoleReasonKind>().Except(Stories.Select(story => story.Data.Item1)));

    private static Lone Play(RoleReasonKind kind)
    {
        Lone node = kind switch
        {
            RoleReasonKind.LeaderSilentToNonVoter => new Lone(new RaftConfiguration(
                [new RaftServer(Self, "10.0.0.1:8300", Suffrage.Nonvoter), new RaftServer(A, "10.0.0.2:8300"), new RaftServer(B, "10.0.0.3:8300")]), Options, default),
            RoleReasonKind.ElectionTimedOut or RoleReasonKind.ElectionLost => new Lone(options: _noPreVote),
            _ => new Lone(),
        };
        switch (kind)
        {
            case RoleReasonKind.LeaderSilent:
                node.Step(new Heartbeat(A, Self, new Term(2), default, 0, 0));
                node.TimeOut();
                break;
            case RoleReasonKind.LeaderSilentToNonVoter:
                node.Step(new Heartbeat(A, Self, new Term(2), default, 0, 0));
                node.Tick(2 * Options.HeartbeatTimeoutTicks);
                break;
            case RoleReasonKind.ElectionTimedOut:
                node.Campaign();
                node.Tick(2 * Options.ElectionTimeoutTicks);
                break;
            case RoleReasonKind.PreVoteWon:
                node.Campaign();
                break;
            case RoleReasonKind.PreVoteLost or RoleReasonKind.ElectionLost:
                foreach (RequestVote request in node.TimeOut())
                {
                    node.Step(new VoteReply(request.To, Self, node.Node.Term, request.IsPreVote, IsGranted: false));
                }

                break;
            case RoleReasonKind.ElectionWon:
                node.Lead();
                break;
            case RoleReasonKind.VoteRequested:
                node.Step(node.Vote(A, term: 5, Id(1, 0)));
                break;
            case RoleReasonKind.NewerTerm:
                node.Step(node.Append(term: 9, Id(1, 1), commit: 0));
                break;
            case RoleReasonKind.LeaderHeard:
                node.Campaign();
                node.Step(new Heartbeat(A, Self, node.Node.Term, default, 0, 0));
                break;
            case RoleReasonKind.LeadershipTransferred:
                node.Step(new Heartbeat(A, Self, new Term(2), default, 0, 0));
                node.Step(new TimeoutNow(A, Self, new Term(2)));
                break;
            case RoleReasonKind.QuorumLost:
                node.LeadAndCommit().Tick(Options.LeaderLeaseTicks + 1);
                break;
            case RoleReasonKind.GaveWay:
                node.LeadAndCommit().Node.IsOutOfSpace = true;
                for (int i = 0; i <= Options.ElectionTimeoutTicks; i++)
                {
                    node.Tick();
                    node.AnswerHeartbeats(A, B);
                }

                break;
            case RoleReasonKind.Removed:
                node.LeadAndCommit();
                Assert.True(node.Node.ProposeConfiguration(new ConfigurationChange(ConfigurationChangeKind.Remove, Self)).IsAccepted);
                node.Settle();
                node.Acknowledge(A);
                node.Acknowledge(B);
                break;
        }

        return node;
    }
}
