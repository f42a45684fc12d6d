using System.Net;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>A write needs the disks of a majority of the servers, and no more than those.</summary>
[FullTier(Part.Faults)]
public sealed class MajorityTests
{
    /// <summary>
    /// A killed process leaves its data in the page cache, so <see cref="FailoverTests"/> would pass without any flush. Here the flushes
    /// of two servers of three fail. If either skipped its flush, or responded before it, the write would succeed.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_write_that_only_one_server_can_flush_is_not_acknowledged(bool isLeaderHealthy)
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 3, clients: 0);
        await cluster.WaitForVotersAsync();
        AgentProcess leader = await cluster.LeaderAsync();
        AgentProcess healthy = isLeaderHealthy ? leader : cluster.Servers.First(server => server != leader);
        AgentProcess[] faulty = [.. cluster.Servers.Where(server => server != healthy)];
        await healthy.PutKeyAsync("flushed", "x");

        await using BackgroundProcess first = await FlushFault.FailAsync(faulty[0].ProcessId);
        await using BackgroundProcess second = await FlushFault.FailAsync(faulty[1].ProcessId);

        HttpRequestException refusal = await Assert.ThrowsAsync<HttpRequestException>(() => healthy.PutKeyAsync("unflushed", "x"));
        Assert.Equal(HttpStatusCode.InternalServerError, refusal.StatusCode);
        await Eventually.TrueAsync(
            () => (first.Log + second.Log).Contains(FlushFault.FailureMark, StringComparison.Ordinal), "a flush has failed");
    }

    [Fact]
    public async Task Five_servers_tolerate_the_loss_of_the_leader_and_a_follower()
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 5, clients: 0);
        await cluster.WaitForVotersAsync();
        AgentProcess leader = await cluster.LeaderAsync();
        await leader.PutKeyAsync("before", "x");

        await Task.WhenAll(leader.KillAsync(), cluster.Servers.First(server => server != leader).KillAsync());

        AgentProcess survivor = cluster.Servers.First(static server => server.IsRunning);
        await Eventually.TrueAsync(
            "a new leader acknowledges a write",
            async () =>
            {
                await survivor.PutKeyAsync("after", "x");
                return true;
            },
            () => survivor.Log);
        Assert.Equal("""["after","before"]""", (await survivor.Http.GetStringAsync("/v1/kv/?keys&consistent")).Trim());
    }
}
