namespace K8sConsul.Gossip.Tests.Simulation;

/// <summary>Two machines with one node ID, in a pool of three servers (n1 to n3) and some clients. The original is n4.</summary>
public sealed class CloneSimulationTests
{
    private const string Id = "id-n4";

    public static MatrixTheoryData<string, int> Clones { get; } = new(["n4", "copy"], [2, 3, 4, 5, 6, 7, 8]);

    [Theory]
    [SearchedData("n4", 1)]
    [SearchedData("copy", 1)]
    [MemberData(nameof(Clones))]
    [InlineData("n4", 137079063)]
    public void A_clone_is_refused_until_the_original_stops_responding(string name, int seed)
    {
        SimulatedPool pool = Gather(seed);
        SimulatedNode original = pool["n4"];
        SimulatedNode clone = pool.Add(name, Agent(Id));
        pool.Join(clone, pool.Nodes[seed % 6]);
        pool.RunFor(TimeSpan.FromMinutes(3));

        Assert.Equal(new IdentityConflict("n4", original.Address, IsRefused: true), clone.Core.Conflict);
        AssertUndisturbed(pool, original, clone);

        SimulatedPool.Kill(original);
        int CountOfInformed() => pool.Running.Count(node => HoldersAt(node).SequenceEqual([clone.Address]));
        Assert.True(pool.RunUntil(pool.Now + TimeSpan.FromSeconds(20), () => CountOfInformed() >= 4), "most members list the clone");

        // Gossip can miss a member, which then hears of the clone in its next routine exchange.
        AssertSoonHolds(pool, clone, seconds: 31);
        pool.RunFor(TimeSpan.FromMinutes(2));
        AssertSoonHolds(pool, clone, seconds: 0);
        Assert.Equal(6, clone.Core.Members().All.Count(member => member.Status == MemberStatus.Alive));
    }

    [Theory]
    [SearchedData("n4", 1)]
    [SearchedData("copy", 1)]
    [MemberData(nameof(Clones))]
    public void A_clone_that_leaves_does_not_take_the_original_along(string name, int seed)
    {
        SimulatedPool pool = Gather(seed);
        SimulatedNode original = pool["n4"];
        SimulatedNode clone = pool.Add(name, Agent(Id));
        pool.Join(clone, pool["n1"]);
        pool.RunFor(TimeSpan.FromSeconds(10));

        OperationId leave = pool.Do(clone, (core, now) => core.BeginLeave(now));
        pool.RunFor(TimeSpan.FromSeconds(30));

        Assert.Null(clone.Completed[leave]);
        AssertUndisturbed(pool, original, clone);
    }

    [Theory]
    [SearchedData("n4", 1)]
    [SearchedData("copy", 1)]
    [MemberData(nameof(Clones))]
    public void A_clone_does_not_turn_the_leave_of_the_original_into_a_failure(string name, int seed)
    {
        SimulatedPool pool = Gather(seed);
        SimulatedNode original = pool["n4"];
        SimulatedNode clone = pool.Add(name, Agent(Id));
        pool.Join(clone, pool["n1"]);
        pool.RunFor(TimeSpan.FromSeconds(10));

        pool.Do(original, (core, now) => core.BeginLeave(now));
        pool.RunFor(TimeSpan.FromSeconds(10));

        Assert.DoesNotContain(clone.Log, line => line.Contains("Refuting an older leave intent", StringComparison.Ordinal));
        Assert.Equal([MemberEventKind.Join, MemberEventKind.Leave], EventsOfId(pool["n1"]).Select(change => change.Kind));
    }

    /// <summary>The merge rule refuses a pool that lists two members with one ID.</summary>
    [Fact]
    public void A_clone_keeps_nobody_else_from_joining()
    {
        SimulatedPool pool = Gather(seed: 1);
        pool.Join(pool.Add("copy", Agent(Id)), pool["n1"]);
        pool.RunFor(TimeSpan.FromSeconds(5));

        SimulatedNode late = pool.Add("late", Agent("id-late"));
        OperationId join = pool.Join(late, pool["n1"]);
        pool.RunFor(TimeSpan.FromSeconds(1));

        Assert.Null(late.Completed[join]);
    }

