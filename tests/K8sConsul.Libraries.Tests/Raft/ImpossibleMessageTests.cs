using K8sConsul.Raft.Tests.Simulation;
using static K8sConsul.Raft.Tests.Simulation.Lone;

namespace K8sConsul.Raft.Tests;

/// <summary>A message that no correct peer can have sent is rejected, and changes nothing.</summary>
public sealed class ImpossibleMessageTests
{
    private static readonly Term _own = new(3);
    private static readonly Term _later = new(9);

    private static readonly Dictionary<string, (RaftMessage Message, RejectionKind Kind)> _toFollower = new(StringComparer.Ordinal)
    {
        ["for another server"] = (new TimeoutNow(A, B, _later), RejectionKind.Misaddressed),
        ["the last term"] = (new TimeoutNow(A, Self, new Term(ulong.MaxValue)), RejectionKind.Malformed),
        ["a term far ahead"] = (new VoteReply(A, Self, new Term(1UL << 40), IsPreVote: false, IsGranted: false), RejectionKind.Malformed),
        ["a log from the future"] = (new RequestVote(B, Self, _later, Id(10, 9), false, IsTransfer: true), RejectionKind.Malformed),
        ["a gap"] = (Append(_later, Id(3, 4), Entry(9, 6)), RejectionKind.Malformed),
        ["an unreadable configuration"] = (Append(_later, Id(3, 4), ConfigurationEntry([99])), RejectionKind.Malformed),
        ["no voter"] = (Append(_later, Id(3, 4), ConfigurationEntry(RaftConfiguration.Empty.Encode())), RejectionKind.Malformed),
        ["a snapshot at the last index"] = (Snapshot(Id(9, ulong.MaxValue)), RejectionKind.Malformed),
        ["a snapshot of a later term"] = (Snapshot(Id(10, 40)), RejectionKind.Malformed),
        ["a snapshot with a later configuration"] = (Snapshot(Id(9, 40), configurationIndex: 41), RejectionKind.Malformed),
        ["a second leader's heartbeat"] = (new Heartbeat(B, Self, _own, default, 0, 0), RejectionKind.SecondLeader),
        ["a second leader's transfer"] = (new TimeoutNow(B, Self, _own), RejectionKind.SecondLeader),
        ["a second leader's read index"] = (new ReadIndexReply(B, Self, _own, 1, default, IsRefused: false), RejectionKind.SecondLeader),
        ["a replaced committed entry"] = (Append(_later, Id(2, 2), Entry(9, 3)), RejectionKind.ConflictingLog),
        ["another committed predecessor"] = (Append(_later, Id(1, 2), Entry(2, 3)), RejectionKind.ConflictingLog),
        ["an older term after the commit"] = (Append(_later, Id(1, 7)), RejectionKind.ConflictingLog),
        ["a leader that replaces its own entry"] = (Append(_own, Id(2, 3), Entry(2, 4)), RejectionKind.ConflictingLog),
        ["a notice of another commit"] = (new CommitNotice(A, Self, _later, Id(9, 3)), RejectionKind.ConflictingLog),
        ["a snapshot of another log"] = (Snapshot(Id(1, 40)), RejectionKind.ConflictingLog),
        ["a commit beyond the log"] = (new Heartbeat(A, Self, _own, new LogIndex(5), 0, 0), RejectionKind.NeverAcknowledged),
        ["a commit in an unknown term"] = (new Heartbeat(B, Self, _later, new LogIndex(4), 0, 0), RejectionKind.NeverAcknowledged),
    };

    public static TheoryData<string> ToFollower() => new(_toFollower.Keys);

    [Theory]
    [MemberData(nameof(ToFollower))]
    public void A_follower_rejects_it_and_goes_on(string name)
    {
        Lone node = new();
        node.Step(Append(_own, Id(1, 1), Entry(2, 2), Entry(2, 3), Entry(3, 4)) with { Commit = new LogIndex(3) });

        AssertRejected(node, _toFollower[name].Message, _toFollower[name].Kind);

        node.Step(Append(_own, Id(3, 4), Entry(3, 5)) with { Commit = new LogIndex(5) });
        Assert.Equal(5UL, node.Peer.Machine.Applied.Value);
    }

    [Fact]
    public void A_leader_rejects_replies_to_what_it_never_sent()
    {
        Lone node = new Lone().LeadAndCommit();
        node.Tick();
        Term term = node.Node.Term;
        RaftMessage[] replies =
        [
            new AppendEntriesReply(A, Self, term, IsSuccess: true, new LogIndex(3), default),
            new AppendEntriesReply(A, Self, term, IsSuccess: false, new LogIndex(ulong.MaxValue), Id(1, 1)),
            new InstallSnapshotReply(A, Self, term, Id(2, 3), 0, IsInstalled: true),
            new InstallSnapshotReply(A, Self, term, Id(1, 2), 0, IsInstalled: true),
            new HeartbeatReply(A, Self, term, Round: ulong.MaxValue, SentTick: 0),
            new HeartbeatReply(A, Self, term, Round: 0, SentTick: long.MaxValue),
        ];
        foreach (RaftMessage reply in replies)
        {
            AssertRejected(node, reply, RejectionKind.NeverSent);
        }
    }

    [Fact]
    public void A_snapshot_that_an_election_has_disproved_while_it_was_written_is_not_installed()
    {
        Lone node = new();
        node.Node.Step(Snapshot(Id(9, 40)));
        Assert.True(node.Node.TryTakeReady(out Ready? ready));
        node.Lead();

        node.Node.SnapshotChunkWritten(ready.SnapshotWrite!);

        Assert.Equal((RaftRole.Leader, Id(10, 2)), (node.Node.Role, node.Node.LastEntry));
    }

    private static void AssertRejected(Lone node, RaftMessage message, RejectionKind kind)
    {
        RaftStats before = node.Node.Stats();
        PeerStatus[] peers = [.. node.Node.Peers()];
        Assert.Equal(kind, node.Node.Step(message)?.Kind);
        Assert.Equal(before, node.Node.Stats());
        Assert.Equal(peers, node.Node.Peers());
        Assert.False(node.Node.TryTakeReady(out _));
    }

    private static AppendEntries Append(Term term, EntryId previous, params RaftEntry[] entries) =>
        new(A, Self, term, previous, default, entries);

    private static RaftEntry ConfigurationEntry(byte[] data) => new(_later, new LogIndex(5), EntryType.Configuration, data);

    private static InstallSnapshot Snapshot(EntryId last, ulong configurationIndex = 1) =>
        new(A, Self, _later, new SnapshotMeta(last, Cluster(voters: 3), new LogIndex(configurationIndex), 1, 0), 0, new byte[1]);
}
