using K8sConsul.Api;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Dispatch;

public sealed class MaxStaleTests
{
    /// <summary>Method: after a tick without a heartbeat, a follower's data is milliseconds old, which a stale read tells.</summary>
    [Fact]
    public async Task An_answer_that_is_too_old_is_the_leader_s_instead()
    {
        List<TestServer> cluster = await TestServer.ClusterAsync(2);
        try
        {
            TestServer leader = await TestServer.LeaderAsync(cluster);
            TestServer follower = cluster.Single(server => server != leader);
            Assert.Equal(200, (await leader.CallAsync("PUT", "/v1/kv/a", body: "1")).Status);
            await Eventually.TrueAsync(() => follower.Raft.AppliedIndex == leader.Raft.AppliedIndex, "the follower has the key");
            for (int i = 0; i < 10; i++)
            {
                await follower.TickAsync();
                Assert.NotEqual("0", await AgeOf(follower, "stale"));
                Assert.NotEqual("0", await AgeOf(follower, "max_stale=1h"));
                Assert.Equal("0", await AgeOf(follower, "max_stale=1us"));
            }
        }
        finally
        {
            foreach (TestServer server in cluster)
            {
                await server.DisposeAsync();
            }
        }
    }

    /// <summary>A follower tells it also as long as it does not have the key.</summary>
    private static async Task<string> AgeOf(TestServer server, string query)
    {
        using ApiResponse answer = await server.Api.InvokeAsync(TestServer.Request("GET", "/v1/kv/a", query), TestContext.Current.CancellationToken);
        return answer.Headers.Single(header => header.Key == "X-Consul-Lastcontact").Value;
    }
}
