using System.Text.Json;

namespace K8sConsul.EndToEnd.Tests;

/// <summary><c>/v1/operator/cluster</c> while a cluster loses its leader, and then its quorum.</summary>
public sealed class ClusterOverviewTests
{
    [Fact]
    public async Task The_loss_of_a_leader_is_told_at_once_with_its_reasons_and_that_of_the_quorum_too()
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 3, clients: 0);
        AgentProcess leader = await cluster.LeaderAsync();
        AgentProcess[] others = [.. cluster.Servers.Where(server => server != leader)];
        var page = new Page(others[0]);
        await page.UntilAsync(overview => Servers(overview).All(server => server.GetProperty("Healthy").GetBoolean()));
        Assert.Equal("leader", RoleOf(page.Shown, leader));
        Assert.Equal(["follower", "follower"], others.Select(server => RoleOf(page.Shown, server)));

        await leader.KillAsync();
        await page.UntilAsync(overview => RoleOf(overview, leader) == "unknown");
        await page.UntilAsync(overview => Member(overview, leader) is var member
            && member.GetProperty("Suspect").GetBoolean() && member.GetProperty("Status").GetString() == "alive" && member.GetProperty("SuspectSince").TryGetDateTimeOffset(out _));
        await page.UntilAsync(overview => others.Any(server => RoleOf(overview, server) == "leader"));
        string[] reasons = [.. page.Shown.GetProperty("RoleChanges").EnumerateArray().Select(change => change.GetProperty("Reason").GetString()!)];
        Assert.Contains(reasons, reason => reason.StartsWith($"heard nothing from the leader {leader.Name} for ", StringComparison.Ordinal));
        Assert.Contains("won the election with 2 of 3 votes", reasons);

        await others[1].KillAsync();
        await page.UntilAsync(overview => RoleOf(overview, others[0]) == "candidate" && RoleOf(overview, others[1]) == "unknown");
    }

    private static IEnumerable<JsonElement> Servers(JsonElement overview) => overview.GetProperty("Servers").EnumerateArray();

    private static string? RoleOf(JsonElement overview, AgentProcess server) =>
        Servers(overview).Single(found => found.GetProperty("Name").GetString() == server.Name).GetProperty("Role").GetString();

    private static JsonElement Member(JsonElement overview, AgentProcess server) =>
        overview.GetProperty("Members").EnumerateArray().Single(found => found.GetProperty("Name").GetString() == server.Name);

    /// <summary>Asks as the web page does: each call waits until there is something else to show.</summary>
    private sealed class Page(AgentProcess server)
    {
        private string _index = "0";

        public JsonElement Shown { get; private set; }

        public async Task UntilAsync(Predicate<JsonElement> isSo)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
            timeout.CancelAfter(Eventually.Timeout);
            while (Shown.ValueKind == JsonValueKind.Undefined || !isSo(Shown))
            {
                using HttpResponseMessage answer = await server.Http.GetAsync($"/v1/operator/cluster?index={_index}&wait=50s", timeout.Token);
                string body = await answer.Content.ReadAsStringAsync(timeout.Token);
                Assert.True(answer.IsSuccessStatusCode, body);
                using var json = JsonDocument.Parse(body);
                (Shown, _index) = (json.RootElement.Clone(), Assert.Single(answer.Headers.GetValues("X-Consul-Index")));
            }
        }
    }
}
