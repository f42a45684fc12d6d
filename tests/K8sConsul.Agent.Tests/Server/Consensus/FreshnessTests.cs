using Grpc.Core;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Clustering.Autopilot;
using K8sConsul.Clustering.Serving;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.Storage;

namespace K8sConsul.Server.Tests.Consensus;

/// <summary>No response claims to be fresher than it is, whatever happens to the disks.</summary>
public sealed class FreshnessTests
{
    /// <summary>Every write needs a new segment, so the first one meets a full disk.</summary>
    private static readonly string LargeValue = new('x', TestDisks.SegmentBytes);

    /// <summary>
    /// The seed chooses the writes and the faults. The hosts' threads are not under its control, and the property must hold for any of
    /// their schedules: a response of age A has everything that any server showed before the time A ago.
    /// </summary>
    [Theory]
    [SearchedData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(4, false)]
    [SearchedData(5, true)]
    [InlineData(6, true)]
    public async Task A_response_has_all_that_was_visible_at_the_time_that_it_claims(ulong seed, bool isLeaderOfRelease20)
    {
        var random = new RaftRandom(seed);
        using var disks = new TestDisks();
        await using TestCluster cluster = await TestCluster.StartAsync(disks: disks);
        if (isLeaderOfRelease20)
        {
            cluster.Network.Rewrite = static message => message is Heartbeat heartbeat ? heartbeat with { LeaderCommit = null } : message;
        }

        StateReader[] readers = [.. cluster.Peers.Select(peer => ReaderOf(peer.Store, peer.Network.Time, () => peer.Host.Freshness))];
        List<ulong> visibleAtTick = [];
        List<Task> writes = [];
        int outdatedResponses = 0;
        try
        {
            for (int round = 0; round < 8; round++)
            {
                // Under a leader of 2.0, a follower that has missed appends cannot know it, so that run has no lost messages.
                ServerId victim = cluster.Peers[random.Next(cluster.Peers.Count)].Id;
                Break(cluster, disks, victim, fault: round < 2 ? round : random.Next(isLeaderOfRelease20 ? 2 : 4));
                await RunAsync(ticks: 20 + random.Next(120));
                disks.RepairAll();
                cluster.Network.Heal();
                if (!isLeaderOfRelease20)
                {
                    cluster.Network.Rewrite = static message => message;
                }

                await RunAsync(ticks: random.Next(40));
            }
        }
        finally
        {
            disks.RepairAll();
        }

        SeedCoverage.Require(outdatedResponses > 0, "no server was ever behind");
        await cluster.Network.RunUntilAsync(
            () => writes.TrueForAll(write => write.IsCompleted)
                && cluster.Peers.TrueForAll(peer => peer.Host.Freshness.LastContact <= 2 * TestNetwork.Tick),
            "all servers are current again");

        async Task RunAsync(int ticks)
        {
            for (int i = 0; i < ticks; i++)
            {
                if (random.Next(8) == 0 && cluster.Peers.Find(peer => peer.Host.View.IsLeader) is { } leader)
                {
                    writes.Add(leader.Host.ApplyAsync(TestPeer.Put("key", LargeValue)).AsTask());
                }

                visibleAtTick.Add(cluster.Peers.Max(peer => peer.Store.Current.AppliedIndex));
                await cluster.Network.TickAsync();
                foreach (StateReader reader in readers)
                {
                    ReadMeta meta = await ReadStaleAsync(reader);
                    long claimedTick = visibleAtTick.Count - (long)(meta.LastContact / TestNetwork.Tick);
                    ulong due = claimedTick > 0 ? visibleAtTick[(int)claimedTick - 1] : 0;
                    Assert.True(meta.Index >= due, $"seed {seed}: index {meta.Index} claims the age {meta.LastContact}, but lacks {due}");
                    outdatedResponses += meta.Index < visibleAtTick[^1] ? 1 : 0;
                }
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_follower_that_cannot_write_is_behind_and_unhealthy_until_it_has_caught_up(bool isFull)
    {
        using var disks = new TestDisks();
        await using TestCluster cluster = await TestCluster.StartAsync(disks: disks);
        TestPeer leader = await cluster.LeaderAsync();
        TestPeer follower = cluster.Follower(leader);
        await cluster.Network.RunUntilAsync(() => follower.Host.Freshness.HasBeenCurrent, "the follower is ready");
        CancellationToken outdated = follower.Host.Outdated;
        try
        {
            Break(cluster, disks, follower.Id, fault: isFull ? 0 : 1);
            await cluster.PutAsync("key", LargeValue);
            await cluster.Network.RunUntilAsync(
                () => follower.Host.Freshness is { Fault: StateFault.Behind, LastContact.TotalSeconds: > 1 }, "the follower is behind");
            ServerStats stats = await follower.Host.StatsAsync();
            Assert.False(AutopilotRules.IsCurrent(stats, (await leader.Host.StatsAsync()).LastEntry, new AutopilotRecord()));
            Assert.True(outdated.IsCancellationRequested);
        }
        finally
        {
            disks.RepairAll();
        }

        await cluster.Network.RunUntilAsync(() => follower.Host.Freshness.MayBeWatched && follower.Value("key") is not null, "it has caught up");
    }

    [Fact]
    public async Task A_leader_with_a_stalled_disk_hands_over()
    {
        using var disks = new TestDisks();
        await using TestCluster cluster = await TestCluster.StartAsync(disks: disks);
        TestPeer leader = await cluster.LeaderAsync();
        disks[leader.Id].Stall();
        try
        {
            await Assert.ThrowsAsync<ConsensusException>(() => cluster.Network.RunAsync(leader.Host.ApplyAsync(TestPeer.Put("a")).AsTask()));
            Assert.NotSame(leader, await cluster.LeaderAsync());
        }
        finally
        {
            disks.RepairAll();
        }
    }

    /// <summary>During an election the followers' own state is the best that there is, so they must not forward stale reads.</summary>
    [Fact]
    public async Task Followers_without_a_leader_age_but_are_not_behind()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.Network.RunUntilAsync(() => cluster.Peers.TrueForAll(peer => peer.Host.Freshness.HasBeenCurrent), "all are ready");
        cluster.Peers.ForEach(peer => cluster.Network.Cut(peer.Id));
        await cluster.Network.RunUntilAsync(
            () => cluster.Peers.TrueForAll(peer => peer.Host.Freshness.LastContact > TimeSpan.FromSeconds(7)), "all have aged");
        cluster.Network.Heal();
        await cluster.Network.RunUntilAsync(
            () =>
            {
                Assert.DoesNotContain(cluster.Peers, peer => peer.Host.Fault == StateFault.Behind);
                return cluster.Peers.TrueForAll(peer => peer.Host.Freshness.LastContact < TimeSpan.FromSeconds(1));
            },
            "all are current again");
    }

    [Fact]
    public async Task A_server_that_hears_a_leader_is_not_ready_before_it_has_the_leaders_data()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        TestPeer leader = await cluster.LeaderAsync();
        await using var added = new TestPeer("s4", cluster.Network);
        added.Host.Start();
        cluster.Network.Rewrite = message => message is AppendEntries && message.To == added.Id ? null : message;
        await leader.Host.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.AddNonvoter, added.Id, "s4:1"), default).InTimeAsync();
        await cluster.Network.RunUntilAsync(() => added.Host.Freshness.KnownLeader, "it hears the leader");
        Assert.Equal(StateOrigin.NotLoaded, added.Host.Freshness.Origin);

