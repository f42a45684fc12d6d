using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.EndToEnd.Tests.Templates;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>
/// A template and both watches of a prefix follow their keys through a rolling upgrade from release 2.2, and through a rollback.
/// After each step one key is written and one is deleted, and all three must show the same keys.
/// </summary>
public sealed class MixedKeyChangesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-changes-").FullName;
    private int _round;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [FullTier(Part.Upgrades)]
    public async Task Watchers_of_a_prefix_follow_an_upgrade_and_a_rollback()
    {
        await using Cluster cluster = await Cluster.StartWithAsync(Release.BeforeKeyHistory.Program, servers: 3, clients: 1);
        await cluster.WaitForVotersAsync();
        AgentProcess client = cluster.Clients[0];
        await client.PutKeyAsync("app/constant", "same");

        await FollowAsync(client, "upgrade", async assertFollowed =>
        {
            Assert.Equal(HttpStatusCode.NotFound, await StatusOfChangesAsync(client));
            await RestartAsync(cluster, client, AgentProcess.Program);
            await assertFollowed();
            Assert.Equal(HttpStatusCode.NotFound, await StatusOfChangesAsync(client));
            foreach (AgentProcess server in cluster.Servers)
            {
                await RestartAsync(cluster, server, AgentProcess.Program);
                await assertFollowed();
            }
        });

        // These watchers begin with changes, and must fall back while they run.
        await Eventually.TrueAsync("the changes are served", async () => await StatusOfChangesAsync(client) == HttpStatusCode.OK);
        await FollowAsync(client, "rollback", async assertFollowed =>
        {
            await RestartAsync(cluster, await cluster.LeaderAsync(), Release.BeforeKeyHistory.Program);
            await assertFollowed();
            await RestartAsync(cluster, client, Release.BeforeKeyHistory.Program);
            await assertFollowed();
        });
    }

    private static async Task RestartAsync(Cluster cluster, AgentProcess agent, string program)
    {
        await agent.KillAsync();
        agent.Executable = program;
        await agent.StartWithLeaderAsync();
        await cluster.WaitUntilWholeAsync();
        await cluster.WaitForVotersAsync();
    }

    private static async Task<HttpStatusCode> StatusOfChangesAsync(AgentProcess agent)
    {
        using HttpResponseMessage response = await agent.Http.GetAsync("/v1/kv-changes/app/");
        return response.StatusCode;
    }

    private static BackgroundProcess StartWatch(string address, string type, string file) =>
        new(AgentProcess.Program, ["watch", "-http-addr=" + address, "-stale", "-type=" + type, "-prefix=app/", $"cat >>{file}"]);

    /// <summary>The lines that a handler has written completely.</summary>
    private static JsonNode?[] Answers(string file) => [.. TextOf(file).Split('\n')[..^1].Select(line => JsonNode.Parse(line))];

    private static string TextOf(string file) => File.Exists(file) ? File.ReadAllText(file) : string.Empty;

    private static string Describe(IEnumerable<JsonNode?> entries) => string.Concat(
        entries.Select(entry => $"{entry!["Key"]}={Encoding.UTF8.GetString(Convert.FromBase64String((string)entry["Value"]!))};"));

    private static string Replay(JsonNode?[] changes)
    {
        var keys = new SortedDictionary<string, JsonNode>(StringComparer.Ordinal);
        foreach (JsonNode? change in changes)
        {
            foreach (JsonNode? entry in change!["Entries"]!.AsArray())
            {
                keys[(string)entry!["Key"]!] = entry;
            }

            foreach (JsonNode? key in change["Deleted"]!.AsArray())
            {
                Assert.True(keys.Remove((string)key!), $"{key} was deleted, but never told");
            }
        }

        return Describe(keys.Values);
    }

    /// <summary>Starts the three watchers, and runs the steps, which get the function that checks them.</summary>
    private async Task FollowAsync(AgentProcess agent, string name, Func<Func<Task>, Task> steps)
    {
        string address = $"127.0.0.1:{agent.HttpPort}";
        string rendered = Path.Combine(_folder, name + ".txt");
        string lists = Path.Combine(_folder, name + ".lists");
        string changes = Path.Combine(_folder, name + ".changes");
        await File.WriteAllTextAsync(Path.Combine(_folder, "in"), """{{range tree "app"}}{{.Path}}={{.Value}};{{end}}""");
        await using TemplateProcess template = TemplateProcess.Start(_folder, address, ["-template=in:" + rendered]);
        await using BackgroundProcess prefixWatch = StartWatch(address, "keyprefix", lists);
        await using BackgroundProcess changesWatch = StartWatch(address, "keychanges", changes);

        await AssertFollowedAsync();
        await steps(AssertFollowedAsync);

        async Task AssertFollowedAsync()
        {
            string expected = await ChangeKeysAsync(agent);

            // A watch pauses for 5, 20 and 45 seconds after its first failures.
            await Eventually.TrueAsync(
                $"all watchers show {expected}",
                () => Task.FromResult(Array.TrueForAll(Shown(), shown => shown == expected)),
                () => string.Join('\n', [.. Shown(), template.Log, prefixWatch.Log, changesWatch.Log]),
                2 * Eventually.Timeout);
        }

        string[] Shown() => [TextOf(rendered), Describe(Answers(lists).LastOrDefault()?.AsArray() ?? []), Replay(Answers(changes))];
    }

    /// <returns>The keys afterwards.</returns>
    private async Task<string> ChangeKeysAsync(AgentProcess agent)
    {
        _round++;
        string operations = $$"""
            [{"KV": {"Verb": "delete-tree", "Key": "app/round"} }, {"KV": {"Verb": "set", "Key": "app/round{{_round}}", "Value": "bmV3"} }]
            """;
        await Eventually.TrueAsync("the servers accept a write", async () =>
        {
            await agent.PutAsync("txn", operations);
            return true;
        });
        return $"app/constant=same;app/round{_round}=new;";
    }
}
