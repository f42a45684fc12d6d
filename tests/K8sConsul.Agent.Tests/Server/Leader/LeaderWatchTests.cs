using K8sConsul.Gossip;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Leader;

/// <summary>Elections with the ticks of the default <c>raft_multiplier</c>, while the leader's connections stay open.</summary>
public sealed class LeaderWatchTests
{
    private const int LeaseTicks = 50;
    private const int TimeoutTicks = 100;

    [Theory]
    [InlineData(MemberStatus.Alive, 30)]
    [InlineData(MemberStatus.Alive, 70)]
    [InlineData(MemberStatus.Failed, 70)]
    [InlineData(MemberStatus.Left, 70)]
    public async Task A_silent_leader_that_gossip_doubts_is_replaced_before_the_election_timeout(MemberStatus status, int doubtedAt)
    {
        await using TestCluster cluster = await StartAsync();
        TestPeer leader = await cluster.LeaderAsync();
        ulong term = leader.Host.View.Term;
        cluster.Network.Cut(leader.Id);
        await TickAsync(cluster, doubtedAt);

        await DoubtAsync(cluster, leader, status);
        await TickAsync(cluster, Math.Max(LeaseTicks - doubtedAt, 0) + 5);

        TestPeer successor = Assert.Single(cluster.Peers, peer => peer != leader && peer.Host.View.IsLeader);
        Assert.Equal(term + 1, successor.Host.View.Term);
    }

    [Theory]
    [InlineData(MemberStatus.Failed)]
    [InlineData(MemberStatus.Leaving)]
    public async Task A_leader_that_gossip_doubts_stays_while_it_answers(MemberStatus status)
    {
        await using TestCluster cluster = await StartAsync();
        TestPeer leader = await cluster.LeaderAsync();
        ulong term = leader.Host.View.Term;

        await DoubtAsync(cluster, leader, status);
        await TickAsync(cluster, 3 * TimeoutTicks);

        Assert.All(cluster.Peers, peer => Assert.Equal((leader.Id, term), (peer.Host.View.Leader, peer.Host.View.Term)));
    }

    private static Task<TestCluster> StartAsync() => TestCluster.StartAsync(configure: static options => options with
    {
        Raft = options.Raft with { HeartbeatTimeoutTicks = TimeoutTicks, ElectionTimeoutTicks = TimeoutTicks, LeaderLeaseTicks = LeaseTicks },
    });

    private static async Task TickAsync(TestCluster cluster, int ticks)
    {
        for (int i = 0; i < ticks; i++)
        {
            await cluster.Network.TickAsync();
        }
    }

    /// <summary>All servers learn of it within one tick. A member that is still alive is suspected.</summary>
    private static async Task DoubtAsync(TestCluster cluster, TestPeer leader, MemberStatus status)
    {
        MemberList lan = Members.List(Members.Server("leader", "10.0.0.1", status, id: leader.Id.Value));
        ServerGossip gossip = Members.Gossip(lan, status == MemberStatus.Alive ? ["leader"] : []);
        var directory = new GossipServerDirectory(gossip.Lan, "dc1");
        foreach (TestPeer peer in cluster.Peers)
        {
            using var stop = new CancellationTokenSource();
            await stop.EndAsync(new LeaderWatch(peer.Host, directory, gossip).RunAsync(stop.Token));
            await peer.Host.FinishRoundAsync().InTimeAsync();
        }
    }
}