        ulong applied = leader.Host.AppliedIndex;
        cluster.Network.Rewrite = static message => message;
        await cluster.Network.RunUntilAsync(() => added.Host.Freshness.HasBeenCurrent, "it is ready");
        Assert.InRange(added.Host.AppliedIndex, applied, ulong.MaxValue);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restarted_server_without_a_quorum_serves_its_stored_state_if_it_has_one(bool hasData)
    {
        using var directory = new TemporaryDirectory();
        await using (TestPeer before = await OpenAsync())
        {
            await using var other = new TestPeer("s2", before.Network);
            other.Host.Start();
            var configuration = new RaftConfiguration([before.Server, other.Server]);
            await before.Host.BootstrapAsync(configuration);
            if (hasData)
            {
                await before.Network.RunUntilAsync(() => before.Host.HoldsLease(out _) || other.Host.HoldsLease(out _), "one leads");
                RaftHost leader = before.Host.View.IsLeader ? before.Host : other.Host;
                await leader.ApplyAsync(TestPeer.Put("key")).InTimeAsync();

                // A commit index is stored only along with a later entry.
                await leader.ApplyAsync(TestPeer.Put("later")).InTimeAsync();
            }
        }

        await using TestPeer peer = await OpenAsync();
        await peer.Host.WaitAppliedAsync(await peer.Host.CallAsync(static node => node.CommitIndex.Value), default).InTimeAsync();
        await peer.Network.TickAsync();
        Assert.Equal(StateOrigin.NotLoaded, peer.Host.Freshness.Origin);

        peer.Network.Time.Advance(TimeSpan.FromSeconds(5));
        await peer.Network.TickAsync();
        ReadFreshness freshness = peer.Host.Freshness;
        Assert.Equal((hasData ? StateOrigin.Disk : StateOrigin.NotLoaded, false), (freshness.Origin, freshness.KnownLeader));
        Assert.Equal(hasData ? "v" : null, peer.Value("key"));
        Assert.Null((await peer.Host.StatsAsync()).LastContact);

        async Task<TestPeer> OpenAsync()
        {
            var options = new WriteAheadLogOptions { SegmentBytes = TestDisks.SegmentBytes };
            RaftStorage storage = await RaftStorage.OpenAsync(new FailingFileSystem(), directory.Path, options);
            var opened = new TestPeer("s1", new TestNetwork(), storage);
            opened.Host.Start();
            return opened;
        }
    }

