using K8sConsul.Clustering.Joining;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Agent.Tests.Lifecycle;

public sealed class ServerLossTests
{
    private static readonly Member _self = Members.Server("s1", "10.0.0.1");

    private readonly ServerLoss _loss = new("s1", "dc1");

    [Theory]
    [InlineData(MemberStatus.Alive, 3, false)]
    [InlineData(MemberStatus.Failed, 3, true)]
    [InlineData(MemberStatus.Left, 3, true)]
    [InlineData(MemberStatus.Failed, 0, true)]
    [InlineData(MemberStatus.Failed, 1, false)]
    public void A_server_looks_for_others_unless_it_sees_one_or_is_the_whole_cluster(MemberStatus other, int peers, bool isLost)
    {
        MemberList lan = Members.List(_self, Members.Server("s2", "10.0.0.2", other), Members.Client("c1", "10.0.1.1"));
        RaftConfiguration configuration = peers == 0
            ? RaftConfiguration.Empty
            : new(Enumerable.Range(1, peers).Select(i => new RaftServer(new ServerId($"id-s{i}"), $"10.0.0.{i}:8300")));
        Assert.Equal(isLost, _loss.HasLostLan(lan, configuration, cluster: null));
    }

    [Theory]
    [InlineData("000000000000000a", "new", false)]
    [InlineData("000000000000000b", "s2", true)]
    [InlineData(null, "s2", false)]
    [InlineData(null, "stray", true)]
    public void A_server_of_another_cluster_does_not_end_the_search(string? cluster, string name, bool isLost)
    {
        MemberList lan = Members.List(_self, Members.ServerOf(cluster, name));
        var peers = new RaftConfiguration(Enumerable.Range(1, 3).Select(i => new RaftServer(new ServerId($"id-s{i}"), $"s{i}:8300")));
        Assert.Equal(isLost, _loss.HasLostLan(lan, peers, new ClusterId(0xa)));
    }

    [Theory]
    [InlineData(MemberStatus.Alive, MemberStatus.Failed, false)]
    [InlineData(MemberStatus.Failed, MemberStatus.Failed, true)]
    [InlineData(MemberStatus.Left, MemberStatus.Failed, true)]
    [InlineData(MemberStatus.Left, MemberStatus.Left, false)]
    public void One_failed_datacenter_of_several_is_looked_for(MemberStatus first, MemberStatus second, bool isLost)
    {
        MemberList wan = Members.List(
            _self,
            Members.Server("a.dc2", "10.2.0.1", first, "dc2"),
            Members.Server("b.dc2", "10.2.0.2", second, "dc2"),
            Members.Server("a.dc3", "10.3.0.1", datacenter: "dc3"));
        Assert.Equal(isLost, _loss.HasLostWan(wan));
    }

    [Fact]
    public void The_last_other_datacenter_is_looked_for_even_after_gossip_has_forgotten_it()
    {
        Assert.False(_loss.HasLostWan(Members.List(_self)));
        Assert.False(_loss.HasLostWan(Members.List(_self, Members.Server("a.dc2", "10.2.0.1", datacenter: "dc2"))));
        Assert.True(_loss.HasLostWan(Members.List(_self)));
    }
}
