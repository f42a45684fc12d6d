using System.Collections.Concurrent;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Tests.Consensus;

/// <summary>Three servers: lost leadership, reads everywhere, membership, transfer, catching up.</summary>
public sealed class RaftClusterTests
{
    [Fact]
    public async Task A_write_whose_leader_is_cut_off_fails_and_the_others_go_on()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.PutAsync("a", "1");
        TestPeer old = await cluster.LeaderAsync();
        cluster.Network.Cut(old.Id);
        ConsensusException lost = await Assert.ThrowsAsync<ConsensusException>(
            () => cluster.Network.RunAsync(old.Host.ApplyAsync(TestPeer.Put("a", "lost")).AsTask()));
        Assert.Contains(lost.Failure, new[] { ConsensusFailure.LeadershipLost, ConsensusFailure.NoLeader });
        await cluster.Network.RunUntilAsync(() => !old.Host.View.IsLeader && !old.Host.HoldsLease(out _), "the old leader steps down");
        await cluster.PutAsync("a", "2");
        Assert.Equal("1", old.Value("a"));
        cluster.Network.Heal();
        await cluster.Network.RunUntilAsync(() => cluster.Peers.TrueForAll(p => p.Value("a") == "2"), "all have the same");
    }

    [Theory]
    [InlineData(ReadMode.Lease)]
    [InlineData(ReadMode.Quorum)]
    public async Task A_read_on_any_server_sees_what_was_acknowledged_before(ReadMode mode)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        for (int i = 0; i < 30; i++)
        {
            await cluster.PutAsync("a", $"{i}");
            foreach (TestPeer peer in cluster.Peers)
            {
                await ReadAsync(peer, mode);
                Assert.Equal($"{i}", peer.Value("a"));
            }
        }
    }

    /// <summary>
    /// The leader's applier is held up in the middle of an entry that a follower has already applied and shown. Goal: a default read at the leader, which asks
    /// nobody, does not go back behind that. Found by the simulator.
    /// </summary>
    [Fact]
    public async Task A_lease_is_worth_nothing_before_the_leader_has_applied_what_a_follower_may_show()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        TestPeer leader = await cluster.LeaderAsync();
        SessionCommand end = await TestPeer.LockAsync(leader.Host);
        using var mayGoOn = new ManualResetEventSlim();
        leader.Host.OnLockDelay = _ => mayGoOn.Wait(TimeSpan.FromMinutes(1));
        try
        {
            Task<ApplyOutcome> ended = leader.Host.ApplyAsync(end).AsTask();
            TestPeer follower = cluster.Peers.First(peer => peer != leader);
            await cluster.Network.RunUntilAsync(
                () => follower.Store.Current.KvGet("held").Entry is { Session.Length: 0 }, "a follower shows that the lock is free");
            Assert.True(leader.Host.HoldsLease(out ulong index));
            Assert.True(index > leader.Host.AppliedIndex, $"commit index {index}, applied {leader.Host.AppliedIndex}");
            Assert.False(ended.IsCompleted);
        }
        finally
        {
            mayGoOn.Set();
        }

        Assert.True(leader.Host.HoldsLease(out ulong committed));
        await leader.Host.WaitAppliedAsync(committed, CancellationToken.None);
        Assert.Equal(string.Empty, leader.Store.Current.KvGet("held").Entry!.Session);
    }

    /// <summary>Default reads are cheap: a follower asks its leader, and the leader asks nobody.</summary>
    [Fact]
    public async Task Default_reads_on_a_follower_cost_no_round_and_consistent_ones_do()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        var rounds = new ConcurrentDictionary<(ServerId, ulong), bool>();
        int questions = 0;
        cluster.Network.Tap = message =>
        {
            if (message is Heartbeat heartbeat)
            {
                rounds.TryAdd((heartbeat.From, heartbeat.Round), value: true);
            }
            else if (message is ReadIndexRequest)
            {
                Interlocked.Increment(ref questions);
            }
        };

        TestPeer leader = await cluster.LeaderAsync();
        await cluster.Network.RunUntilAsync(() => !rounds.IsEmpty, "a heartbeat is sent");
        int quick = rounds.Count;
        for (int i = 0; i < 20; i++)
        {
            await ReadAsync(cluster.Follower(leader), ReadMode.Lease);
        }

        Assert.Equal((quick, 20), (rounds.Count, questions));
        for (int i = 0; i < 5; i++)
        {
            await ReadAsync(cluster.Follower(leader), ReadMode.Quorum);
            await ReadAsync(leader, ReadMode.Quorum);
        }

        Assert.True(rounds.Count >= quick + 10, $"ten consistent reads took {rounds.Count - quick} rounds");
    }

    /// <summary>A leader that was stopped for a while may have been replaced: from the first moment on it answers nothing by itself.</summary>
    [Fact]
    public async Task A_leader_that_lost_time_has_no_lease()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        TestPeer leader = await cluster.LeaderAsync();
        cluster.Network.Cut(leader.Id);
        cluster.Network.Time.Advance(TimeSpan.FromSeconds(30));
        Assert.False(leader.Host.HoldsLease(out _));
        ConsensusException failure = await Assert.ThrowsAsync<ConsensusException>(() => leader.Host.ReadBarrierAsync(ReadMode.Lease, default).InTimeAsync());
        Assert.Contains(failure.Failure, new[] { ConsensusFailure.NotLeader, ConsensusFailure.NoLeader });
        await cluster.Network.RunUntilAsync(() => !leader.Host.View.IsLeader, "it steps down");
    }

    [Fact]
    public async Task Reads_of_a_leader_without_quorum_fail_and_do_not_hang()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        TestPeer leader = await cluster.LeaderAsync();
        cluster.Network.Cut(leader.Id);
        await Assert.ThrowsAsync<ConsensusException>(
            () => cluster.Network.RunAsync(leader.Host.ReadBarrierAsync(ReadMode.Quorum, default).AsTask()));
    }

    [Fact]
    public async Task A_server_far_behind_catches_up_by_snapshot()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(configure: o => o with { Raft = o.Raft with { TrailingEntries = 0, CacheEntries = 0, SnapshotChunkBytes = 300 } });
        TestPeer late = cluster.Follower(await cluster.LeaderAsync());
        cluster.Network.Cut(late.Id);
        for (int i = 0; i < 60; i++)
        {
            await cluster.PutAsync($"k{i}", $"{i}");
        }

        foreach (TestPeer peer in cluster.Peers.Where(p => p != late))
        {
            await cluster.Network.RunUntilAsync(() => peer.Value("k59") is not null, "what a snapshot should have is applied");
            await peer.Host.TakeSnapshotAsync(default).InTimeAsync();
            await cluster.Network.RunUntilAsync(() => peer.Storage.Log.Start.Index.Value > 30, "the old entries are let go");
        }

        cluster.Network.Heal();
        await cluster.PutAsync("last");
        await cluster.Network.RunUntilAsync(() => late.Value("last") is not null, "the late server has caught up");
        Assert.Equal(61, late.Store.Current.KvCount);
        Assert.NotEmpty(late.Storage.Snapshots.List());
    }

    [Fact]
    public async Task A_transfer_goes_on_although_newer_snapshots_replace_the_one_that_is_sent()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(
            configure: o => o with { Raft = o.Raft with { TrailingEntries = 0, CacheEntries = 0, SnapshotChunkBytes = 50 } });
        TestPeer leader = await cluster.LeaderAsync();
        TestPeer late = cluster.Follower(leader);
        var sent = new ConcurrentDictionary<EntryId, bool>();
        cluster.Network.Cut(late.Id);
        await WriteAndTakeSnapshotAsync("first");
        cluster.Network.Rewrite = message =>
        {
            if (message is InstallSnapshot piece)
            {
                sent.TryAdd(piece.Snapshot.Last, value: true);
            }

            return message is InstallSnapshot { Offset: > 0 } ? null : message;
        };
        cluster.Network.Heal();
        await cluster.Network.RunUntilAsync(() => !sent.IsEmpty, "the transfer begins");
        for (int i = 0; i < 3; i++)
        {
            await WriteAndTakeSnapshotAsync($"k{i}");
        }

        cluster.Network.Rewrite = static message => message;
        await cluster.Network.RunUntilAsync(() => late.Value("k2") is not null, "the late server has caught up");

        Assert.Equal(Assert.Single(sent.Keys), Assert.Single(late.Storage.Snapshots.List()).Last);

        async Task WriteAndTakeSnapshotAsync(string key)
        {
            await cluster.PutAsync(key, new string('x', 200));
            await leader.Host.TakeSnapshotAsync(default).InTimeAsync();
        }
    }

    [Fact]
    public async Task Servers_come_and_go_one_at_a_time_also_when_asked_for_at_once()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        TestPeer leader = await cluster.LeaderAsync();
        await using var fourth = new TestPeer("s4", cluster.Network);
        await using var fifth = new TestPeer("s5", cluster.Network);
        fourth.Host.Start();
        fifth.Host.Start();
        await Task.WhenAll(
            leader.Host.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.AddNonvoter, fourth.Id, "s4:1"), default),
            leader.Host.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.AddNonvoter, fifth.Id, "s5:1"), default)).InTimeAsync();
        await cluster.PutAsync("a");
        await cluster.Network.RunUntilAsync(
            () => fourth.Value("a") is not null && fifth.Value("a") is not null, "the new servers receive the log");
        Assert.False(leader.Host.Configuration.IsVoter(fourth.Id));
        await leader.Host.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.Promote, fourth.Id), default).InTimeAsync();
        await leader.Host.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.Remove, fifth.Id), default).InTimeAsync();
        Assert.Equal((4, 4), (leader.Host.Configuration.VoterCount, leader.Host.Configuration.Servers.Count));
        ConsensusException refused = await Assert.ThrowsAsync<ConsensusException>(
            () => leader.Host.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.Promote, new ServerId("nobody")), default).InTimeAsync());
        Assert.Contains("nobody", refused.Message, StringComparison.Ordinal);
        ConsensusException elsewhere = await Assert.ThrowsAsync<ConsensusException>(
            () => cluster.Follower(leader).Host.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.Promote, fourth.Id), default).InTimeAsync());
        Assert.Equal(ConsensusFailure.NotLeader, elsewhere.Failure);
    }

    [Fact]
    public async Task Leadership_is_handed_over_on_request()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        TestPeer leader = await cluster.LeaderAsync();
        TestPeer target = cluster.Follower(leader);
        Assert.Null(await leader.Host.TransferLeadershipAsync(target.Id, default).InTimeAsync());
        await cluster.Network.RunUntilAsync(() => target.Host.HoldsLease(out _), "the target leads");
        Assert.Contains("not", await target.Host.TransferLeadershipAsync(new ServerId("nobody"), default).InTimeAsync(), StringComparison.Ordinal);
        Assert.Equal("node is not the leader", await leader.Host.TransferLeadershipAsync(target.Id, default).InTimeAsync());
    }

    [Fact]
    public async Task A_transfer_without_another_server_is_refused_in_Consuls_words()
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        Assert.Equal("cannot find peer", await peer.Host.TransferLeadershipAsync(ServerId.None, default).InTimeAsync());
        Assert.Equal("cannot transfer leadership to itself", await peer.Host.TransferLeadershipAsync(peer.Id, default).InTimeAsync());
    }

    private static Task ReadAsync(TestPeer peer, ReadMode mode) =>
        peer.Host.ReadBarrierAsync(mode, TestContext.Current.CancellationToken).InTimeAsync();
}