    /// <summary>Agents return to their preferred server, so new blocking queries arrive long after it was cut off.</summary>
    [Fact]
    public async Task A_server_that_stays_cut_off_ends_blocking_queries_again_and_again()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        TestPeer follower = cluster.Follower(await cluster.LeaderAsync());
        await cluster.Network.RunUntilAsync(() => follower.Host.Freshness.HasBeenCurrent, "the follower is ready");
        cluster.Network.Cut(follower.Id);
        await cluster.Network.TickAsync();
        for (int round = 0; round < 3; round++)
        {
            CancellationToken outdated = follower.Host.Outdated;
            cluster.Network.Time.Advance(TimeSpan.FromSeconds(14));
            await cluster.Network.TickAsync();
            Assert.False(outdated.IsCancellationRequested);

            cluster.Network.Time.Advance(TimeSpan.FromSeconds(1));
            await cluster.Network.TickAsync();
            Assert.True(outdated.IsCancellationRequested);
        }
    }

    [Fact]
    public async Task A_read_during_which_the_server_catches_up_has_the_data_of_the_age_that_it_reports()
    {
        var store = new StateStore();
        StateReader reader = ReaderOf(store, new FakeTimeProvider(), () =>
        {
            store.Apply(7, TestPeer.Put("key"));
            store.Publish();
            return new ReadFreshness(KnownLeader: true, TimeSpan.Zero);
        });

        Assert.Equal(7UL, (await ReadStaleAsync(reader)).Index);
    }

    [Fact]
    public async Task A_follower_with_a_full_disk_ends_blocking_queries_and_lets_the_leader_serve_fresh_reads()
    {
        using var disks = new TestDisks();
        List<TestServer> cluster = await TestServer.ClusterAsync(disks: disks);
        try
        {
            TestServer leader = await TestServer.LeaderAsync(cluster);
            TestServer full = cluster.First(server => server != leader);
            await leader.CallAsync("PUT", "/v1/kv/key", body: "old");
            Assert.Equal((200, "old"), await full.CallAsync("GET", "/v1/kv/key", "raw"));
            Task<(int Status, string)> waiting = full.CallAsync("GET", "/v1/kv/key", "stale&index=1000");

            disks[full.Id].IsFull = true;
            await leader.CallAsync("PUT", "/v1/kv/large", body: LargeValue);
            await full.FallBehindAsync();
            Assert.Equal(200, (await waiting).Status);
            await leader.CallAsync("PUT", "/v1/kv/key", body: "new");
            await full.TickAsync();

            Assert.Equal((200, "old"), await full.CallAsync("GET", "/v1/kv/key", "raw&stale"));
            foreach (string mode in new[] { "", "&consistent", "&max_stale=1us", "&stale&index=1" })
            {
                Assert.Equal((200, "new"), await full.CallAsync("GET", "/v1/kv/key", "raw" + mode));
            }

            // A server that takes this one for the leader must be told to try another, and not get an error for its caller.
            RpcException refused = await Assert.ThrowsAsync<RpcException>(() => leader.Forwarder
                .SendAsync(full.Address, TestServer.Request("GET", "/v1/kv/key"), toLeader: true, streamed: false, default).InTimeAsync());
            Assert.Equal(StatusCode.FailedPrecondition, refused.StatusCode);
        }
        finally
        {
            foreach (TestServer server in cluster)
            {
                await server.DisposeAsync();
            }
        }
    }

    private static void Break(TestCluster cluster, TestDisks disks, ServerId victim, int fault)
    {
        switch (fault)
        {
            case 0:
                disks[victim].IsFull = true;
                break;
            case 1:
                disks[victim].Stall();
                break;
            case 2:
                cluster.Network.Cut(victim);
                break;
            default:
                // Heartbeats arrive, but the stream with the entries does not.
                cluster.Network.Rewrite = message => message is AppendEntries or InstallSnapshot && message.To == victim ? null : message;
                break;
        }
    }

    private static StateReader ReaderOf(StateStore store, TimeProvider time, Func<ReadFreshness> freshness) => new(
        store,
        new ReadLimits(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(10)),
        time,
        static longest => longest,
        freshness,
        TestMetrics.New().Rpc);

    private static async Task<ReadMeta> ReadStaleAsync(StateReader reader)
    {
        ApiRequest request = TestServer.Request("GET", "/v1/kv/key", "stale");
        request.Authorizer = Authorizer.Unlimited;
        using ApiResponse response = await reader.ReadAsync(
            request, static (view, _) => (view.Whole.AppliedIndex, true), static _ => ApiResponse.Empty(), tellConsistency: false, default);
        return response.Meta!.Value;
    }
}
