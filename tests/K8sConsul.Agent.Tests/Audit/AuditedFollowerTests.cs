using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Server.Tests.Support;
using static K8sConsul.Agent.Tests.Acl.AclHttp;

namespace K8sConsul.Agent.Tests.Audit;

/// <summary>Which of two servers logs a request that one forwards to the other.</summary>
[Collection(nameof(IdleClock))]
public sealed class AuditedFollowerTests(IdleClock clock)
{
    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task A_write_at_a_follower_is_logged_by_the_first_server_whose_log_takes_it(bool followerAudits, bool followerExcludes)
    {
        using var directory = new TemporaryDirectory();
        var ofLeader = new AuditTrail(directory.Path, "leader");
        var ofFollower = new AuditTrail(directory.Path, "follower") { Excluded = followerExcludes ? "/v1/kv/" : "/v1/health/" };
        await using var leader = new ServerAgent(
            clock, "n1", AuditTrail.Acls, ofLeader.Settings, "bootstrap = true performance { raft_multiplier = 1 }");
        await using var follower = new ServerAgent(
            clock, "follower", AuditTrail.Acls, followerAudits ? ofFollower.Settings : string.Empty, "read_replica = true");
        follower.Token = Root;
        await leader.StartAsync([]);
        await follower.StartAsync([leader.GossipPort]);
        await clock.UntilAsync("the follower serves", async () => (await follower.CallAsync("GET", "/v1/acl/tokens")).Status == 200);
        string joining = $"""server = false retry_join = ["127.0.0.1:{leader.GossipPort}"]""";
        await using OurAgent client = await OurAgent.StartAsync([AuditTrail.Acls, joining, "node_name = \"c1\""], Root, clock: clock);

        Assert.Equal(200, (await follower.CallAsync("PUT", "/v1/kv/direct")).Status);
        await client.JsonAsync("PUT kv/forwarded");
        await client.UntilAsync("the overview says which servers audit", async () =>
            (await client.JsonAsync("GET operator/cluster"))["Servers"]!.AsArray().Count(static server => server!["Auditing"] is not null)
            == (followerAudits ? 2 : 1));
        await follower.StopAsync();
        await leader.StopAsync();

        (int, int) expected = followerAudits && !followerExcludes ? (2, 0) : (0, 2);
        Assert.Equal(expected, (ofFollower.Of("/v1/kv/direct").Length, ofLeader.Of("/v1/kv/direct").Length));
        Assert.Equal(2, ofFollower.Of("/v1/kv/forwarded").Length + ofLeader.Of("/v1/kv/forwarded").Length);
    }
}