    [Theory]
    [InlineData("n4", false)]
    [InlineData("renamed", false)]
    [InlineData("renamed", true)]
    public void A_restarted_agent_waits_for_one_suspicion_and_is_never_refused(string name, bool keepsAddress)
    {
        SimulatedPool pool = Gather(seed: 1);
        SimulatedNode before = pool["n4"];
        SimulatedPool.Kill(before);
        SimulatedNode after = pool.Add(name, Agent(Id), address: keepsAddress ? before.Address : null);
        pool.Join(after, pool["n1"]);

        Assert.False(pool.RunUntil(pool.Now + TimeSpan.FromSeconds(5), () => after.Core.Conflict is { IsRefused: true }));
        AssertSoonHolds(pool, after, seconds: 1);
        Assert.Equal(MemberStatus.Alive, after.StatusOf("n1"));
    }

    /// <summary>The clone's half is the larger one, and the original's has two of the three servers.</summary>
    [Theory]
    [SearchedData("n4", 1)]
    [SearchedData("copy", 1)]
    [MemberData(nameof(Clones))]
    [InlineData("n4", 313713285)]
    public void When_two_halves_meet_the_node_that_most_servers_know_stays(string name, int seed)
    {
        SimulatedPool pool = Gather(seed);
        SimulatedNode original = pool["n4"];
        SimulatedNode[] half = [pool["n1"], pool["n2"], original];
        SimulatedNode clone = AddCloneApartFrom(half, pool, name);

        pool.Partition = null;
        Assert.False(pool.RunUntil(pool.Now + TimeSpan.FromMinutes(5), () => original.Core.Conflict is { IsRefused: true }));

        Assert.True(clone.Core.Conflict is { IsRefused: true });
        Assert.All(pool.Nodes.Where(node => node != clone), node => Assert.Equal([original.Address], HoldersAt(node)));
        Assert.All(half, node => Assert.All(EventsOfId(node), change => Assert.Equal(MemberEventKind.Join, change.Kind)));
    }

    /// <summary>The halves reconnect after 30 seconds. Left to itself, the loser often needs several routine exchanges more.</summary>
    [Fact]
    public void The_winner_of_a_vote_tells_the_loser() => Assert.All(Enumerable.Range(1, 20), static seed =>
    {
        SimulatedPool pool = Gather(seed);
        SimulatedNode clone = AddCloneApartFrom([pool["n1"], pool["n2"], pool["n4"]], pool, "n4");

        pool.Partition = null;
        pool.RunFor(TimeSpan.FromSeconds(40));

        Assert.True(clone.Core.Conflict is { IsRefused: true });
    });

    [Fact]
    public void A_vote_does_not_merge_two_pools_whose_join_was_refused()
    {
        SimulatedPool pool = Gather(seed: 1, count: 4);
        SimulatedNode stranger = pool.Add("stranger", Agent("id-stranger"));
        SimulatedNode clone = pool.Add("copy", Agent(Id));
        pool.Join(clone, stranger);
        pool.RunFor(TimeSpan.FromSeconds(10));

        OperationId join = pool.Join(clone, pool["n4"]);
        pool.RunFor(TimeSpan.FromMinutes(3));

        Assert.NotNull(clone.Completed[join]);
        Assert.True(clone.Core.Conflict is { IsRefused: true });
        Assert.Equal("n1:alive n2:alive n3:alive n4:alive", pool["n1"].View());
        Assert.Null(clone.Core.Members().Find("n1"));
    }

    [Theory]
    [SearchedData("n4", 1)]
    [SearchedData("copy", 1)]
    [MemberData(nameof(Clones))]
    public void Of_three_clones_that_boot_together_one_stays(string name, int seed)
    {
        SimulatedPool pool = Gather(seed, count: 3);
        SimulatedNode[] clones = [.. Enumerable.Range(0, 3).Select(i => pool.Add(name == "n4" ? name : name + i, Agent(Id)))];
        foreach ((SimulatedNode clone, SimulatedNode server) in clones.Zip(pool.Nodes))
        {
            pool.Join(clone, server);
        }

        // A clone that one server has admitted meets its rivals only in a routine exchange with another, which it picks at random.
        pool.RunFor(TimeSpan.FromMinutes(10));
        int changes = pool.Nodes.Sum(node => node.MemberEvents.Count);
        pool.RunFor(TimeSpan.FromMinutes(3));

        SimulatedNode winner = Assert.Single(clones, clone => clone.Core.Conflict is not { IsRefused: true });
        Assert.All(pool.Nodes.Take(3), server => Assert.Equal([winner.Address], HoldersAt(server)));
        Assert.Equal(changes, pool.Nodes.Sum(node => node.MemberEvents.Count));
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("copy")]
    public void Without_a_third_member_the_node_that_joins_is_refused(string name)
    {
        SimulatedPool pool = Gather(seed: 1, count: 1);
        SimulatedNode original = pool["n1"];
        SimulatedNode clone = pool.Add(name, Agent("id-n1"));
        pool.Join(clone, original);
        pool.RunFor(TimeSpan.FromMinutes(1));

        Assert.Null(original.Core.Conflict);
        Assert.True(clone.Core.Conflict is { IsRefused: true });
    }

