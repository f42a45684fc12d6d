using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.PreparedQueries;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Writes;

namespace K8sConsul.Server.Tests.PreparedQueries;

/// <summary>A server of a release without prepared queries stops at their first log entry, so that there must be none while it is a member.</summary>
public sealed class FirstQueryTests
{
    [Fact]
    public async Task The_first_query_waits_for_the_upgrade_of_all_servers()
    {
        string? obstacle = "server s2 is of an older release";
        int asked = 0;
        var log = new StoreLog();
        StateReader reader = log.NewReader();
        var formats = new FormatGate(log.Store, (_, _) =>
        {
            asked++;
            return ValueTask.FromResult<string?>(obstacle);
        });
        var endpoints = new PreparedQueryEndpoints(
            reader, TestWritePath.Behind(formats, log.Store, log), null!, TestMetrics.New().PreparedQueries);

        ApiRefusedException refusal = await Assert.ThrowsAsync<ApiRefusedException>(() => CreateAsync("a"));
        Assert.Equal((500, "prepared queries cannot be stored yet: server s2 is of an older release"), (refusal.Status, refusal.Message));
        Assert.Empty(log.Applied);

        obstacle = null;
        await CreateAsync("a");
        await CreateAsync("b");
        Assert.Equal((2, 2), (asked, log.Applied.Count));

        async Task CreateAsync(string name)
        {
            ApiRequest request = TestServer.Request("POST", "/v1/query", body: $$$"""{"Name":"{{{name}}}","Service":{"Service":"web"}}""");
            request.Authorizer = Authorizer.Unlimited;
            (await endpoints.CreateAsync(request, TestContext.Current.CancellationToken)).Dispose();
        }
    }

    [Fact]
    public async Task Servers_say_which_entries_they_can_read()
    {
        List<TestServer> cluster = await TestServer.ClusterAsync(2);
        await using TestServer leader = await TestServer.LeaderAsync(cluster);
        await using TestServer other = cluster.Single(server => server != leader);
        Assert.Null(await FindObstacleAsync(other.Address));
        Assert.Equal($"server {other.Id} is not known, and may be of an older release", await FindObstacleAsync(null));
        Assert.Equal(
            $"server {other.Id} is no longer at {leader.Address}, and may be of an older release", await FindObstacleAsync(leader.Address));

        await using RpcHost old = await FakePeers.StartAsync(new FakePeers.Healthy());
        Assert.Equal($"server {old.EndPoint} is of an older release; upgrade all servers first", await FindObstacleAsync(old.EndPoint.ToString()));

        await old.DisposeAsync();
        Assert.StartsWith($"server {old.EndPoint} does not answer, and may be of an older release: ", await FindObstacleAsync(old.EndPoint.ToString()), StringComparison.Ordinal);

        async Task<string?> FindObstacleAsync(string? address) =>
            await new EntryReaders(leader.Raft, leader.Id, leader.Pool, (_, _) => address)
                .FindObstacleAsync(FormatVersion.PreparedQueries, TestContext.Current.CancellationToken);
    }
}
