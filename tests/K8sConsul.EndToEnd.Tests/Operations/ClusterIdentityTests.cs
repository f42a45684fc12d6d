using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>Real servers with different histories meet. Each cluster must keep its data, its servers and its clients.</summary>
public sealed class ClusterIdentityTests : IAsyncLifetime
{
    private const string Stranger = "a server of another cluster is in the gossip pool";

    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-identity-").FullName;
    private readonly List<AgentProcess> _others = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in _others)
        {
            await agent.DisposeAsync();
        }

        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task After_a_rolling_upgrade_under_writes_a_stray_of_each_release_joins_and_no_write_fails() =>
        UpgradeAndMeetStraysAsync(Release.Previous);

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task A_cluster_gets_its_ID_in_a_rolling_upgrade_under_writes_and_refuses_a_stray_without_one() =>
        UpgradeAndMeetStraysAsync(Release.BeforeClusterIds);

    private async Task UpgradeAndMeetStraysAsync(Release earlier)
    {
        // With the delay, agents hand their work over before they stop, as those of the operator do.
        await using Cluster cluster = await Cluster.StartWithLauncherAsync(
            ["env", "K8SCONSUL_SHUTDOWN_DELAY=3s"],
            earlier.Program,
            servers: 3,
            clients: 1,
            "-hcl=leave_on_terminate = false");
        await cluster.WaitForVotersAsync();
        AgentProcess client = cluster.Clients[0];
        await RestartAsync(client, AgentProcess.Program);
        await using var load = new WriteLoad([client], "upgraded", connections: 2);
        load.Start();
        foreach (AgentProcess server in cluster.Servers)
        {
            await RestartAsync(server, AgentProcess.Program);
        }

        string id = await CommonIdAsync(client, cluster.Servers);
        AgentProcess stray = await StartAloneAsync("stray", AgentProcess.Program);
        AgentProcess oldStray = await StartAloneAsync("old-stray", earlier.Program);
        await RaiseTermAsync(oldStray);
        await JoinAsync(stray, cluster.Servers[0]);
        await LogsAsync(stray, Stranger);
        await JoinAsync(oldStray, cluster.Servers[0]);
        if (earlier == Release.BeforeClusterIds)
        {
            await LogsAsync(await cluster.LeaderAsync(), "it has data, and is not a member of this cluster");
            await Eventually.TrueAsync(
                () => cluster.Servers.Exists(server => server.Log.Contains("refusing the Raft messages", StringComparison.Ordinal)),
                "a server refuses the leader of the earlier release");
        }
        else
        {
            await LogsAsync(oldStray, Stranger);
            await LogsAsync(await cluster.LeaderAsync(), "server=" + oldStray.Name);
        }

        await load.NextAcknowledgementAsync();
        await load.StopAsync();

        Assert.Equal(0, load.Failed);
        Assert.Equal(3, (await PeersAsync(client)).Count);
        Assert.Equal(id, await CommonIdAsync(client, cluster.Servers));
        Assert.Contains("server-of-another-cluster", await client.Http.GetStringAsync("/v1/operator/cluster"), StringComparison.Ordinal);
        await stray.PutKeyAsync("still", "serving");
        foreach (AgentProcess server in cluster.Servers)
        {
            await Eventually.TrueAsync(
                $"{server.Name} has every write",
                async () => !load.Acknowledged.Except(await KeysAsync(server), StringComparer.Ordinal).Any());
            Assert.DoesNotContain(await KeysAsync(server), static key => key.StartsWith("of-", StringComparison.Ordinal));
        }

        async Task RestartAsync(AgentProcess agent, string program)
        {
            await agent.SignalAsync("TERM");
            agent.Executable = program;
            agent.Start();
            await cluster.WaitUntilWholeAsync();
            await cluster.WaitForVotersAsync();
        }
    }

    [Fact]
    [FullTier(Part.Faults)]
    public async Task Servers_that_leave_and_return_are_upgraded_and_rolled_back_and_the_cluster_keeps_its_ID()
    {
        await using Cluster cluster = await Cluster.StartWithAsync(Release.BeforeClusterIds.Program, servers: 3, clients: 0, "-rejoin");
        await cluster.WaitForVotersAsync();
        await cluster.Servers[0].PutKeyAsync("kept", "yes");
        await ReplaceAllAsync(AgentProcess.Program);
        string id = await CommonIdAsync(cluster.Servers[0], cluster.Servers);

        await ReplaceAllAsync(Release.BeforeClusterIds.Program);
        await ReplaceAllAsync(AgentProcess.Program);

        Assert.Equal(id, await CommonIdAsync(cluster.Servers[0], cluster.Servers));
        Assert.Equal("yes", await cluster.Servers[2].Http.GetStringAsync("/v1/kv/kept?raw"));

        async Task ReplaceAllAsync(string program)
        {
            foreach (AgentProcess server in cluster.Servers)
            {
                await server.PutAsync("agent/leave", string.Empty);
                await server.EndAsync();
                server.Executable = program;
                server.Start();
                await cluster.WaitUntilWholeAsync();
                await cluster.WaitForVotersAsync();
            }
        }
    }

    [Fact]
    public async Task The_servers_that_a_recovery_gave_up_return_as_strangers_and_the_client_follows_the_survivor()
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 3, clients: 1);
        AgentProcess client = cluster.Clients[0];
        AgentProcess survivor = cluster.Servers[0];
        string before = await CommonIdAsync(client, cluster.Servers);
        await Task.WhenAll(cluster.Servers.Select(static server => server.KillAsync()));
        await RecoverAsync(survivor);
        await HasLeaderAsync(survivor);
        await survivor.PutKeyAsync("of-survivor", "yes");

        cluster.Servers[1].Start();
        cluster.Servers[2].Start();
        await LogsAsync(survivor, Stranger);
        await LogsAsync(cluster.Servers[1], Stranger);
        await LogsAsync(client, "ignoring the servers of another cluster");
        await HasLeaderAsync(cluster.Servers[1]);

        Assert.StartsWith(before + ".1.", await CommonIdAsync(client, [survivor]), StringComparison.Ordinal);
        Assert.Equal([survivor.RpcAddress], await PeersAsync(client));
        Assert.Contains("of-survivor", await KeysAsync(client));
        Assert.DoesNotContain("of-survivor", await KeysAsync(cluster.Servers[1]));
    }

    [Fact]
    public async Task A_survivor_with_a_shorter_log_gets_the_data_of_the_other()
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 3, clients: 0, "-hcl=autopilot { cleanup_dead_servers = false }");
        AgentProcess ahead = await cluster.LeaderAsync();
        AgentProcess behind = cluster.Servers.First(server => server != ahead);
        await CommonIdAsync(ahead, cluster.Servers);
        await behind.KillAsync();
        await ahead.PutKeyAsync("late", "yes");
        await Task.WhenAll(cluster.Servers.Where(static server => server.IsRunning).Select(static server => server.KillAsync()));

        await RecoverAsync(ahead, behind);

        await Eventually.TrueAsync("both have the late write", async () => (await KeysAsync(behind)).Contains("late"), () => behind.Log);
        await behind.PutKeyAsync("after", "yes");
        Assert.Contains(".1.", await CommonIdAsync(ahead, [ahead, behind]), StringComparison.Ordinal);
    }

    [Fact]
    [FullTier(Part.Faults)]
    public async Task A_survivor_with_a_longer_log_refuses_a_cluster_that_went_on_without_it()
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 3, clients: 0, "-hcl=autopilot { cleanup_dead_servers = false }");
        AgentProcess ahead = await cluster.LeaderAsync();
        AgentProcess[] behind = [.. cluster.Servers.Where(server => server != ahead)];
        await CommonIdAsync(ahead, cluster.Servers);

        // The leader appends writes that nobody else gets.
        await Task.WhenAll(behind.Select(static server => server.SendSignalAsync("STOP")));
        await Task.WhenAll(Enumerable.Range(0, 50).Select(i => ahead.Http.PutAsync($"/v1/kv/lost/{i}", new StringContent("x"))));
        await Task.WhenAll(cluster.Servers.Select(static server => server.KillAsync()));
        await WritePeersAsync([.. cluster.Servers]);
        Array.ForEach(behind, static server => server.Start());
        await HasLeaderAsync(behind[0]);
        ahead.Start();

        await LogsAsync(ahead, "the survivors of the recovery have different logs");
        await behind[0].PutKeyAsync("after", "yes");
        Assert.Equal(["after"], await behind[0].Http.GetFromJsonAsync<List<string>>("/v1/kv/?keys"));
        Assert.All(cluster.Servers, static server => Assert.True(server.IsRunning));
    }

    [Fact]
    public async Task A_client_moves_to_a_rebuilt_cluster_and_stays_when_the_old_one_boots()
    {
        await using Cluster lost = await Cluster.StartAsync(servers: 1, clients: 1, "-hcl=leave_on_terminate = false");
        AgentProcess client = lost.Clients[0];
        string lostId = await CommonIdAsync(client, lost.Servers);
        await client.PutKeyAsync("of-lost", "yes");
        byte[] snapshot = await client.Http.GetByteArrayAsync("/v1/snapshot");

        // The server finds the pool again through this file, which it writes half a second after a join.
        string members = Path.Combine(lost.Servers[0].DataDirectory, "serf", "local.snapshot");
        await Eventually.TrueAsync(
            "the server remembers the client",
            async () => (await File.ReadAllTextAsync(members)).Contains("alive: " + client.Name, StringComparison.Ordinal),
            () => lost.Servers[0].Log);
        await lost.Servers[0].KillAsync();

        AgentProcess rebuilt = await StartAloneAsync("rebuilt", AgentProcess.Program);
        string id = await CommonIdAsync(rebuilt, [rebuilt]);
        (await rebuilt.Http.PutAsync("/v1/snapshot", new ByteArrayContent(snapshot))).EnsureSuccessStatusCode();
        await rebuilt.PutKeyAsync("of-rebuilt", "yes");
        await JoinAsync(client, rebuilt);
        await Eventually.TrueAsync("the client has moved", async () => (await KeysAsync(client)).Contains("of-rebuilt"), () => client.Log);

        lost.Servers[0].Start();
        await LogsAsync(rebuilt, Stranger);
        await client.SignalAsync("TERM");
        client.Start();
        await CommonIdAsync(client, lost.Servers);

        Assert.NotEqual(lostId, id);
        Assert.Equal(id, await CommonIdAsync(client, [rebuilt]));

        // If the client has heard of the old server first, it uses that one until the rebuilt one has named its leader.
        await Eventually.TrueAsync("the client is back", async () => (await KeysAsync(client)).Contains("of-rebuilt"), () => client.Log);
        Assert.Equal(["of-lost", "of-rebuilt"], await KeysAsync(client));
    }

    private async Task<AgentProcess> StartAloneAsync(string name, string program)
    {
        var server = new AgentProcess(name, _directory, "-server", "-bootstrap-expect=1") { Executable = program };
        _others.Add(server);
        await server.StartWithLeaderAsync();
        await server.PutKeyAsync("of-" + name, "yes");
        return server;
    }

    /// <summary>Each start is an election, so the stray's messages then have a higher term than the cluster's.</summary>
    private static async Task RaiseTermAsync(AgentProcess server)
    {
        for (int i = 0; i < 8; i++)
        {
            await server.KillAsync();
            await server.StartWithLeaderAsync();
        }
    }

    private static async Task RecoverAsync(params AgentProcess[] survivors)
    {
        await WritePeersAsync(survivors);
        Array.ForEach(survivors, static survivor => survivor.Start());
    }

    private static async Task WritePeersAsync(AgentProcess[] survivors)
    {
        IEnumerable<string> peers = survivors.Select(static survivor =>
            $$"""{"id": "{{File.ReadAllText(Path.Combine(survivor.DataDirectory, "node-id"))}}", "address": "{{survivor.RpcAddress}}"}""");
        string content = $"[{string.Join(',', peers)}]";
        foreach (AgentProcess survivor in survivors)
        {
            await File.WriteAllTextAsync(Path.Combine(survivor.DataDirectory, "raft", "peers.json"), content);
        }
    }

    /// <summary>Waits until an agent sees the servers alive with one and the same ID, and each server has stored it.</summary>
    private static Task<string> CommonIdAsync(AgentProcess observer, IReadOnlyList<AgentProcess> servers) => Eventually.GetAsync(
        "the servers have one cluster ID",
        async () =>
        {
            JsonArray members = (await observer.Http.GetFromJsonAsync<JsonArray>("/v1/agent/members"))!;
            string?[] ids = [.. servers.Select(server => TagOf(members, server)).Distinct(StringComparer.Ordinal)];
            bool isStored = servers.All(static server => File.Exists(Path.Combine(server.DataDirectory, "raft", "cluster-id")));
            return isStored && ids is [{ } id and not "none"] ? id : null;
        },
        () => observer.Log);

    private static string? TagOf(JsonArray members, AgentProcess server) =>
        (string?)members
            .FirstOrDefault(member => (string?)member!["Name"] == server.Name && (int?)member["Status"] == 1)?["Tags"]?["cluster"];

    private static Task JoinAsync(AgentProcess agent, AgentProcess other) => agent.PutAsync("agent/join/" + other.LanAddress, string.Empty);

    private static Task LogsAsync(AgentProcess agent, string text) => Eventually.TrueAsync(
        $"{agent.Name} logs '{text}'", () => Task.FromResult(agent.Log.Contains(text, StringComparison.Ordinal)), () => agent.Log);

    private static Task HasLeaderAsync(AgentProcess agent) => Eventually.TrueAsync(
        $"{agent.Name} has a leader", async () => (await agent.Http.GetStringAsync("/v1/status/leader")).Contains(':'), () => agent.Log);

    private static async Task<List<string>> PeersAsync(AgentProcess agent) =>
        await agent.Http.GetFromJsonAsync<List<string>>("/v1/status/peers") ?? [];

    private static async Task<List<string>> KeysAsync(AgentProcess agent)
    {
        using HttpResponseMessage response = await agent.Http.GetAsync("/v1/kv/?keys&stale");
        return response.IsSuccessStatusCode ? (await response.Content.ReadFromJsonAsync<List<string>>())! : [];
    }
}
