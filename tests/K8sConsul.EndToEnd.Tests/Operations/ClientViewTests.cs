namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>
/// The subscription stream between real processes: failover, outage, a rebuilt cluster and servers of earlier releases.
/// </summary>
public sealed class ClientViewTests
{
    private const string Watch = "/v1/health/service/web?stale&index=1";

    [Fact]
    public async Task A_view_moves_away_from_a_frozen_server_and_outlives_all_servers()
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 3, clients: 1);
        await cluster.WaitForVotersAsync();
        AgentProcess client = cluster.Clients[0];
        await RegisterAndWatchAsync(cluster.Servers[0], client, "10.0.0.1", isStreamed: true);
        Assert.Equal(await (await cluster.LeaderAsync()).Http.GetStringAsync(Watch), await client.Http.GetStringAsync(Watch));

        AgentProcess source = await Eventually.GetAsync("the client logs its server", () => Task.FromResult(SourceOf(client, cluster)));
        await source.SendSignalAsync("STOP");
        Assert.Equal("10.0.0.1", await ResolveAsync(client));
        await Eventually.TrueAsync(() => SourceOf(client, cluster) != source, "the client streams from another server");
        await source.KillAsync();
        await RegisterAndWatchAsync(cluster.Servers.First(server => server != source), client, "10.0.0.2", isStreamed: true);

        await Task.WhenAll(cluster.Servers.Where(server => server.IsRunning).Select(server => server.KillAsync()));
        Assert.Equal("10.0.0.2", await ResolveAsync(client));
    }

    [Fact]
    public Task A_client_follows_a_server_that_returns_without_its_data() => FollowEmptyServerAsync(AgentProcess.Program, isStreamed: true);

    [Fact]
    public Task A_client_streams_from_a_server_of_the_previous_release() =>
        FollowEmptyServerAsync(Release.Previous.Program, isStreamed: true);

    [Fact]
    [FullTier(Part.Faults)]
    public Task A_client_streams_from_a_server_of_the_release_before_rehearsals() =>
        FollowEmptyServerAsync(Release.BeforeRehearsals.Program, isStreamed: true);

    [Fact]
    [FullTier(Part.Faults)]
    public Task A_client_streams_from_a_server_of_the_release_before_key_history() =>
        FollowEmptyServerAsync(Release.BeforeKeyHistory.Program, isStreamed: true);

    [Fact]
    [FullTier(Part.Faults)]
    public Task A_client_streams_from_a_server_of_the_release_before_cluster_IDs() =>
        FollowEmptyServerAsync(Release.BeforeClusterIds.Program, isStreamed: true);

    [Fact]
    [FullTier(Part.Faults)]
    public Task A_client_streams_from_a_server_of_the_release_before_gateways() =>
        FollowEmptyServerAsync(Release.BeforeGateways.Program, isStreamed: true);

    [Fact]
    [FullTier(Part.Faults)]
    public Task A_client_forwards_reads_to_a_server_without_views() =>
        FollowEmptyServerAsync(Release.BeforeMesh.Program, isStreamed: false);

    /// <summary>The only server loses its data, and starts again as <paramref name="program"/>.</summary>
    private static async Task FollowEmptyServerAsync(string program, bool isStreamed)
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 1, clients: 1);
        (AgentProcess server, AgentProcess client) = (cluster.Servers[0], cluster.Clients[0]);

        // The new cluster must not reach the index of the old one by itself.
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => server.PutKeyAsync($"k{i}", "v")));
        await RegisterAndWatchAsync(server, client, "10.0.0.1", isStreamed: true);

        await server.KillAsync();
        Directory.Delete(Path.Combine(server.DataDirectory, "raft"), recursive: true);
        server.Executable = program;
        await server.StartWithLeaderAsync();
        await RegisterAndWatchAsync(server, client, "10.0.0.2", isStreamed);
    }

    /// <summary>The server of the stream that the client has opened last.</summary>
    private static AgentProcess? SourceOf(AgentProcess client, Cluster cluster)
    {
        string? line = client.Log.Split('\n').LastOrDefault(static line => line.Contains("stream opened:", StringComparison.Ordinal));
        return cluster.Servers.Find(server => line?.Contains("server=" + server.RpcAddress, StringComparison.Ordinal) == true);
    }

    private static async Task RegisterAndWatchAsync(AgentProcess server, AgentProcess client, string address, bool isStreamed)
    {
        await Eventually.TrueAsync("a leader accepts the registration", async () =>
        {
            using var body = new StringContent($$$"""{"Node":"outside","Address":"{{{address}}}","Service":{"Service":"web"}}""");
            using HttpResponseMessage response = await server.Http.PutAsync("/v1/catalog/register", body);
            return response.IsSuccessStatusCode;
        });
        await Eventually.TrueAsync(
            $"the client shows {address}",
            async () =>
            {
                using HttpResponseMessage response = await client.Http.GetAsync(Watch);
                response.Headers.TryGetValues("X-Consul-Query-Backend", out IEnumerable<string>? backend);
                return (backend?.Single() == "streaming") == isStreamed
                    && (await response.Content.ReadAsStringAsync()).Contains(address, StringComparison.Ordinal);
            },
            () => client.Log);
        Assert.Equal(address, await ResolveAsync(client));
    }

    private static async Task<string> ResolveAsync(AgentProcess agent)
    {
        await using var dig = new BackgroundProcess(
            Testbed.Program("dig"), ["@127.0.0.1", "-p", $"{agent.DnsPort}", "+short", "web.service.consul"]);
        await dig.WaitForExitAsync();
        return dig.Log.Trim();
    }
}
