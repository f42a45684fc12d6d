namespace K8sConsul.Gossip.Tests.Simulation;

/// <summary>Whole pools under faults, replayable by seed: who lives is seen alive by all who live, who is killed as failed.</summary>
public sealed class PoolSimulationTests
{
    [Theory]
    [SearchedData(3, 1)]
    [InlineData(3, 2)]
    [SearchedData(10, 3)]
    [InlineData(25, 4)]
    [InlineData(50, 5)]
    public void Every_member_is_seen_alive_on_a_quiet_network(int count, ulong seed)
    {
        var pool = new SimulatedPool(seed);
        pool.AddMany(count);

        Assert.True(
            pool.RunUntilAllSee(node => CountOf(node, MemberStatus.Alive) == count, TimeSpan.FromSeconds(60)),
            Describe(pool, seed));
        pool.RunFor(TimeSpan.FromMinutes(2));
        Assert.All(pool.Nodes, node => Assert.Equal(count, CountOf(node, MemberStatus.Alive)));
        Assert.DoesNotContain(pool.Nodes, node => node.MemberEvents.Exists(e => e.Kind == MemberEventKind.Failed));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void Gossip_rounds_pause_while_there_is_nothing_to_send(int count)
    {
        var pool = new SimulatedPool(seed: 1);
        pool.AddMany(count);
        pool.RunFor(TimeSpan.FromMinutes(1));
        long settled = Rounds();

        pool.RunFor(TimeSpan.FromMinutes(1));
        Assert.Equal(settled, Rounds());

        pool.Join(pool.Add("late"), pool.Nodes[0]);
        pool.RunFor(TimeSpan.FromMilliseconds(250));
        Assert.True(Rounds() > settled);

        long Rounds() => pool.Nodes[0].Core.Counters.GossipRounds;
    }

    [Fact]
    [Searched]
    public void A_member_that_has_lost_its_data_finds_those_who_still_probe_it()
    {
        foreach (ulong seed in FreshSeed.RangeOr(1, count: 10))
        {
            var pool = new SimulatedPool(seed);
            pool.AddSettled(4, WithoutRoutineExchanges);
            SimulatedPool.Kill(pool["n1"]);
            SimulatedNode wiped = pool.Add("n1", WithoutRoutineExchanges, address: pool["n1"].Address);

            Assert.True(pool.RunUntil(TimeSpan.FromSeconds(15), () => CountOf(wiped, MemberStatus.Alive) == 4), Describe(pool, seed));
        }
    }

    [Fact]
    [Searched]
    public void Another_member_with_the_name_of_a_dead_one_is_admitted_when_the_name_is_free()
    {
        foreach (ulong seed in FreshSeed.RangeOr(1, count: 10))
        {
            var pool = new SimulatedPool(seed);
            pool.AddSettled(4, WithoutRoutineExchanges);
            SimulatedPool.Kill(pool["n1"]);
            SimulatedNode successor = pool.Add("n1", WithoutRoutineExchanges);
            pool.Join(successor, pool["n2"]);

            pool.RunFor(TimeSpan.FromSeconds(30));
            Assert.Equal(MemberStatus.Failed, pool["n2"].StatusOf("n1"));
            Assert.True(
                pool.RunUntilAllSee(node => CountOf(node, MemberStatus.Alive) == 4, TimeSpan.FromSeconds(30)), Describe(pool, seed));
        }
    }

    [Fact]
    [Searched]
    public void A_push_pull_that_overtakes_a_leave_intent_does_not_turn_the_leave_into_a_failure()
    {
        foreach (ulong seed in FreshSeed.RangeOr(1, count: 10))
        {
            var pool = new SimulatedPool(seed);
            pool.AddMany(2);
            pool.RunFor(TimeSpan.FromSeconds(10));
            (SimulatedNode staying, SimulatedNode leaving) = (pool.Nodes[0], pool.Nodes[1]);

            pool.Do(leaving, static (node, now) => node.BeginLeave(now));
            pool.Join(staying, leaving);
            pool.RunFor(TimeSpan.FromSeconds(10));

            Assert.Equal(MemberStatus.Left, staying.StatusOf(leaving.Core.Name));
            Assert.DoesNotContain(staying.MemberEvents, e => e.Kind == MemberEventKind.Failed);
        }
    }

    /// <summary>
    /// Two datacenters of three servers meet as agents bring them together: one server joins the other datacenter, and all join those of their own
    /// whom they miss. News spreads meanwhile to those who are known already; hardly anybody waits for a routine exchange.
    /// </summary>
    [Fact]
    [Searched]
    public void Servers_that_join_at_the_same_time_soon_know_each_other()
    {
        const int Servers = 3;
        List<ulong> slow = [];
        foreach (ulong seed in FreshSeed.RangeOr(1, count: 200))
        {
            var pool = new SimulatedPool(seed, new NetworkFaults { DelayMax = TimeSpan.FromMilliseconds(40) });
            for (int i = 0; i < 2 * Servers; i++)
            {
                pool.Add($"n{i}", static options => options with { Gossip = GossipOptions.Wan });
            }

            pool.Join(pool.Nodes[Servers], pool.Nodes[0]);
            var random = new SeededRandom(seed);
            var joins =
                from node in pool.Nodes
                from other in pool.Nodes
                where node != other && pool.Nodes.IndexOf(node) / Servers == pool.Nodes.IndexOf(other) / Servers
                select (Due: random.Next(TimeSpan.FromSeconds(1.5)), Node: node, Other: other);
            foreach ((TimeSpan due, SimulatedNode node, SimulatedNode other) in joins.OrderBy(static join => join.Due))
            {
                pool.RunUntil(due, static () => false);
                if (node.Core.Members().Find(other.Core.Name) is null)
                {
                    pool.Join(node, other);
                }
            }

            if (!pool.RunUntilAllSee(KnowsAll, TimeSpan.FromSeconds(20)))
            {
                slow.Add(seed);
                Assert.True(pool.RunUntilAllSee(KnowsAll, TimeSpan.FromMinutes(5)), Describe(pool, seed));
            }
        }

        // Gossip and the extra exchange pick their peers at random, so both can miss a server.
        Assert.True(slow.Count <= 2, $"These seeds have waited for a routine exchange: {string.Join(' ', slow)}");

        static bool KnowsAll(SimulatedNode node) => CountOf(node, MemberStatus.Alive) == 2 * Servers;
    }

    /// <summary>A pool that begins settled is one in which all have met: they only probe each other, one a second, and notice what happens then.</summary>
    [Fact]
    public void Settled_members_know_each_other_and_have_no_news()
    {
        const int Count = 40;
        var pool = new SimulatedPool(seed: 6);
        pool.AddSettled(Count);

        Assert.All(pool.Nodes, static node => Assert.Equal(Count, CountOf(node, MemberStatus.Alive)));
        pool.RunFor(TimeSpan.FromSeconds(10));
        Assert.InRange(pool.PacketCount, 2 * Count * 9, 2 * Count * 11);

        SimulatedPool.Kill(pool.Nodes[7]);
        SimulatedNode fresh = pool.Add("fresh");
        pool.Join(fresh, pool.Nodes[0]);
        Assert.True(
            pool.RunUntilAllSee(static node => CountOf(node, MemberStatus.Alive) == Count && CountOf(node, MemberStatus.Failed) == 1, TimeSpan.FromMinutes(1)),
            Describe(pool, seed: 6));
    }

    /// <summary>One of three Kubernetes nodes takes a server and an agent with it. Its services leave DNS when the leader sees the agent failed.</summary>
    [Theory]
    [InlineData(1000, 50)]
    [InlineData(700, 0)]
    [FullTier(Part.Faults)]
    public void An_agent_that_dies_with_a_server_is_seldom_seen_failed_after_more_than_ten_seconds(int probeMilliseconds, int lateMax) =>
        Assert.InRange(CountLateDetections(probeMilliseconds, firstSeed: 1, replay: string.Empty), 0, lateMax);

    /// <summary>The bounds of the test above hold for its seeds. These leave room for the differences between random samples.</summary>
    [Theory]
    [InlineData(1000, 60)]
    [InlineData(700, 10)]
    [FullTier(Part.Faults)]
    [Searched]
    public void An_agent_that_dies_with_a_server_is_seldom_seen_failed_late_with_other_seeds(int probeMilliseconds, int lateMax)
    {
        FreshSeed first = FreshSeed.Take(fallback: 1001);
        int late = CountLateDetections(probeMilliseconds, (ulong)first.Value, first.Replay);
        Assert.True(late <= lateMax, $"{late} detections took more than 10 s, and at most {lateMax} may. {first.Replay}");
    }

    /// <summary>With this seed, all gossip about the agent misses the leader, so nobody confirms the leader's own suspicion.</summary>
    [Fact]
    public void A_leader_that_gossip_misses_sees_the_agent_failed_after_the_longest_suspicion() =>
        Assert.InRange(SecondsUntilDetection(probeMilliseconds: 1000, seed: 166805979, replay: string.Empty), 24, 35);

    /// <summary>In how many of 1,000 runs the leader takes more than ten seconds to see the agent failed.</summary>
    private static int CountLateDetections(int probeMilliseconds, ulong firstSeed, string replay)
    {
        List<double> seconds = [];
        for (ulong seed = firstSeed; seed < firstSeed + 1000; seed++)
        {
            seconds.Add(SecondsUntilDetection(probeMilliseconds, seed, replay));
        }

        int late = seconds.Count(static time => time > 10);
        TestContext.Current.TestOutputHelper?.WriteLine($"median {seconds.Order().ElementAt(500):0.0} s, longest {seconds.Max():0.0} s, {late} over 10 s");
        return late;
    }

    private static double SecondsUntilDetection(int probeMilliseconds, ulong seed, string replay)
    {
        var probeInterval = TimeSpan.FromMilliseconds(probeMilliseconds);
        var pool = new SimulatedPool(seed);
        pool.AddSettled(6, options => options with { Gossip = options.Gossip with { ProbeInterval = probeInterval } });
        pool.RunFor(TimeSpan.FromSeconds(10) + new SeededRandom(seed).Next(TimeSpan.FromSeconds(5)));
        (SimulatedNode server, SimulatedNode agent, SimulatedNode leader) = (pool.Nodes[0], pool.Nodes[1], pool.Nodes[2]);
        TimeSpan died = pool.Now;
        SimulatedPool.Kill(server);
        SimulatedPool.Kill(agent);

        // Without any gossip, the leader probes the agent within two rounds of five probes, and then suspects it for 24 intervals.
        // The rest is for the failed probes of the dead server, which slow the leader's later probes down.
        Assert.True(
            pool.RunUntil(died + (45 * probeInterval), () => leader.StatusOf(agent.Core.Name) == MemberStatus.Failed),
            $"The agent is not seen failed in the run with seed {seed}. {replay}");
        return (pool.Now - died).TotalSeconds;
    }

    [Theory]
    [SearchedData(3, 11)]
    [SearchedData(8, 12)]
    [InlineData(20, 13)]
    [InlineData(50, 14)]
    public void Killed_members_are_seen_failed_and_the_others_alive_despite_loss(int count, ulong seed)
    {
        var pool = new SimulatedPool(seed, new NetworkFaults
        {
            Loss = 0.1, Duplicate = 0.02, DelayMin = TimeSpan.FromMilliseconds(1), DelayMax = TimeSpan.FromMilliseconds(80),
        });
        pool.AddMany(count);
        Assert.True(
            pool.RunUntilAllSee(node => CountOf(node, MemberStatus.Alive) == count, TimeSpan.FromMinutes(3)),
            Describe(pool, seed));
        int killed = Math.Max(1, count / 5);
        foreach (SimulatedNode victim in pool.Nodes.Skip(1).Take(killed).ToList())
        {
            SimulatedPool.Kill(victim);
        }

        Assert.True(
            pool.RunUntilAllSee(
                node => CountOf(node, MemberStatus.Failed) == killed && CountOf(node, MemberStatus.Alive) == count - killed,
                TimeSpan.FromMinutes(5)),
            Describe(pool, seed));
    }

    /// <summary>A pod that is replaced has its node's data, and another address. Its old one must not stand in its way until a stranger could have the name.</summary>
    [Theory]
    [SearchedData(3, 17)]
    [SearchedData(10, 18)]
    public void A_member_that_comes_back_at_another_address_is_soon_seen_there(int count, ulong seed)
    {
        var pool = new SimulatedPool(seed);
        pool.AddMany(count, SimulatedPool.Identified);
        Assert.True(pool.RunUntilAllSee(node => CountOf(node, MemberStatus.Alive) == count, TimeSpan.FromSeconds(60)), Describe(pool, seed));
        SimulatedNode moving = pool.Nodes[1];
        SimulatedPool.Kill(moving);

        var elsewhere = new MemberAddress(System.Net.IPAddress.Parse("10.9.9.9"), 8301);
        SimulatedNode moved = pool.Add(moving.Core.Name, SimulatedPool.Identified, address: elsewhere);
        pool.Join(moved, pool.Nodes[0]);
        Assert.True(
            pool.RunUntilAllSee(
                node => node.Core.Members().Find(moved.Core.Name) is { Status: MemberStatus.Alive } member && member.Address == elsewhere,
                TimeSpan.FromSeconds(15)),
            Describe(pool, seed));
        pool.RunFor(TimeSpan.FromMinutes(2));
        Assert.All(pool.Running, node => Assert.Equal(count, CountOf(node, MemberStatus.Alive)));
    }

    /// <summary>The others know only each other's new addresses, so nobody confirms the suspicions of the one that stays.</summary>
    [Fact]
    public void A_member_soon_follows_when_all_others_move_together()
    {
        var pool = new SimulatedPool(seed: 1);
        pool.AddSettled(5, SimulatedPool.Identified);
        SimulatedNode staying = pool["n1"];
        string[] names = ["n2", "n3", "n4", "n5"];
        Array.ForEach(names, name => SimulatedPool.Kill(pool[name]));

        SimulatedNode[] moved = [.. names.Select(name => pool.Add(name, RestartedLater))];
        Array.ForEach(moved[1..], node => pool.Join(node, moved[0]));
        pool.RunFor(TimeSpan.FromSeconds(1));
        pool.Join(moved[0], staying);
        pool.RunFor(TimeSpan.FromSeconds(8));

        Assert.All(moved, node => Assert.Equal(node.Address, staying.Core.Members().Find(node.Core.Name)!.Address));
    }

    /// <summary>The observer hears only the old news, so the member cannot refute anything.</summary>
    [Fact]
    public void Old_news_of_a_former_address_does_not_shorten_a_suspicion()
    {
        var pool = new SimulatedPool(seed: 1);
        pool.AddSettled(5, RestartedLater);
        (SimulatedNode observer, SimulatedNode member) = (pool["n1"], pool["n2"]);
        SimulatedNode former = pool.Add("n2", SimulatedPool.Identified);
        pool.Partition = (one, other) => !(one == former && other == observer) && !(one == observer && other == former);

        pool.Join(former, observer);
        pool.RunFor(TimeSpan.FromMilliseconds(100));
        SimulatedPool.Kill(former);
        pool.RunFor(TimeSpan.FromSeconds(10));

        Assert.Contains(observer.Log, line => line.Contains("n2 says that it has moved"));
        Assert.Equal(member.Address, observer.Core.Members().Find("n2")!.Address);
        Assert.Equal(MemberStatus.Alive, observer.StatusOf("n2"));
    }

    /// <summary>One packet of ten is lost and probes have no TCP to fall back on: members are suspected now and then, and refute in time.</summary>
    [Theory]
    [SearchedData(10, 15)]
    [SearchedData(25, 16)]
    [InlineData(25, 659303266)]
    public void Nobody_fails_who_only_suffers_loss(int count, ulong seed)
    {
        var pool = new SimulatedPool(seed, new NetworkFaults { Loss = 0.1, DelayMax = TimeSpan.FromMilliseconds(50) });
        pool.AddMany(count, options => options with { Gossip = options.Gossip with { StreamPings = false } });

        pool.RunFor(TimeSpan.FromMinutes(10));

        Assert.Contains(pool.Nodes, node => node.Log.Exists(line => line.Contains("Suspect ")));
        Assert.All(pool.Nodes, node => Assert.DoesNotContain(node.MemberEvents, e => e.Kind == MemberEventKind.Failed));
        Assert.All(pool.Nodes, node => Assert.Equal(count, CountOf(node, MemberStatus.Alive)));
    }

    /// <summary>What an operator is shown between the first missed probe and the member's end.</summary>
    [Fact]
    public void A_dead_member_is_a_suspect_until_it_has_failed()
    {
        var pool = new SimulatedPool(17);
        pool.AddMany(5);
        pool.RunFor(TimeSpan.FromSeconds(20));
        Assert.All(pool.Nodes, node => Assert.Empty(node.Core.Suspects));
        TimeSpan died = pool.Now;
        SimulatedPool.Kill(pool["n3"]);

        Assert.True(pool.RunUntilAllSee(node => node.Core.Suspects.TryGetValue("n3", out TimeSpan since) && since > died && since <= pool.Now, TimeSpan.FromSeconds(15)));
        Assert.All(pool.Running, node => Assert.Equal(MemberStatus.Alive, node.StatusOf("n3")));
        Assert.True(pool.RunUntilAllSee(node => node.StatusOf("n3") == MemberStatus.Failed, TimeSpan.FromSeconds(30)));
        Assert.All(pool.Running, node => Assert.Empty(node.Core.Suspects));
    }

    [Theory]
    [SearchedData(4, 21)]
    [SearchedData(12, 22)]
    [InlineData(30, 23)]
    public void Partition_splits_the_view_and_heals(int count, ulong seed)
    {
        var pool = new SimulatedPool(seed);
        pool.AddMany(count);
        Assert.True(pool.RunUntilAllSee(node => CountOf(node, MemberStatus.Alive) == count, TimeSpan.FromMinutes(1)), Describe(pool, seed));
        int half = count / 2;
        pool.Partition = (a, b) => pool.Nodes.IndexOf(a) < half != pool.Nodes.IndexOf(b) < half;

        Assert.True(
            pool.RunUntilAllSee(
                node => CountOf(node, MemberStatus.Alive) == (pool.Nodes.IndexOf(node) < half ? half : count - half),
                TimeSpan.FromMinutes(5)),
            Describe(pool, seed));
        pool.Partition = null;
        Assert.True(
            pool.RunUntilAllSee(node => CountOf(node, MemberStatus.Alive) == count, TimeSpan.FromMinutes(10)), Describe(pool, seed));
    }

    [Fact]
    public void Partition_longer_than_memberlists_memory_heals_by_reconnecting()
    {
        const ulong Seed = 31;
        var pool = new SimulatedPool(Seed);
        pool.AddMany(6);
        pool.RunFor(TimeSpan.FromSeconds(30));
        pool.Partition = (a, b) => pool.Nodes.IndexOf(a) < 3 != pool.Nodes.IndexOf(b) < 3;
        pool.RunFor(TimeSpan.FromMinutes(20));
        Assert.All(pool.Nodes, node => Assert.Equal(3, CountOf(node, MemberStatus.Failed)));

        pool.Partition = null;

        Assert.True(
            pool.RunUntilAllSee(node => CountOf(node, MemberStatus.Alive) == 6, TimeSpan.FromMinutes(10)), Describe(pool, Seed));
    }

    [Theory]
    [SearchedData(2, 41)]
    [SearchedData(5, 42)]
    [InlineData(20, 43)]
    [InlineData(2, 109236464)]
    public void Member_that_leaves_is_seen_left_by_all(int count, ulong seed)
    {
        var pool = new SimulatedPool(seed, new NetworkFaults { Loss = 0.05 });
        pool.AddMany(count);
        Assert.True(pool.RunUntilAllSee(node => CountOf(node, MemberStatus.Alive) == count, TimeSpan.FromMinutes(2)), Describe(pool, seed));
        SimulatedNode leaver = pool.Nodes[^1];

        OperationId leave = pool.Do(leaver, (core, now) => core.BeginLeave(now));

        Assert.True(pool.RunUntil(pool.Now + TimeSpan.FromSeconds(30), () => leaver.Completed.ContainsKey(leave)));
        Assert.Null(leaver.Completed[leave]);
        SimulatedPool.Kill(leaver);
        Assert.True(
            pool.RunUntilAllSee(node => node.StatusOf(leaver.Core.Name) == MemberStatus.Left, TimeSpan.FromMinutes(2)), Describe(pool, seed));
        Assert.All(pool.Running, node => Assert.DoesNotContain(node.MemberEvents, e => e.Kind == MemberEventKind.Failed));
    }

    /// <summary>Gossip reaches random members, so now and then one of them hears memberlist's leave before Serf's intent.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(0.05)]
    [Searched]
    public void A_member_that_leaves_and_returns_again_and_again_is_never_seen_failed(double loss)
    {
        foreach (ulong seed in FreshSeed.RangeOr(1, count: 10))
        {
            var pool = new SimulatedPool(seed, new NetworkFaults { Loss = loss });
            pool.AddSettled(6, SimulatedPool.Identified);
            SimulatedNode member = pool["n6"];
            for (int restart = 0; restart < 20; restart++)
            {
                OperationId leave = pool.Do(member, static (core, now) => core.BeginLeave(now));
                Assert.True(pool.RunUntil(pool.Now + TimeSpan.FromSeconds(30), () => member.Completed.ContainsKey(leave)));
                SimulatedPool.Kill(member);

                DateTimeOffset start = DateTimeOffset.UnixEpoch.AddYears(60) + pool.Now;
                member = pool.Add("n6", options => SimulatedPool.Identified(options) with { StartedAt = start }, address: member.Address);
                pool.Join(member, pool["n1"]);
                pool.RunFor(TimeSpan.FromSeconds(5));
            }

            bool wasFailed = pool.Nodes.SelectMany(static node => node.MemberEvents).Any(static e => e.Kind == MemberEventKind.Failed);
            Assert.False(wasFailed, Describe(pool, seed));
        }
    }

    [Fact]
    public void Restarted_member_refutes_what_its_pool_remembers()
    {
        const ulong Seed = 51;
        var pool = new SimulatedPool(Seed);
        pool.AddMany(5);
        pool.RunFor(TimeSpan.FromSeconds(20));
        SimulatedNode first = pool["n5"];
        SimulatedPool.Kill(first);
        Assert.True(pool.RunUntilAllSee(node => node.StatusOf("n5") == MemberStatus.Failed, TimeSpan.FromMinutes(2)), Describe(pool, Seed));

        SnapshotState remembered = SnapshotState.Replay(first.SnapshotLines, rejoinAfterLeave: false, out int unreadable);
        Assert.Equal(0, unreadable);
        Assert.Equal(5, remembered.AliveMembers.Count);
        pool.Add("n5", previous: remembered, address: first.Address);

        Assert.True(
            pool.RunUntilAllSee(node => CountOf(node, MemberStatus.Alive) == 5, TimeSpan.FromMinutes(1)), Describe(pool, Seed));
    }

    [Fact]
    public void Long_and_uneven_silence_of_a_member_does_not_kill_it()
    {
        const ulong Seed = 61;
        var pool = new SimulatedPool(Seed);
        pool.AddMany(8);
        pool.RunFor(TimeSpan.FromSeconds(20));

        // n3 cannot be reached by most, but by two it can: indirect probes save it.
        SimulatedNode hidden = pool["n3"];
        pool.Partition = (a, b) => (a == hidden || b == hidden) && (pool.Nodes.IndexOf(a) > 4 || pool.Nodes.IndexOf(b) > 4);
        pool.RunFor(TimeSpan.FromMinutes(3));

        Assert.All(pool.Nodes, node => Assert.Equal(MemberStatus.Alive, node.StatusOf("n3")));
        Assert.All(
            pool.Nodes.Where(node => node != hidden),
            node => Assert.DoesNotContain(node.Log, line => line.Contains("Suspect n3 has failed")));
    }

    [Fact]
    public void Encrypted_pool_works_and_a_stranger_with_another_key_stays_outside()
    {
        const ulong Seed = 71;
        Keyring Ring(byte fill)
        {
            Assert.True(GossipKey.TryCreate(Enumerable.Repeat(fill, 16).ToArray(), out GossipKey key, out _));
            return new Keyring([key]);
        }

        var pool = new SimulatedPool(Seed);
        pool.AddMany(4, options => options with { Keyring = Ring(1) });
        Assert.True(pool.RunUntilAllSee(node => CountOf(node, MemberStatus.Alive) == 4, TimeSpan.FromMinutes(1)), Describe(pool, Seed));
        SimulatedNode stranger = pool.Add("stranger", options => options with { Keyring = Ring(2) });
        SimulatedNode naked = pool.Add("naked");

        OperationId join = pool.Join(stranger, pool.Nodes[0]);
        OperationId nakedJoin = pool.Join(naked, pool.Nodes[0]);
        pool.RunFor(TimeSpan.FromSeconds(30));

        Assert.Equal("No installed keys could decrypt the message", stranger.Completed[join]);
        Assert.Equal("Remote state is encrypted and encryption is not configured", naked.Completed[nakedJoin]);
        Assert.Equal(4, CountOf(pool.Nodes[0], MemberStatus.Alive));
    }

    /// <summary>The same seed must give the same run, or a failure could not be looked into.</summary>
    [Fact]
    public void Same_seed_replays_the_same_run()
    {
        static (long, string) Run(ulong seed)
        {
            var pool = new SimulatedPool(seed, new NetworkFaults { Loss = 0.2, DelayMax = TimeSpan.FromMilliseconds(300) });
            pool.AddMany(10);
            pool.RunFor(TimeSpan.FromSeconds(60));
            return (pool.PacketCount, string.Join('\n', pool.Nodes.Select(node => string.Join('\n', node.Log))));
        }

        Assert.Equal(Run(81), Run(81));
        Assert.NotEqual(Run(81), Run(82));
    }

    private static GossipNodeOptions RestartedLater(GossipNodeOptions options) =>
        SimulatedPool.Identified(options) with { StartedAt = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero) };

    private static GossipNodeOptions WithoutRoutineExchanges(GossipNodeOptions options) =>
        options with { Gossip = options.Gossip with { PushPullInterval = TimeSpan.FromDays(1) } };

    private static int CountOf(SimulatedNode node, MemberStatus status) => node.Core.Members().All.Count(m => m.Status == status);

    private static string Describe(SimulatedPool pool, ulong seed) =>
        $"seed {seed}, {pool.Now}:\n" + string.Join('\n', pool.Running.Select(node => $"{node}: {node.View()}\n  " + string.Join("\n  ", node.Log.TakeLast(6))));
}
