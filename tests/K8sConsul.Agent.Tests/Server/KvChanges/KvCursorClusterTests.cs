using K8sConsul.Agent.Tests.Support;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.KvChanges;

/// <summary>A cursor of key changes, in a cluster of whole agents.</summary>
[Collection(nameof(IdleClock))]
public sealed class KvCursorClusterTests(IdleClock clock)
{
    [Fact]
    public async Task A_cursor_outlasts_an_election_and_a_restart_but_not_a_restore()
    {
        await using var servers = new ServerAgents(clock);
        ServerAgent first = await servers.FormAsync(3);
        await clock.UntilAsync(() => servers.All.All(static one => one.Server.Raft.History.Id is not null), "all have the cluster ID");
        await first.CallAsync("PUT", "/v1/kv/app/a", "1");
        (_, byte[] snapshot) = await first.SendAsync("GET", "/v1/snapshot");
        string cursor = (await ChangesAsync(first, string.Empty)).Cursor;

        await first.StopAsync();
        ServerAgent second = await servers.LeaderAsync(except: first);
        await second.CallAsync("PUT", "/v1/kv/app/b", "2");
        ChangeReply afterElection = await ChangesAsync(second, cursor);
        Assert.Equal("+app/b", afterElection.Summary);

        ServerAgent leader = await servers.RestartAsync(first);
        ChangeReply afterRestart = await ChangesAsync(first, afterElection.Cursor + "&stale");
        Assert.Equal(string.Empty, afterRestart.Summary);

        Task<ChangeReply> waiting = ChangesAsync(first, afterRestart.Cursor + "&wait=10m");
        Assert.Equal(200, (await leader.SendAsync("PUT", "/v1/snapshot", snapshot)).Status);
        Assert.Equal("full +app/a", (await waiting).Summary);

        static async Task<ChangeReply> ChangesAsync(ServerAgent server, string since)
        {
            (int status, string text) = await server.CallAsync("GET", "/v1/kv-changes/app/?since=" + since);
            Assert.True(status == 200, text);
            return ChangeReply.Parse(text);
        }
    }
}
