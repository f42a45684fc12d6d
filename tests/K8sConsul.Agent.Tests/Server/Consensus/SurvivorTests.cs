using System.Text;
using K8sConsul.Api;
using K8sConsul.Clustering.Serving;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Tests.Consensus;

/// <summary>A server that restarts while the others are down.</summary>
public sealed class SurvivorTests
{
    [Fact]
    public async Task It_serves_stale_reads_with_its_stored_tokens()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        var acl = new AclOptions { IsEnabled = true };
        using var disks = new TestDisks();
        string id = await FillAndStopAsync(await TestServer.ClusterAsync(disks: disks, acl: acl));
        await using TestServer survivor = await TestServer.StartAsync(id, acl: acl, disks: disks);
        var read = new ApiOperation("GET", ApiScope.Read, Permission.AnyToken, (request, _) =>
            new(ApiResponse.Text(200, $"{request.Authorizer.AccessorId} {survivor.Store.Current.KvGet("key").Entry?.Key}")));
        survivor.Serve(new ApiRouter([new ApiRoute("/v1/read", read)]));

        // A restarted server waits five seconds for a leader.
        Task<(int, string)> reading = ReadAsync("secret");
        await survivor.TickAsync((long)(TimeSpan.FromSeconds(5) / TestServer.Tick) + 1);

        Assert.Equal((200, "reader key"), await reading);
        Assert.Equal(403, (await ReadAsync("unknown")).Status);

        // DNS and the agent's own endpoints use these two.
        Assert.Equal(Verdict.Serve, await survivor.Gate.TryEnterAsync(new Demand(Need.StaleRead), stop).InTimeAsync());
        Assert.Equal("reader", (await survivor.Gate.FindAuthorizerAsync("secret", stop).InTimeAsync())?.AccessorId);

        async Task<(int Status, string Text)> ReadAsync(string token)
        {
            var request = new ApiRequest
            {
                Method = "GET",
                Path = "/v1/read",
                Query = ApiQuery.Parse("stale")!,
                Token = token,
                Source = new ApiSource("client", "dc1", "127.0.0.1"),
            };
            using ApiResponse response = await survivor.Api.InvokeAsync(request, stop).InTimeAsync();
            return (response.Status, Encoding.UTF8.GetString(response.Body.Span));
        }
    }

    /// <returns>The ID of the leader.</returns>
    private static async Task<string> FillAndStopAsync(List<TestServer> cluster)
    {
        try
        {
            TestServer leader = await TestServer.LeaderAsync(cluster);
            await leader.Raft.ApplyAsync(new AclSetCommand(new TokenRecord { AccessorId = "reader", SecretId = "secret" })).InTimeAsync();
            await leader.Raft.ApplyAsync(TestPeer.Put("key")).InTimeAsync();

            // A commit index is stored only along with a later entry.
            await leader.Raft.ApplyAsync(TestPeer.Put("later")).InTimeAsync();
            return leader.Id.Value!;
        }
        finally
        {
            foreach (TestServer server in cluster)
            {
                await server.DisposeAsync();
            }
        }
    }
}
