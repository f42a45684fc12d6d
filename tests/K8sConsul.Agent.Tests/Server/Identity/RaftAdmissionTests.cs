using Grpc.Core;
using K8sConsul.Api.Memory;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Identity;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Identity;

/// <summary>
/// A leader without an ID writes to the server <c>s1</c>, which does not know it. Each other server of the pool is a word that says how it
/// responds when asked: its configuration has the leader ("yes"), lacks it ("no"), is "empty", or the server is "silent".
/// </summary>
public sealed class RaftAdmissionTests
{
    private const string Ours = "000000000000000a";

    private static readonly ServerId _leader = new("id-leader");

    [Theory]
    [InlineData("yes", true)]
    [InlineData("yes silent empty", true)]
    [InlineData("yes yes no", true)]
    [InlineData("yes no", false)]
    [InlineData("no", false)]
    [InlineData("silent", false)]
    public async Task A_follower_admits_it_if_most_of_the_members_that_respond_know_it(string members, bool isAdmitted)
    {
        await using var peer = new TestPeer("s1", new TestNetwork());
        peer.Host.Start();
        Member[] pool = Servers(members, cluster: null);
        IEnumerable<RaftServer> others = pool.Select(static member => new RaftServer(new ServerId(member.Tag("id")), member.Name));
        peer.Host.History.NoteConfiguration(new RaftConfiguration([peer.Server, .. others]));

        Assert.Equal(isAdmitted, await AdmitsAsync(peer, pool));
    }

    [Fact]
    public async Task A_leader_takes_no_members_word_for_it()
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        Member[] pool = Servers("yes", ConsulTags.NoCluster);
        peer.Host.History.NoteMember(new ServerId(pool[0].Tag("id")));

        Assert.False(await AdmitsAsync(peer, pool));
    }

    [Theory]
    [InlineData("a stray beside a cluster", "no no", "", false)]
    [InlineData("a stray beside a cluster of one", "no", "", false)]
    [InlineData("a cluster that is being rolled back", "yes yes", "", true)]
    [InlineData("a cluster of an earlier release", "", "silent silent", true)]
    [InlineData("the same beside a stray", "no", "silent silent", true)]
    public async Task An_empty_server_admits_it_unless_a_cluster_with_an_ID_comes_first_and_does_not_know_it(
        string scenario, string withId, string withoutId, bool isAdmitted)
    {
        await using var peer = new TestPeer("s1", new TestNetwork());
        peer.Host.Start();
        Member self = Members.ServerOf(ConsulTags.NoCluster, "s1");
        Member[] pool =
        [
            self with { Tags = self.Tags.SetItem(ConsulTags.Identity, "s1") },
            Members.ServerOf(null, "leader"),
            .. Servers(withId, Ours),
            .. Servers(withoutId, cluster: null),
        ];

        Assert.Equal((scenario, isAdmitted), (scenario, await AdmitsAsync(peer, pool)));
        Assert.Equal(isAdmitted, peer.Host.History.IsOrWasMember(_leader));
    }

    [Fact]
    public async Task A_server_that_is_still_loading_its_log_does_not_report_it_as_empty()
    {
        await using var peer = new TestPeer("s1", new TestNetwork());
        await peer.Storage.BootstrapAsync(new RaftConfiguration([peer.Server]));
        var memory = new MemoryBudget(new FakeHeap(192 * 1024 * 1024), TimeProvider.System);
        var endpoints = new RpcEndpoints(
            peer.Host, AdmissionOf(peer, []), reporter: null!, api: null!,
            memory, NullLogger<RpcEndpoints>.Instance, TestMetrics.New().Rpc)
        {
            Time = peer.Network.Time,
        };

        Task<PeersReply> reply = endpoints.Peers(new PeersRequest(), context: null!);
        peer.Host.Start();

        Assert.Equal(["s1"], (await reply.InTimeAsync()).Ids);
    }

    private static Member[] Servers(string responses, string? cluster) =>
        [.. responses.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select((word, i) => Members.ServerOf(cluster, $"{word}-{i}"))];

    private static async Task<bool> AdmitsAsync(TestPeer peer, Member[] pool)
    {
        var heartbeat = new Heartbeat(_leader, peer.Id, new Term(9), default, 0, 0);
        try
        {
            await AdmissionOf(peer, pool).RequireAsync(heartbeat, default, TestContext.Current.CancellationToken);
            return true;
        }
        catch (RpcException refusal) when (refusal.Status.Detail.Contains("not a member", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private static RaftAdmission AdmissionOf(TestPeer peer, Member[] members)
    {
        MemberList pool = Members.List(members);
        var directory = new GossipServerDirectory(() => pool, "dc1");
        return new RaftAdmission(peer.Host, directory, Respond, TimeProvider.System, NullLogger<RaftAdmission>.Instance);
    }

    private static Task<PeersReply> Respond(ServerParts server, CancellationToken cancellationToken) => server.Name.Split('-')[0] switch
    {
        "yes" => Task.FromResult(new PeersReply { Addresses = { "leader:8300" }, Ids = { _leader.ToString() } }),
        "no" => Task.FromResult(new PeersReply { Addresses = { "s1:8300" }, Ids = { "s1" } }),
        "empty" => Task.FromResult(new PeersReply()),
        _ => Task.FromException<PeersReply>(new RpcException(new Status(StatusCode.Unavailable, "connection refused"))),
    };
}
