namespace K8sConsul.Gossip.Tests.Simulation;

/// <summary>Pools in which a firewall drops the packets of the member n2, and passes its streams.</summary>
public sealed class BlockedUdpTests
{
    private static readonly TimeSpan _detection = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(2, true, false, UdpFault.NothingArrives)]
    [InlineData(3, true, false, UdpFault.NothingArrives)]
    [InlineData(3, false, true, UdpFault.NobodyResponds)]
    [InlineData(3, true, true, UdpFault.NothingArrives)]
    [InlineData(20, true, false, UdpFault.NothingArrives)]
    [InlineData(20, false, true, UdpFault.NobodyResponds)]
    public void Only_the_blocked_member_finds_a_fault_until_its_port_is_opened(int count, bool inbound, bool outbound, UdpFault fault)
    {
        SimulatedPool pool = Settled(count);
        SimulatedNode blocked = pool["n2"];

        pool.DropsPackets = (from, to) => (inbound && to == blocked) || (outbound && from == blocked);
        pool.RunFor(_detection);

        Assert.Equal(fault, blocked.Core.UdpFault);
        Assert.False(RunUntilFault(pool, pool.Nodes.Where(node => node != blocked)));
        Assert.Equal(fault, blocked.Core.UdpFault);

        pool.DropsPackets = null;
        pool.RunFor(TimeSpan.FromSeconds(3));

        Assert.Equal(UdpFault.None, blocked.Core.UdpFault);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(10)]
    public void Lost_packets_are_no_blocked_port(int count)
    {
        SimulatedPool pool = Settled(count);

        pool.Faults = new NetworkFaults { Loss = 0.2 };

        Assert.False(RunUntilFault(pool, pool.Nodes, ignored: UdpFault.Lossy));
        Assert.Contains(pool.Nodes.SelectMany(static node => node.Log), static line => line.Contains("UDP probes failed"));
    }

    [Theory]
    [InlineData(3, 0.3)]
    [InlineData(5, 0.15)]
    [InlineData(5, 0.3)]
    [InlineData(20, 0.3)]
    public void Only_the_member_with_a_bad_link_finds_the_loss_until_it_is_repaired(int count, double loss)
    {
        SimulatedPool pool = Settled(count);
        SimulatedNode lossy = pool["n2"];
        var random = new Random(1);

        pool.DropsPackets = (from, to) => (from == lossy || to == lossy) && random.NextDouble() < loss;
        pool.RunFor(TimeSpan.FromSeconds(90));

        Assert.Equal(UdpFault.Lossy, lossy.Core.UdpFault);
        Assert.False(RunUntilFault(pool, pool.Nodes.Where(node => node != lossy)));

        pool.DropsPackets = null;
        pool.RunFor(TimeSpan.FromSeconds(35));

        Assert.Equal(UdpFault.None, lossy.Core.UdpFault);
    }

    [Fact]
    public void A_firewall_that_other_members_bridge_is_no_loss()
    {
        SimulatedPool pool = Settled(9);

        pool.DropsPackets = static (from, to) => from.Number > 3 && to.Number > 3 && (from.Number <= 6) != (to.Number <= 6);

        Assert.False(RunUntilFault(pool, pool.Nodes));
    }

    [Fact]
    public void An_ordinary_loss_of_one_packet_in_two_hundred_is_no_fault()
    {
        SimulatedPool pool = Settled(10);

        pool.Faults = new NetworkFaults { Loss = 0.005 };

        Assert.False(RunUntilFault(pool, pool.Nodes));
    }

    [Fact]
    public void A_firewall_between_two_groups_shows_in_the_members_of_the_other_group()
    {
        SimulatedPool pool = Settled(6);

        pool.DropsPackets = static (from, to) => (from.Number <= 3) != (to.Number <= 3);

        Assert.False(RunUntilFault(pool, pool.Nodes));
        Assert.Equal(["n4", "n5", "n6"], pool["n1"].Core.TcpOnlyMembers.Order());

        pool.DropsPackets = null;
        pool.RunFor(_detection);

        Assert.Empty(pool["n1"].Core.TcpOnlyMembers);
    }

    [Fact]
    public void A_member_that_has_stopped_is_no_fault()
    {
        SimulatedPool pool = Settled(2);

        SimulatedPool.Kill(pool["n2"]);

        Assert.False(RunUntilFault(pool, pool.Nodes));
    }

    [Fact]
    public void The_fault_ends_when_nobody_is_left_to_probe()
    {
        SimulatedPool pool = Settled(2);
        pool.DropsPackets = (_, to) => to == pool["n2"];
        pool.RunFor(_detection);
        Assert.Equal(UdpFault.NothingArrives, pool["n2"].Core.UdpFault);

        SimulatedPool.Kill(pool["n1"]);
        pool.RunFor(TimeSpan.FromMinutes(2));

        Assert.Equal(UdpFault.None, pool["n2"].Core.UdpFault);
    }

    [Theory]
    [InlineData(1, "2/3 nodes reported success; no response from n2 at 10.0.0.2:8301")]
    [InlineData(2, "2/4 nodes reported success; no response from n2 at 10.0.0.2:8301, n3 at 10.0.0.3:8301")]
    public void A_keyring_operation_names_the_members_that_did_not_respond(int blockedCount, string error)
    {
        SimulatedPool pool = Settled(blockedCount + 2);
        pool.DropsPackets = (_, to) => to.Number > 1 && to.Number <= blockedCount + 1;

        Assert.Equal(error, ListKeys(pool).Error);
    }

    [Fact]
    public void A_keyring_operation_names_at_most_ten_members()
    {
        SimulatedPool pool = Settled(13);
        pool.DropsPackets = static (_, _) => true;

        KeyringAnswer answer = ListKeys(pool);

        Assert.Equal(12, answer.Missing.Count);
        Assert.EndsWith(", n7 at 10.0.0.7:8301 and 2 more", answer.Error);
    }

    private static SimulatedPool Settled(int count)
    {
        Assert.True(GossipKey.TryCreate(new byte[16], out GossipKey key, out _));
        var pool = new SimulatedPool(seed: 1);
        pool.AddSettled(count, options => options with { Keyring = new Keyring([key]) });
        return pool;
    }

    private static bool RunUntilFault(SimulatedPool pool, IEnumerable<SimulatedNode> nodes, UdpFault ignored = UdpFault.None) =>
        pool.RunUntil(
            pool.Now + TimeSpan.FromMinutes(5),
            () => nodes.Any(node => node.Core.UdpFault != UdpFault.None && node.Core.UdpFault != ignored));

    private static KeyringAnswer ListKeys(SimulatedPool pool)
    {
        OperationId operation = pool.Do(pool["n1"], static (node, now) => node.BeginKeyring(KeyringOperation.List, [], 0, now));
        pool.RunFor(TimeSpan.FromSeconds(10));
        return pool["n1"].KeyringAnswers[operation];
    }
}
