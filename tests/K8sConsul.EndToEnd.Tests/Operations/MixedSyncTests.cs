namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary><c>consul kv sync</c> of this release beside servers and a client agent of release 2.4, which lack its check.</summary>
[FullTier(Part.Upgrades)]
public sealed class MixedSyncTests : IDisposable
{
    /// <summary>An older leader logs this verb as given, because the request has no field that it does not know.</summary>
    private const string RawCheck = """[{"KV": {"Verb": "check-settings", "Key": "none/"}}, {"KV": {"Verb": "set", "Key": "app/raw"}}]""";

    private readonly Shell _shell = new(AgentProcess.Program);

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task Syncs_leave_one_commit_on_all_servers_and_the_way_back_open()
    {
        await using Cluster cluster = await Cluster.StartWithAsync(Release.Previous.Program, servers: 3, clients: 1);
        await cluster.WaitForVotersAsync();
        await _shell.RunStrictAsync("""
            commit() { mkdir "$1"; printf "$2" >"$1/host"; printf "$3" >"$1/password"; }
            commit base db1 one; commit a db2 one; commit b db1 two
            """);
        AgentProcess first = cluster.Servers[0];
        await MixedHistoryTests.RestartAsync(cluster, AgentProcess.Program, first);
        foreach (AgentProcess leader in cluster.Servers[..2])
        {
            await MixedHistoryTests.LeadAsync(leader);
            await SyncInPairsAsync(cluster, statusOfCheck: 409);
        }

        await MixedHistoryTests.RestartAsync(cluster, AgentProcess.Program, cluster.Servers[1], cluster.Servers[2]);
        await SyncInPairsAsync(cluster, statusOfCheck: 409);
        await MixedHistoryTests.RestartAsync(cluster, Release.Previous.Program, first);
        await SyncInPairsAsync(cluster, statusOfCheck: 409);

        await MixedHistoryTests.RestartAsync(cluster, AgentProcess.Program, first);
        await first.PutAsync("operator/raft/raise-format", string.Empty);
        await SyncInPairsAsync(cluster, statusOfCheck: 200);
        Assert.All(cluster.Servers, static server => Assert.DoesNotMatch("(?i)quarantin", server.Log));
    }

    private async Task SyncInPairsAsync(Cluster cluster, int statusOfCheck)
    {
        AgentProcess client = cluster.Clients[0];
        for (int pair = 0; pair < 3; pair++)
        {
            await SyncAsync(client, "base");
            await Task.WhenAll(SyncAsync(client, "a"), SyncAsync(client, "b"));
            string stored = await client.Http.GetStringAsync("/v1/kv/app/host?raw")
                + await client.Http.GetStringAsync("/v1/kv/app/password?raw");
            Assert.Contains(stored, (string[])["db2one", "db1two"]);
        }

        using var body = new StringContent(RawCheck);
        using HttpResponseMessage response = await client.Http.PutAsync("/v1/txn", body);
        Assert.Equal(statusOfCheck, (int)response.StatusCode);

        // A server that has this key has also applied the transaction.
        await client.PutKeyAsync("last", Guid.NewGuid().ToString());
        string keys = await client.Http.GetStringAsync("/v1/kv/?recurse&consistent");
        foreach (AgentProcess server in cluster.Servers)
        {
            await Eventually.TrueAsync(
                $"{server.Name} has the leader's keys", async () => await server.Http.GetStringAsync("/v1/kv/?recurse&stale") == keys);
        }
    }

    private async Task SyncAsync(AgentProcess agent, string commit)
    {
        ShellResult result = await _shell.RunAsync(
            $"consul kv sync -prune {commit} app/", ("CONSUL_HTTP_ADDR", $"{agent.Address}:{agent.HttpPort}"));
        Assert.True(result.ExitCode == 0, result.Error);
    }
}
