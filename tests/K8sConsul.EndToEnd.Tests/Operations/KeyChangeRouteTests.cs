using System.Net;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>Requests for changes on their way through client agents and datacenters, also those of release 2.2.</summary>
public sealed class KeyChangeRouteTests
{
    private const string Changes = "/v1/kv-changes/app/?";

    [Fact]
    public async Task A_watcher_waits_through_a_client_agent_and_another_datacenter()
    {
        await using Cluster near = await Cluster.StartAsync(servers: 1, clients: 1);
        await using Cluster far = await Cluster.StartAsync(
            servers: 1, clients: 0, "-datacenter=dc2", $"-retry-join-wan=127.0.0.1:{near.Servers[0].WanPort}");
        HttpClient client = near.Clients[0].Http;
        await near.Servers[0].PutKeyAsync("app/near", "1");
        await far.Servers[0].PutKeyAsync("app/old", "1");
        string cursor = await Eventually.GetAsync(
            "the other datacenter responds", async () => (string?)(await GetAsync(client, "dc=dc2"))["Cursor"], () => near.Servers[0].Log);

        Task<JsonNode> waiting = GetAsync(client, $"dc=dc2&since={cursor}&wait=10m");
        await far.Servers[0].PutKeyAsync("app/new", "2");

        Assert.Equal(("app/new", false), Summary(await waiting));
        Assert.Equal(("app/near", true), Summary(await GetAsync(client, $"since={cursor}&wait=10m")));
    }

    [Fact]
    public async Task A_client_agent_passes_on_the_list_that_its_server_has_compressed_for_all_watchers()
    {
        await using Cluster cluster = await Cluster.StartAsync(
            servers: 1, clients: 1, """-hcl=telemetry { prometheus_retention_time = "1h" disable_hostname = true }""");
        AgentProcess server = cluster.Servers[0];
        await server.PutKeyAsync("app/large", new string('v', 400_000));
        using HttpResponseMessage before = await server.Http.GetAsync("/v1/kv/app/?recurse");
        string watch = "/v1/kv/app/?recurse&index=" + before.Headers.GetValues("X-Consul-Index").Single();
        using var unpacking = new HttpClient(new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.GZip });
        unpacking.BaseAddress = cluster.Clients[0].Http.BaseAddress;
        Task<string>[] watchers =
            [unpacking.GetStringAsync(watch), unpacking.GetStringAsync(watch), cluster.Clients[0].Http.GetStringAsync(watch)];
        await Eventually.TrueAsync("the watchers wait", async () =>
            (await server.Http.GetStringAsync("/v1/agent/metrics?format=prometheus")).Contains("\nconsul_rpc_queries_blocking 3\n"));

        await server.PutKeyAsync("app/new", "1");

        string expected = await server.Http.GetStringAsync("/v1/kv/app/?recurse");
        Assert.All(await Task.WhenAll(watchers).InTimeAsync(), body => Assert.Equal(expected, body));
    }

    [Theory]
    [FullTier(Part.Upgrades)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_agent_of_the_release_before_key_history_on_the_way_gives_404(bool isServerOld)
    {
        await using Cluster cluster = await Cluster.StartWithAsync(Release.BeforeKeyHistory.Program, servers: 1, clients: 1);
        AgentProcess client = cluster.Clients[0];
        await client.PutKeyAsync("app/a", "1");
        AgentProcess upgraded = isServerOld ? client : cluster.Servers[0];
        await upgraded.KillAsync();
        upgraded.Executable = AgentProcess.Program;
        await upgraded.StartWithLeaderAsync();
        await Eventually.TrueAsync("the key is read again", async () => await client.Http.GetStringAsync("/v1/kv/app/a?raw") == "1");

        foreach (string path in new[] { Changes, "/v1/kv-list/app/" })
        {
            using HttpResponseMessage response = await client.Http.GetAsync(path);
            Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
            Assert.Equal(isServerOld, (await response.Content.ReadAsStringAsync()).Contains("Upgrade it", StringComparison.Ordinal));
        }
    }

    private static async Task<JsonNode> GetAsync(HttpClient agent, string query) =>
        JsonNode.Parse(await agent.GetStringAsync(Changes + query))!;

    private static (string Key, bool IsFull) Summary(JsonNode reply) =>
        ((string)Assert.Single(reply["Entries"]!.AsArray())!["Key"]!, (bool)reply["Full"]!);
}
