using System.Net;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>History and expiry on real processes: beside release 2.2, and through an election and a restore.</summary>
public sealed class KeyHistoryUpgradeTests
{
    private const string ExpiringWrite = """[{"KV":{"Verb":"set","Key":"app/k","Value":"bmV3","TTL":"1h"}}]""";

    private static readonly (string Method, string Path, string Body)[] _firstUses =
        [("PUT", "kv-retention/app/", string.Empty), ("PUT", "kv-ttl/app/k?ttl=1h", "new"), ("PUT", "txn", ExpiringWrite)];

    private static readonly (string Method, string Path, string Body)[] _others =
        [("GET", "kv-history/app/k", string.Empty), ("DELETE", "kv-history/app/k", string.Empty), ("DELETE", "kv-retention/app/", "")];

    [Fact]
    [FullTier(Part.Upgrades)]
    public async Task Older_agents_refuse_and_a_cluster_can_go_back_until_the_first_use()
    {
        await using Cluster cluster = await Cluster.StartWithAsync(Release.BeforeKeyHistory.Program, servers: 3, clients: 1);
        await cluster.WaitForVotersAsync();
        AgentProcess client = cluster.Clients[0];
        AgentProcess last = cluster.Servers[2];
        await client.PutKeyAsync("app/k", "old");

        await RestartAsync(cluster, cluster.Servers[0], AgentProcess.Program);
        await AssertRefusedAsync(client, "^(404|400)|cannot be stored yet");
        await AssertRefusedAsync(cluster.Servers[0], "^(404|400)|cannot be stored yet");

        await RestartAsync(cluster, cluster.Servers[1], AgentProcess.Program);
        await MoveLeadershipFromAsync(cluster, last);
        await AssertRefusedAsync(await cluster.LeaderAsync(), "format version 10 cannot be stored yet: .* older release");

        await RestartAsync(cluster, last, AgentProcess.Program);
        foreach ((string method, string path, string body) in _others)
        {
            Assert.StartsWith("200", await SendAsync(last, method, path, body), StringComparison.Ordinal);
        }

        await client.PutKeyAsync("app/upgraded", "yes");
        await RestartAsync(cluster, last, Release.BeforeKeyHistory.Program);
        await UntilValueAsync(last, "app/upgraded", "yes");
        await UntilValueAsync(last, "app/k", "old");

        await RestartAsync(cluster, last, AgentProcess.Program);
        Assert.Contains("can no longer go back", await SendAsync(last, "PUT", "kv-retention/app/"), StringComparison.Ordinal);

        // An older client agent does not know the routes, but what it forwards is recorded.
        Assert.StartsWith("404", await SendAsync(client, "DELETE", "kv-history/app/k"), StringComparison.Ordinal);
        await client.PutAsync("txn", ExpiringWrite);
        JsonNode version = (await GetAsync(last, "kv-history/app/k"))["Versions"]![0]!;
        Assert.Equal((client.Name, "1h0m0s"), ((string?)version["Author"]!["Node"], (string?)version["TTL"]));

        await last.KillAsync();
        last.Executable = Release.BeforeKeyHistory.Program;
        last.Start();
        Assert.NotEqual(0, await last.EndAsync());
        Assert.Contains("has format version 10", last.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task History_and_deadlines_survive_an_election_and_a_restore_into_another_cluster()
    {
        await using Cluster source = await Cluster.StartAsync(servers: 3, clients: 0);
        await source.WaitForVotersAsync();
        AgentProcess leader = await source.LeaderAsync();
        await leader.PutAsync("kv-retention/app/", string.Empty);
        await leader.PutKeyAsync("app/k", "first");
        await leader.PutAsync("txn", ExpiringWrite);
        string expected = await DescribeAsync(leader);

        await RestartAsync(source, leader, AgentProcess.Program);
        Assert.Equal(expected, await DescribeAsync(leader));

        await leader.PutAsync("kv-ttl/app/brief?ttl=1s", "v");
        using var snapshot = new ByteArrayContent(await leader.Http.GetByteArrayAsync("/v1/snapshot"));
        await using Cluster target = await Cluster.StartAsync(servers: 1, clients: 0);
        AgentProcess restored = await target.LeaderAsync();
        using HttpResponseMessage response = await restored.Http.PutAsync("/v1/snapshot", snapshot);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(expected, await DescribeAsync(restored));
        await Eventually.TrueAsync(
            "the restored key has expired",
            async () => (string?)(await GetAsync(restored, "kv-history/app/brief"))["Versions"]![0]!["Cause"] == "expiry",
            () => restored.Log);
    }

    private static async Task AssertRefusedAsync(AgentProcess agent, string pattern)
    {
        foreach ((string method, string path, string body) in _firstUses)
        {
            Assert.Matches(pattern, await SendAsync(agent, method, path, body));
        }

        await UntilValueAsync(agent, "app/k", "old");
    }

    private static Task MoveLeadershipFromAsync(Cluster cluster, AgentProcess server) => Eventually.TrueAsync(
        $"another server than {server.Name} leads",
        async () =>
        {
            if (await cluster.LeaderAsync() != server)
            {
                return true;
            }

            await SendAsync(server, "POST", "operator/raft/transfer-leader");
            return false;
        });

    private static async Task RestartAsync(Cluster cluster, AgentProcess agent, string program)
    {
        await agent.KillAsync();
        agent.Executable = program;
        await agent.StartWithLeaderAsync();
        await cluster.WaitUntilWholeAsync();
        await cluster.WaitForVotersAsync();
    }

    private static Task UntilValueAsync(AgentProcess agent, string key, string value) => Eventually.TrueAsync(
        $"{agent.Name} has {key} = {value}",
        async () => await agent.Http.GetStringAsync($"/v1/kv/{key}?raw&stale") == value,
        () => agent.Log);

    private static async Task<string> DescribeAsync(AgentProcess agent)
    {
        JsonNode versions = (await GetAsync(agent, "kv-history/app/k"))["Versions"]!;
        JsonNode deadlines = (await GetAsync(agent, "kv-ttl/app/k"))["Entries"]!;
        Assert.Equal((2, 1), (versions.AsArray().Count, deadlines.AsArray().Count));
        return versions.ToJsonString() + deadlines.ToJsonString();
    }

    private static async Task<JsonNode> GetAsync(AgentProcess agent, string path) =>
        JsonNode.Parse(await agent.Http.GetStringAsync("/v1/" + path))!;

    /// <returns>The status, any warning and the body.</returns>
    private static async Task<string> SendAsync(AgentProcess agent, string method, string path, string body = "")
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), "/v1/" + path);
        request.Content = body.Length == 0 ? null : new StringContent(body);
        using HttpResponseMessage response = await agent.Http.SendAsync(request);
        response.Headers.TryGetValues("X-Consul-Warning", out IEnumerable<string>? warnings);
        return $"{(int)response.StatusCode} {warnings?.Single()} {await response.Content.ReadAsStringAsync()}";
    }
}
