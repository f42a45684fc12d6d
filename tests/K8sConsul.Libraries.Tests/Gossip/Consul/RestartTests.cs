using System.Net;
using K8sConsul.Gossip.Tests.Simulation;

namespace K8sConsul.Gossip.Tests.Consul;

/// <summary>Announced restarts.</summary>
public sealed class RestartTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData("node", "30s", 30)]
    [InlineData("node", "1000h", 300)]
    [InlineData("node", "-1s", 0)]
    [InlineData("node", "soon", 0)]
    [InlineData("consul", "30s", 0)]
    public void The_grace_is_bounded_and_only_for_clients(string role, string announced, int seconds)
    {
        Member member = Stopping(Client("a"));
        member = member with { Tags = member.Tags.SetItem("role", role).SetItem("restart_grace", announced) };
        Assert.Equal(TimeSpan.FromSeconds(seconds), RestartTags.GraceOf(member));
    }

    [Fact]
    public void A_grace_that_is_advertised_counts_only_once_the_member_is_stopping()
    {
        var tags = new ConsulTags { Datacenter = "dc1", NodeId = "id", Build = "1.8.7:", RestartGrace = Grace };
        Member member = Client("a") with { Tags = tags.ForClient() };
        Assert.Equal((Grace, TimeSpan.Zero), (RestartTags.AdvertisedGrace(member), RestartTags.GraceOf(member)));
    }

    [Fact]
    public void Each_announcement_gets_its_grace_once()
    {
        var tracker = new RestartTracker();
        Member member = Stopping(Client("a"));
        Assert.Equal(Grace, tracker.GraceEnd(member, TimeSpan.Zero));
        tracker.Prune(MemberList.From(1, [member]));
        Assert.Null(tracker.GraceEnd(member, Grace));
        Assert.Equal(Grace * 2, tracker.GraceEnd(Stopping(member, at: 1), Grace));
    }

    [Theory]
    [InlineData("first", "first", true)]
    [InlineData("first", "second", false)]
    [InlineData("", "", false)]
    public void Outdated_tags_of_the_run_that_has_stopped_do_not_end_its_grace(string stopped, string seen, bool keepsGrace)
    {
        static Member OfRun(string run) => Client("a") with { Tags = Client("a").Tags.SetItem(RestartTags.Run, run) };
        var tracker = new RestartTracker();
        tracker.GraceEnd(Stopping(OfRun(stopped)), TimeSpan.Zero);

        tracker.Prune(MemberList.From(1, [OfRun(seen)]));

        Assert.Equal(keepsGrace ? Grace : null, tracker.GraceEnd(OfRun(seen), TimeSpan.FromSeconds(1)));
        Assert.Null(tracker.GraceEnd(OfRun(seen), Grace));
    }

    [Theory]
    [InlineData("b", "e")]
    [InlineData("f", "a")]
    public void The_next_running_member_with_a_registrator_stands_in(string restarting, string expected)
    {
        MemberList members = MemberList.From(1,
        [
            Client("a"), Stopping(Client("b")), Client("c") with { Status = MemberStatus.Failed },
            Client("d") with { Tags = GossipTags.Empty }, Client("e"), Stopping(Client("f")),
        ]);
        Assert.Equal(expected, RestartTags.StandInFor(members.Find(restarting)!, members)?.Name);
    }

    /// <summary>A member that has only heard of the leave exchanges state with one that already knows the new address.</summary>
    [Fact]
    public void Old_news_of_a_leave_does_not_fail_a_member_that_is_back_at_another_address()
    {
        var pool = new SimulatedPool(seed: 1);
        pool.AddMany(3);
        pool.RunFor(TimeSpan.FromSeconds(10));
        (SimulatedNode server, SimulatedNode behind, SimulatedNode old) = (pool.Nodes[0], pool.Nodes[1], pool.Nodes[2]);
        pool.Do(old, static (core, now) => core.BeginLeave(now));
        pool.RunFor(TimeSpan.FromSeconds(10));
        SimulatedPool.Kill(old);
        server.MemberEvents.Clear();

        pool.Join(pool.Add(old.Core.Name, address: new MemberAddress(IPAddress.Parse("10.9.9.9"), 8301)), server);
        pool.RunFor(TimeSpan.FromMilliseconds(20));
        Assert.Equal((MemberStatus.Alive, MemberStatus.Left), (server.StatusOf(old.Core.Name), behind.StatusOf(old.Core.Name)));
        pool.Join(behind, server);
        pool.RunFor(TimeSpan.FromMinutes(2));

        Assert.Equal([MemberEventKind.Join], server.MemberEvents.Select(happened => happened.Kind));
        Assert.All(pool.Running, node => Assert.Equal(MemberStatus.Alive, node.StatusOf(old.Core.Name)));
    }

    /// <summary>A server's pod is replaced. It counts as ready once the leader reaches it, and may then be the next leader.</summary>
    [Fact]
    [Searched]
    public void When_one_member_accepts_a_new_address_the_others_follow_at_once()
    {
        var elsewhere = new MemberAddress(IPAddress.Parse("10.9.9.9"), 8301);
        int late = 0;
        foreach (ulong seed in FreshSeed.RangeOr(1, count: 300))
        {
            var pool = new SimulatedPool(seed);
            pool.AddMany(6, SimulatedPool.Identified);
            pool.RunFor(TimeSpan.FromSeconds(20));
            SimulatedPool.Kill(pool.Nodes[2]);
            pool.RunFor(TimeSpan.FromSeconds(2));
            SimulatedNode[] others = [.. pool.Running];
            SimulatedNode moved = pool.Add(pool.Nodes[2].Core.Name, SimulatedPool.Identified, address: elsewhere);
            pool.Join(moved, others[0]);
            pool.Join(moved, others[1]);

            Assert.True(pool.RunUntil(pool.Now + TimeSpan.FromSeconds(30), () => others.Any(Follows)));
            late += pool.RunUntilAllSee(Follows, TimeSpan.FromSeconds(1)) ? 0 : 1;
            pool.RunFor(TimeSpan.FromMinutes(1));
            Assert.All(others, node => Assert.True(Follows(node), $"seed {seed}"));

            bool Follows(SimulatedNode node) =>
                node.Core.Members().Find(moved.Core.Name) is { Status: MemberStatus.Alive } member && member.Address == elsewhere;
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"{late} of 300 took more than a second");
        Assert.InRange(late, 0, 15);
    }

    private static Member Client(string name) => new()
    {
        Name = name,
        Address = new MemberAddress(IPAddress.Loopback, 8301),
        Status = MemberStatus.Alive,
        Tags = new ConsulTags { Datacenter = "dc1", NodeId = name, Build = "1.8.7:", HasRegistrator = true }.ForClient(),
    };

    private static Member Stopping(Member member, long at = 0) =>
        member with { Tags = RestartTags.Announce(member, Grace, DateTimeOffset.FromUnixTimeSeconds(at)) };
}
