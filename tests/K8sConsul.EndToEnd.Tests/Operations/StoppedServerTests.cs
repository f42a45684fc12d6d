using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>
/// Release 2.3 accepts a write that stops it, and stops again at each restart. This release must start on that data directory under the
/// same memory limit, with every acknowledged write, and must restore its backups.
/// </summary>
[FullTier(Part.Upgrades)]
public sealed class StoppedServerTests
{
    /// <summary>The heap of a container with 256 MiB.</summary>
    private static readonly string[] _launcher = ["env", "DOTNET_GCHeapHardLimit=c000000"];

    [Fact]
    public async Task Deep_settings_open_from_the_log_and_from_a_backup()
    {
        await using Cluster cluster = await StartAsync();
        AgentProcess server = cluster.Servers[0];
        await server.PutAsync("catalog/register", Proxy(levels: 62));
        byte[] backup = await server.Http.GetByteArrayAsync("/v1/snapshot");

        await StopAndUpgradeAsync(server, HttpMethod.Put, "catalog/register", Proxy(levels: 63));

        Assert.Equal(63, await StoredLevelsAsync(server));
        await RestoreAsync(server, await server.Http.GetByteArrayAsync("/v1/snapshot"));
        Assert.Equal(63, await StoredLevelsAsync(server));
        await RestoreAsync(server, backup);
        Assert.Equal(62, await StoredLevelsAsync(server));
    }

    [Fact]
    public async Task A_session_with_two_long_lists_opens()
    {
        await using Cluster cluster = await StartAsync();
        string body = $$"""{"Checks": [{{Names("a")}}], "NodeChecks": [{{Names("b")}}]}""";

        await StopAndUpgradeAsync(cluster.Servers[0], HttpMethod.Put, "session/create", body);

        Assert.Empty((await cluster.Servers[0].Http.GetFromJsonAsync<JsonArray>("/v1/session/list"))!);

        static string Names(string prefix) => string.Join(',', Enumerable.Range(0, 33_000).Select(number => $"\"{prefix}{number:x}\""));
    }

    [Fact]
    public async Task A_transaction_of_many_trees_opens_and_the_server_can_be_rolled_back()
    {
        await using Cluster cluster = await StartAsync();
        AgentProcess server = cluster.Servers[0];
        await PutKeysAsync(server, 100_000);
        string trees = string.Join(',', Enumerable.Repeat("""{"KV": {"Verb": "get-tree", "Key": "app/"}}""", 127));

        await StopAndUpgradeAsync(server, HttpMethod.Put, "txn", $$$"""[{"KV": {"Verb": "set", "Key": "team/a"}}, {{{trees}}}]""");

        Assert.Equal((100_000, 1), (await CountKeysAsync(server, "app/"), await CountKeysAsync(server, "team/")));
        await RollBackAsync(server);
        Assert.Equal(1, await CountKeysAsync(server, "team/"));
    }

    [Fact]
    public async Task The_deletion_of_a_tree_with_history_opens_and_the_server_can_be_rolled_back()
    {
        await using Cluster cluster = await StartAsync();
        AgentProcess server = cluster.Servers[0];
        await PutKeysAsync(server, 200_000);
        await server.PutAsync("kv-retention/app/", string.Empty);

        await StopAndUpgradeAsync(server, HttpMethod.Delete, "kv/app/?recurse", string.Empty);

        Assert.Equal(0, await CountKeysAsync(server, "app/"));
        await RollBackAsync(server);
        Assert.Equal(0, await CountKeysAsync(server, "app/"));
    }

    private static Task<Cluster> StartAsync() => Cluster.StartWithLauncherAsync(
        _launcher, Release.BeforeRehearsals.Program, servers: 1, clients: 0, "-hcl=connect { enabled = false }");

    private static async Task StopAndUpgradeAsync(AgentProcess server, HttpMethod method, string path, string body)
    {
        await server.PutKeyAsync("acknowledged", "before");
        using var request = new HttpRequestMessage(method, "/v1/" + path) { Content = new StringContent(body) };

        // The server may end before it responds.
        await Record.ExceptionAsync(() => server.Http.SendAsync(request));
        Assert.NotEqual(0, await server.EndAsync());

        await RestartAsync(server, AgentProcess.Program);
    }

    private static async Task RollBackAsync(AgentProcess server)
    {
        await server.SignalAsync("TERM");
        await RestartAsync(server, Release.BeforeRehearsals.Program);
    }

    private static async Task RestartAsync(AgentProcess server, string program)
    {
        server.Executable = program;
        await server.StartWithLeaderAsync();
        await Eventually.TrueAsync(
            "the log is replayed",
            async () => await server.Http.GetStringAsync("/v1/kv/acknowledged?raw&consistent") == "before",
            () => server.Log);
        await server.PutKeyAsync("probe", "after");
    }

    private static string Proxy(int levels)
    {
        string config = string.Concat(Enumerable.Repeat("""{"nested": """, levels)) + "1" + new string('}', levels);
        return $$"""
            {"Node": "n", "Address": "192.0.2.1", "Service": {"Kind": "connect-proxy", "Service": "proxy", "Port": 1,
             "Proxy": {"DestinationServiceName": "web", "Config": {{config}} } } }
            """;
    }

    private static async Task<int> StoredLevelsAsync(AgentProcess server) =>
        (await server.Http.GetStringAsync("/v1/catalog/service/proxy")).Split("\"nested\"").Length - 1;

    private static async Task RestoreAsync(AgentProcess server, byte[] backup)
    {
        using var content = new ByteArrayContent(backup);
        using HttpResponseMessage response = await server.Http.PutAsync("/v1/snapshot", content);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task PutKeysAsync(AgentProcess server, int count)
    {
        foreach (int[] numbers in Enumerable.Range(0, count).Chunk(125))
        {
            IEnumerable<string> operations =
                numbers.Select(static n => $$$"""{"KV": {"Verb": "set", "Key": "app/{{{n:d7}}}", "Value": "eA=="}}""");
            await server.PutAsync("txn", $"[{string.Join(',', operations)}]");
        }
    }

    private static async Task<int> CountKeysAsync(AgentProcess server, string prefix)
    {
        using HttpResponseMessage response = await server.Http.GetAsync($"/v1/kv/{prefix}?keys");
        return response.StatusCode == System.Net.HttpStatusCode.NotFound
            ? 0
            : (await response.Content.ReadFromJsonAsync<string[]>())!.Length;
    }
}