    /// <summary>Such members admit both names, so their lists do not say who came first. The clone's address would win a tie.</summary>
    [Fact]
    public void Among_members_of_an_earlier_release_the_newcomer_withdraws()
    {
        var pool = new SimulatedPool(seed: 1);
        SimulatedNode server = pool.Add("n1", options => Agent("id-n1")(options) with { IdentityTag = string.Empty });
        SimulatedNode original = pool.Add("n4", Agent(Id));
        pool.Join(original, server);
        pool.RunFor(TimeSpan.FromSeconds(10));
        SimulatedNode clone = pool.Add("copy", Agent(Id), address: server.Address with { Port = 9301 });
        pool.Join(clone, server);

        Assert.False(pool.RunUntil(pool.Now + TimeSpan.FromMinutes(3), () => original.Core.Conflict is { IsRefused: true }));
        Assert.True(clone.Core.Conflict is { IsRefused: true });
        Assert.Equal([original.Address], HoldersAt(server));
    }

    [Fact]
    public void Servers_of_two_datacenters_may_have_one_id()
    {
        var pool = new SimulatedPool(seed: 1);
        pool.AddMany(3, options => Agent(Id, datacenter: "dc-" + options.Name)(options) with { MergeRule = null });
        pool.RunFor(TimeSpan.FromMinutes(1));

        Assert.All(pool.Nodes, node => Assert.Equal("n1:alive n2:alive n3:alive", node.View()));
    }

    private static SimulatedPool Gather(int seed, int count = 6)
    {
        var pool = new SimulatedPool((ulong)seed);
        pool.AddMany(count, options => Agent("id-" + options.Name)(options));
        pool.RunFor(TimeSpan.FromSeconds(30));
        return pool;
    }

    /// <summary>Cuts the original's half off from the rest of the pool, which then admits a clone.</summary>
    private static SimulatedNode AddCloneApartFrom(SimulatedNode[] half, SimulatedPool pool, string name)
    {
        pool.Partition = (one, other) => half.Contains(one) != half.Contains(other);
        SimulatedNode clone = pool.Add(name, Agent(Id));
        pool.Join(clone, pool["n3"]);
        pool.RunFor(TimeSpan.FromMinutes(2));
        Assert.Equal([clone.Address], HoldersAt(pool["n3"]));
        return clone;
    }

    private static Func<GossipNodeOptions, GossipNodeOptions> Agent(string id, string datacenter = "dc1") => options =>
    {
        var tags = new ConsulTags { Datacenter = datacenter, NodeId = id, Build = "1.22.0:" };
        return options with
        {
            Tags = options.Name is "n1" or "n2" or "n3" ? tags.ForServer(8300, false, 3, 8302, false) : tags.ForClient(),
            MergeRule = ConsulMergeRules.Lan(datacenter, id, options.Name),
            IdentityTag = ConsulTags.Identity,
            IdentityScopeTag = "dc",
            IsPreferredWitness = static member => member["role"] == ConsulTags.ServerRole,
        };
    };

    private static MemberAddress[] HoldersAt(SimulatedNode node) =>
        [.. node.Core.Members().All.Where(member => member.Status == MemberStatus.Alive && member.Tag("id") == Id).Select(m => m.Address)];

    private static IEnumerable<MemberEvent> EventsOfId(SimulatedNode node) =>
        node.MemberEvents.Where(change => change.Member.Tag("id") == Id);

    /// <summary>The join of the original is all that anybody has heard of the ID.</summary>
    private static void AssertUndisturbed(SimulatedPool pool, SimulatedNode original, SimulatedNode clone)
    {
        Assert.False(original.Core.Conflict is { IsRefused: true });
        foreach (SimulatedNode node in pool.Nodes.Where(node => node != clone))
        {
            Assert.Equal([original.Address], HoldersAt(node));
            Assert.Single(EventsOfId(node));
        }
    }

    private static void AssertSoonHolds(SimulatedPool pool, SimulatedNode holder, int seconds) => Assert.True(
        pool.RunUntilAllSee(node => HoldersAt(node).SequenceEqual([holder.Address]), TimeSpan.FromSeconds(seconds)),
        string.Join('\n', pool.Running.Select(node => $"{node}: {node.View()}\n  " + string.Join("\n  ", node.Log.TakeLast(6)))));
}
