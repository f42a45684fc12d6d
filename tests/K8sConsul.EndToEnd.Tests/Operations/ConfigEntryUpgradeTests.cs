using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>Config entries between this release, the one before the mesh and HashiCorp's Consul.</summary>
[FullTier(Part.Upgrades)]
public sealed class ConfigEntryUpgradeTests
{
    private const string ExportsPath = "/v1/config/exported-services/default";
    private const string Defaults = """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""";

    [Fact]
    public async Task Exports_stay_writable_through_a_rolling_upgrade_and_other_entries_wait_for_its_end()
    {
        // With the shortest timeouts, a loaded machine holds elections in the middle of a write.
        await using Cluster cluster = await Cluster.StartWithAsync(Release.BeforeMesh.Program, servers: 2, clients: 1);
        (AgentProcess first, AgentProcess last, AgentProcess oldClient) = (cluster.Servers[1], cluster.Servers[0], cluster.Clients[0]);
        await ExportAsync(oldClient, "archived");
        byte[] oldArchive = await last.Http.GetByteArrayAsync("/v1/snapshot");

        // A restore leaves a snapshot in each data directory, and the next write a log entry after it.
        await RestoreAsync(last, oldArchive);
        await ExportAsync(oldClient, "logged");
        await UpgradeAsync(first);
        await AssertExportedAsync("logged");

        await Eventually.TrueAsync("the upgraded server leads", async () =>
        {
            if (await cluster.LeaderAsync() == first)
            {
                return true;
            }

            (await last.Http.PostAsync("/v1/operator/raft/transfer-leader", content: null)).Dispose();
            return false;
        });
        await ExportAsync(first, "mixed");
        await RestoreAsync(first, await first.Http.GetByteArrayAsync("/v1/snapshot"));
        await AssertExportedAsync("mixed");
        Assert.Contains("upgrade all servers first", await WriteAsync(first, Defaults), StringComparison.Ordinal);

        await UpgradeAsync(last);
        await Eventually.TrueAsync("the leader has heard all servers", async () => await WriteAsync(oldClient, Defaults) == "true");
        await AssertExportedAsync("mixed");
        await ExportAsync(oldClient, "upgraded");
        await AssertExportedAsync("upgraded");
        await RestoreAsync(last, oldArchive);
        await AssertExportedAsync("archived");

        async Task AssertExportedAsync(string service)
        {
            string exports = await first.Http.GetStringAsync(ExportsPath);
            Assert.Contains(service, exports, StringComparison.Ordinal);
            Assert.Equal(exports, await last.Http.GetStringAsync(ExportsPath));
        }

        async Task UpgradeAsync(AgentProcess agent)
        {
            await agent.KillAsync();
            agent.Executable = AgentProcess.Program;
            agent.Start();
            await cluster.WaitUntilWholeAsync();
        }
    }

    [Fact]
    public async Task An_archive_with_only_the_features_of_Consul_1_8_restores_there_and_back()
    {
        const string Connect = "-hcl=connect { enabled = true }";
        await using Cluster ours = await Cluster.StartAsync(servers: 1, clients: 0, Connect);
        await using Cluster theirs = await Cluster.StartWithAsync(Testbed.Program("consul-real"), servers: 1, clients: 0, Connect);
        (AgentProcess own, AgentProcess real) = (ours.Servers[0], theirs.Servers[0]);
        string[] entries =
        [
            Defaults,
            """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http","limits":{"max_connections":3}}}""",
            """{"Kind":"service-resolver","Name":"web","ConnectTimeout":"3s","Subsets":{"v1":{"OnlyPassing":true}}}""",
            """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":33.33,"ServiceSubset":"v1"},{"Weight":66.67}]}""",
            """{"Kind":"service-router","Name":"web","Routes":[{"Match":{"HTTP":{"PathExact":"/a"}},"Destination":{"NumRetries":2}}]}""",
            """{"Kind":"ingress-gateway","Name":"edge","Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"web"}]}]}""",
            """{"Kind":"terminating-gateway","Name":"exit","Services":[{"Name":"billing","SNI":"b"}]}""",
        ];
        foreach (string entry in entries)
        {
            Assert.Equal("true", await WriteAsync(own, entry));
        }

        using var intention = new StringContent("""{"SourceName":"web","DestinationName":"db","Action":"deny","Meta":{"k":"v"}}""");
        (await own.Http.PostAsync("/v1/connect/intentions", intention)).EnsureSuccessStatusCode();
        string before = await own.Http.GetStringAsync("/v1/config/");

        await RestoreAsync(real, await own.Http.GetByteArrayAsync("/v1/snapshot"));
        string check = await real.Http.GetStringAsync("/v1/connect/intentions/check?source=web&destination=db");
        Assert.False((bool)JsonNode.Parse(check)!["Allowed"]!);

        await real.PutKeyAsync("after", "the restore");
        await RestoreAsync(own, await real.Http.GetByteArrayAsync("/v1/snapshot"));
        Assert.Equal(before, await own.Http.GetStringAsync("/v1/config/"));
    }

    private static async Task ExportAsync(AgentProcess agent, string service) => Assert.Equal("true", await WriteAsync(
        agent, $$"""{"Kind":"exported-services","Services":[{"Name":"{{service}}","Consumers":[{"Peer":"west"}]},{"Name":"none"}]}"""));

    private static async Task<string> WriteAsync(AgentProcess agent, string entry)
    {
        using HttpResponseMessage response = await agent.Http.PutAsync("/v1/config", new StringContent(entry));
        return await response.Content.ReadAsStringAsync();
    }

    private static async Task RestoreAsync(AgentProcess agent, byte[] archive)
    {
        using HttpResponseMessage response = await agent.Http.PutAsync("/v1/snapshot", new ByteArrayContent(archive));
        Assert.Equal((200, ""), ((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
    }
}
