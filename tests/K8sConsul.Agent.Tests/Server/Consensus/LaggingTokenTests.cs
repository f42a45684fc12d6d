using K8sConsul.Api;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Consensus;

/// <summary>A server that is behind its leader may still have tokens that were deleted.</summary>
public sealed class LaggingTokenTests
{
    private const string Authorize = "/v1/internal/acl/authorize";
    private const string Replication = "/v1/acl/replication";

    [Fact]
    public async Task The_leader_serves_an_open_route_only_if_it_uses_the_token()
    {
        using var disks = new TestDisks();
        List<TestServer> cluster = await TestServer.ClusterAsync(disks: disks, acl: new AclOptions { IsEnabled = true });
        try
        {
            TestServer leader = await TestServer.LeaderAsync(cluster);
            TestServer full = cluster.First(server => server != leader);
            cluster.ForEach(server => server.Serve(new([Naming(server, "POST", Authorize), Naming(server, "GET", Replication)])));
            Assert.Equal((200, full.Address), await full.CallAsync("POST", Authorize));

            disks[full.Id].IsFull = true;
            await leader.Raft.ApplyAsync(TestPeer.Put("large", new string('x', TestDisks.SegmentBytes))).InTimeAsync();
            await full.FallBehindAsync();

            Assert.Equal((200, leader.Address), await full.CallAsync("POST", Authorize));
            Assert.Equal((200, full.Address), await full.CallAsync("GET", Replication));
        }
        finally
        {
            foreach (TestServer server in cluster)
            {
                await server.DisposeAsync();
            }
        }
    }

    [Theory]
    [InlineData("/v1/acl/token/self")]
    [InlineData("/v1/acl/info/")]
    public void An_open_route_that_confirms_a_token_declares_that_it_uses_it(string path) =>
        Assert.True(ServerModules.RoutesForClients(new RouteSettings()).Single(route => route.Path == path).Find("GET")!.UsesToken);

    /// <summary>The product's operation, with a handler that tells which server has run it.</summary>
    private static ApiRoute Naming(TestServer server, string method, string path)
    {
        ApiOperation declared = ServerModules.RoutesForClients(new RouteSettings()).Single(route => route.Path == path).Find(method)!;
        return new ApiRoute(path, declared with { Handler = (_, _) => new(ApiResponse.Text(200, server.Address)) });
    }
}
