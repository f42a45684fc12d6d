using Grpc.Core;
using K8sConsul.Clustering.Identity;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Identity;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Identity;

/// <summary>The leader <c>s1</c> of a cluster of one, with gossip and the responses of other servers given by the test.</summary>
public sealed class IdentityTests
{
    private const string Ours = "000000000000000a";
    private const string Theirs = "000000000000000b";
    private const string Recovered = "000000000000000a.1.00000001";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Ours, "unreachable", null)]
    [InlineData(Theirs, "empty", "belongs to cluster " + Theirs)]
    [InlineData(ConsulTags.NoCluster, "empty", null)]
    [InlineData(ConsulTags.NoCluster, "forming", null)]
    [InlineData(ConsulTags.NoCluster, "data", "has data")]
    [InlineData(ConsulTags.NoCluster, "founding", "a cluster of its own")]
    [InlineData(ConsulTags.NoCluster, "founded", "a cluster of its own")]
    [InlineData(null, "empty", null)]
    [InlineData(null, "data", "has data")]
    [InlineData(null, "unreachable", "cannot be asked")]
    public async Task A_server_is_added_only_with_our_ID_or_an_empty_log(string? tag, string log, string? expected)
    {
        await using TestPeer leader = await LeaderAsync();
        Member newcomer = Members.ServerOf(tag, "new");
        var admission = new ServerAdmission(leader.Host.History, Directory(Own(Ours), newcomer), (_, _) => Respond(log));

        JoinObstacle? obstacle = await admission.FindObstacleAsync(Parts(newcomer), Token);

        Assert.Equal(expected is null, obstacle is null);
        Assert.Contains(expected ?? string.Empty, obstacle?.Reason ?? string.Empty, StringComparison.Ordinal);
        Assert.Equal(log is "unreachable" or "founding" or "founded" && expected is not null, obstacle?.RetryAfter is not null);
    }

    [Theory]
    [InlineData(Theirs, 1, true)]
    [InlineData(Theirs, 2, false)]
    [InlineData(Recovered, 1, false)]
    public async Task An_empty_server_is_left_to_a_cluster_that_is_as_large_or_newer(string other, int servers, bool isAdded)
    {
        await using TestPeer leader = await LeaderAsync();
        Member newcomer = Members.ServerOf(ConsulTags.NoCluster, "new");
        Member[] pool =
            [Own(Ours), Members.ServerOf(Ours, "s2"), .. Enumerable.Range(0, servers).Select(i => Members.ServerOf(other, $"x{i}"))];
        var admission = new ServerAdmission(leader.Host.History, Directory(pool), (_, _) => Respond("empty"));

        Assert.Equal(isAdded, await admission.FindObstacleAsync(Parts(newcomer), Token) is null);
    }

    [Fact]
    public async Task The_leader_assigns_an_ID_once_every_member_can_store_it()
    {
        await using TestPeer leader = await TestPeer.AloneAsync();
        await AddSecondServerAsync(leader);

        using var stop = new CancellationTokenSource();
        Task waiting = Assignment(leader, tagOfMember: null, "unreachable").RunAsync(stop.Token);
        await leader.Host.BarrierAsync();
        await leader.Host.BarrierAsync();
        Assert.Null(leader.Host.History.Id);
        await stop.EndAsync(waiting);

        await Assignment(leader, ConsulTags.NoCluster, "unreachable").RunAsync(Token).InTimeAsync();
        Assert.NotNull(leader.Host.History.Id);
    }

    [Theory]
    [InlineData("names s1", true)]
    [InlineData("data", false)]
    public async Task The_leader_takes_the_ID_of_a_member_only_if_that_member_is_still_in_its_cluster(string log, bool isTaken)
    {
        await using TestPeer leader = await TestPeer.AloneAsync();
        await AddSecondServerAsync(leader);

        await Assignment(leader, Theirs, log).RunAsync(Token).InTimeAsync();

        Assert.Equal(isTaken, leader.Host.History.Id == ClusterId.Parse(Theirs));
    }

    [Fact]
    public void Only_servers_with_another_ID_are_taken_out_of_the_pool()
    {
        MemberList pool = Members.List(
            Own(Ours), Members.ServerOf(Theirs, "stray"), Members.ServerOf(null, "old"), Members.Client("client", "10.0.0.9"));
        ClusterId? id = null;
        var strangers = new Strangers(() => pool, () => id, "dc1");
        Assert.Same(pool, strangers.MembersWithout());

        id = ClusterId.Parse(Ours);

        Assert.Equal(["client", "old", "s1"], strangers.MembersWithout().All.Select(static member => member.Name));
        Assert.Equal("stray", Assert.Single(strangers.Alive).Name);
    }

    [Fact]
    public void A_stranger_is_found_in_the_WAN_pool_too_but_only_once()
    {
        MemberList lan = Members.List(Own(Ours), Members.ServerOf(Theirs, "near"));
        Member[] wan = [Members.ServerOf(Theirs, "near") with { Name = "near.dc1" }, Members.ServerOf(Theirs, "far.dc1")];
        var strangers = new Strangers(() => lan, static () => ClusterId.Parse(Ours), "dc1")
        {
            Wan = () => [.. wan.Select(static member => new WideAreaMember(member, Coordinate: null))],
        };

        Assert.Equal(["near", "far.dc1"], strangers.Alive.Select(static server => server.Name));
    }

    private static async Task<TestPeer> LeaderAsync()
    {
        TestPeer leader = await TestPeer.AloneAsync();
        leader.Host.History.Adopt(ClusterId.Parse(Ours)!);
        return leader;
    }

    private static async Task AddSecondServerAsync(TestPeer leader)
    {
        var change = new ConfigurationChange(ConfigurationChangeKind.AddNonvoter, new ServerId("id-s2"), "s2:8300");
        await leader.Host.ChangeAsync(change, Token);
    }

    private static IdAssignment Assignment(TestPeer leader, string? tagOfMember, string log)
    {
        MemberList pool = Members.List(Own(ConsulTags.NoCluster), Members.ServerOf(tagOfMember, "s2"));
        var directory = new GossipServerDirectory(() => pool, "dc1");
        return new IdAssignment(leader.Host, leader.Id, directory, Members.Gossip(pool), (_, _) => Respond(log), TimeProvider.System);
    }

    private static Member Own(string? cluster)
    {
        Member member = Members.ServerOf(cluster, "s1");
        return member with { Tags = member.Tags.SetItem(ConsulTags.Identity, "s1") };
    }

    private static GossipServerDirectory Directory(params Member[] members)
    {
        MemberList pool = Members.List(members);
        return new GossipServerDirectory(() => pool, "dc1");
    }

    private static ServerParts Parts(Member member)
    {
        Assert.True(ServerParts.TryParse(member, out ServerParts parts));
        return parts;
    }

    private static PeersReply Forming(params string[] ids)
    {
        var configuration = new RaftConfiguration(ids.Select(static id => new RaftServer(new ServerId(id), id + ":8300")));
        return PeerReports.ToReply(PeerReport.Of(configuration, RaftBootstrap.Last));
    }

    private static Task<PeersReply> Respond(string log) => log switch
    {
        "empty" => Task.FromResult(new PeersReply()),
        "forming" => Task.FromResult(Forming("new", "s9")),
        "founded" => Task.FromResult(Forming("new")),
        "founding" => Task.FromResult(new PeersReply { Founding = true }),
        "data" => Task.FromResult(new PeersReply { Addresses = { "new:8300" }, Ids = { "new" } }),
        "names s1" => Task.FromResult(new PeersReply { Addresses = { "s1:8300" }, Ids = { "s1" } }),
        _ => Task.FromException<PeersReply>(new RpcException(new Status(StatusCode.Unavailable, "connection refused"))),
    };
}
