using K8sConsul.Raft.Tests.Simulation;
using static K8sConsul.Raft.Tests.Simulation.Lone;

namespace K8sConsul.Raft.Tests;

/// <summary>No messages stop a healthy peer or change what it has committed, and a rejected message changes nothing.</summary>
public sealed class ArbitraryMessageTests
{
    private const int Seeds = 300;
    private const int MessagesPerSeed = 60;

    private static readonly RaftOptions _options = Options with { TrailingEntries = 1, SnapshotChunkBytes = 50, CacheEntries = 2 };

    [Theory]
    [InlineData("empty")]
    [InlineData("follower")]
    [InlineData("pre-candidate")]
    [InlineData("candidate")]
    [InlineData("new leader")]
    [InlineData("leader")]
    [Searched]
    public void A_peer_survives_any_messages(string role)
    {
        HashSet<RejectionKind> rejections = [];
        int installed = 0;
        foreach (ulong seed in FreshSeed.RangeOr(1, count: Seeds))
        {
            SimulatedPeer peer = Make(role);
            Exception? failure = Record.Exception(() => Run(peer, new RaftRandom(seed), rejections));
            Assert.True(failure is null, $"seed {seed}: {failure}");
            installed += peer.InstalledSnapshots;
        }

        // The messages must reach the rules, and get past them too.
        Assert.Empty(Enum.GetValues<RejectionKind>().Except(rejections).Except([RejectionKind.NeverSent]));
        Assert.True(rejections.Contains(RejectionKind.NeverSent) || !role.EndsWith("leader", StringComparison.Ordinal));
        SeedCoverage.AtLeast(installed, 1);
    }

    private static void Run(SimulatedPeer peer, RaftRandom random, HashSet<RejectionKind> rejections)
    {
        RaftNode node = peer.Node!;
        ArbitraryMessages messages = new(random, node);
        Dictionary<LogIndex, (Term, string)> committed = [];
        for (int i = 0; i < MessagesPerSeed; i++)
        {
            RaftStats before = node.Stats();
            PeerStatus[] peersBefore = [.. node.Peers()];
            if (node.Step(messages.Next()) is { } rejection)
            {
                rejections.Add(rejection.Kind);
                Assert.Equal(before, node.Stats());
                Assert.Equal(peersBefore, node.Peers());
                Assert.False(node.TryTakeReady(out _));
            }

            Assert.True(node.CommitIndex >= before.CommitIndex && node.Term >= before.Term);

            // Half of the messages arrive while saves and snapshot chunks are still on their way to the disk.
            if (random.Next(2) == 0)
            {
                peer.Settle();
                CheckCommitted(peer, committed);
                Work(peer, random);
            }

            peer.TakeReadys();
        }
    }

    private static void CheckCommitted(SimulatedPeer peer, Dictionary<LogIndex, (Term, string)> committed)
    {
        foreach (RaftEntry entry in peer.Disk.Entries.Where(entry => entry.Index <= peer.Node!.CommitIndex))
        {
            (Term, string) content = (entry.Term, Convert.ToHexString(entry.Data.Span));
            committed.TryAdd(entry.Index, content);
            Assert.Equal(committed[entry.Index], content);
        }
    }

    private static void Work(SimulatedPeer peer, RaftRandom random)
    {
        switch (random.Next(6))
        {
            case 0:
                peer.TakeSnapshot();
                break;
            case 1:
                peer.Node!.Propose(new byte[] { 1 });
                break;
            case 2:
                peer.Node!.RequestReadIndex(context: 1);
                break;
            default:
                peer.Node!.Tick();
                break;
        }
    }

    private static SimulatedPeer Make(string role)
    {
        if (role is "empty")
        {
            SimulatedPeer empty = new(Self, _options);
            empty.Start(seed: 1);
            return empty;
        }

        Lone node = new(options: _options);
        node.Step(node.Append(term: 3, Id(1, 1), commit: 3, Entry(2, 2), Entry(2, 3), Entry(3, 4), Entry(3, 5)));
        switch (role)
        {
            case "pre-candidate":
                node.TimeOut();
                break;
            case "candidate":
                node.Campaign();
                break;
            case "new leader":
                node.Lead();
                break;
            case "leader":
                node.LeadAndCommit();
                break;
        }

        return node.Peer;
    }
}
