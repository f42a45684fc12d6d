using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>
/// The history of keys beside release 2.3. The writes are those that format version 11 applies differently, so servers of the two releases
/// would differ if one applied them in the new way before the version is raised.
/// </summary>
[FullTier(Part.Upgrades)]
public sealed class MixedHistoryTests : IDisposable
{
    private readonly Shell _shell = new(AgentProcess.Program);
    private int _round;

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task Servers_stay_equal_and_can_go_back_until_the_format_is_raised()
    {
        await using Cluster cluster = await Cluster.StartWithAsync(Release.BeforeRehearsals.Program, servers: 3, clients: 1);
        await cluster.WaitForVotersAsync();
        AgentProcess client = cluster.Clients[0];
        AgentProcess first = cluster.Servers[0];
        await RestartAsync(cluster, AgentProcess.Program, first);
        await LeadAsync(first);
        await client.PutAsync("kv-retention/app/", """{"Versions": 3}""");

        Assert.Equal(3, await UseHistoryAsync(cluster));
        Assert.Contains("older release", (await RunAsync(first, "operator raft raise-format")).Error, StringComparison.Ordinal);
        Assert.Contains("older release", (await RunAsync(client, "kv put -message=early app/port 1")).Error, StringComparison.Ordinal);

        await RestartAsync(cluster, AgentProcess.Program, cluster.Servers[1], cluster.Servers[2]);
        Assert.Equal(3, await UseHistoryAsync(cluster));
        Assert.Contains("wait for format version 11", (await RunAsync(first, "status")).Output, StringComparison.Ordinal);

        await RestartAsync(cluster, Release.BeforeRehearsals.Program, first);
        await LeadAsync(first);
        Assert.Equal(3, await UseHistoryAsync(cluster));

        await RestartAsync(cluster, AgentProcess.Program, first);
        Assert.Equal(0, (await RunAsync(first, "operator raft raise-format")).ExitCode);
        Assert.Equal(1, await UseHistoryAsync(cluster));
        Assert.Equal(0, (await RunAsync(client, "kv put -message=through-2.3 app/port 1")).ExitCode);
        Assert.Contains("through-2.3", (await RunAsync(client, "kv history app/port")).Output, StringComparison.Ordinal);
        Assert.Contains("; format version 12\n", (await RunAsync(first, "status")).Output, StringComparison.Ordinal);
        Assert.All(cluster.Servers, static server => Assert.DoesNotMatch("(?i)quarantin", server.Log));
    }

    /// <summary>Writes through the older client agent, rolls back, and compares the histories of all servers.</summary>
    /// <returns>How many versions three equal runs of a job have left.</returns>
    private async Task<int> UseHistoryAsync(Cluster cluster)
    {
        AgentProcess client = cluster.Clients[0];
        string folder = $"app/{++_round}/";
        for (int run = 0; run < 3; run++)
        {
            await client.PutAsync("txn", $$$"""
                [{"KV": {"Verb": "delete-tree", "Key": "{{{folder}}}"}},
                 {"KV": {"Verb": "set", "Key": "{{{folder}}}port", "Value": "ODA="}}]
                """);
        }

        int versions = (await VersionsAsync(client, folder + "port")).Count;
        using var body = new StringContent("""{"Behavior": "delete", "NodeChecks": []}""");
        using HttpResponseMessage created = await client.Http.PutAsync("/v1/session/create", body);
        string session = (string)JsonNode.Parse(await created.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["ID"]!;
        await client.PutKeyAsync($"{folder}worker?acquire={session}", "10.0.0.1");
        ulong good = (ulong)(await VersionsAsync(client, folder + "worker"))[0]!["Index"]!;
        await client.PutKeyAsync(folder + "port", "0");
        await client.PutAsync("session/destroy/" + session, string.Empty);

        ShellResult rollback = await RunAsync(client, $"kv rollback -recurse -to={good} {folder}");
        Assert.True(rollback.ExitCode == 0, rollback.Error);
        Assert.Equal("80", await client.Http.GetStringAsync($"/v1/kv/{folder}port?raw"));

        // The removal of a rule leaves a gap in the history, which the two format versions store differently.
        await client.PutAsync("kv-retention/" + folder, """{"Versions": 0}""");
        (await client.Http.DeleteAsync("/v1/kv-retention/" + folder)).EnsureSuccessStatusCode().Dispose();
        await Eventually.TrueAsync("all servers have the same rule", async () =>
        {
            string[] rules = await Task.WhenAll(cluster.Servers.Select(static one => one.Http.GetStringAsync("/v1/kv-retention/?stale")));
            return Array.TrueForAll(rules, rule => rule == rules[0]);
        });
        await Eventually.TrueAsync("all servers have the same history", async () =>
        {
            JsonArray[] histories = await Task.WhenAll(cluster.Servers.Select(static server => VersionsAsync(server, "?recurse&stale")));
            return Array.TrueForAll(histories, history => JsonNode.DeepEquals(history, histories[0]));
        });
        return versions;
    }

    private static async Task<JsonArray> VersionsAsync(AgentProcess agent, string target) =>
        JsonNode.Parse(await agent.Http.GetStringAsync("/v1/kv-history/" + target))!["Versions"]!.AsArray();

    private Task<ShellResult> RunAsync(AgentProcess agent, string command) =>
        _shell.RunAsync("consul " + command, ("CONSUL_HTTP_ADDR", $"{agent.Address}:{agent.HttpPort}"));

    internal static async Task RestartAsync(Cluster cluster, string program, params AgentProcess[] servers)
    {
        foreach (AgentProcess server in servers)
        {
            await server.KillAsync();
            server.Executable = program;
            await server.StartWithLeaderAsync();
            await cluster.WaitUntilWholeAsync();
            await cluster.WaitForVotersAsync();
        }
    }

    internal static Task LeadAsync(AgentProcess server) => Eventually.TrueAsync(
        $"{server.Name} leads",
        async () =>
        {
            JsonNode own = JsonNode.Parse(await server.Http.GetStringAsync("/v1/operator/raft/configuration"))!["Servers"]!.AsArray()
                .Single(peer => (string?)peer!["Address"] == server.RpcAddress)!;
            if (!(bool)own["Leader"]!)
            {
                (await server.Http.PostAsync($"/v1/operator/raft/transfer-leader?id={own["ID"]}", content: null)).Dispose();
            }

            return (bool)own["Leader"]!;
        },
        () => server.Log);
}
