namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>Agents of two releases keep syncing during an upgrade, and newer fields reach the catalog only after it.</summary>
[FullTier(Part.Upgrades)]
public sealed class CatalogUpgradeTests
{
    private const string NamedPorts = """ "Ports":[{"Name":"http","Port":80,"Default":true}]""";

    [Fact]
    public async Task Named_ports_wait_for_the_last_server()
    {
        await using Cluster cluster = await Cluster.StartWithAsync(Release.BeforeMesh.Program, servers: 2, clients: 2);
        (AgentProcess client, AgentProcess oldClient) = (cluster.Clients[0], cluster.Clients[1]);

        await UpgradeAsync(client);
        Assert.DoesNotContain("Ports", await RegisterAsync(client, "first", NamedPorts), StringComparison.Ordinal);

        await UpgradeAsync(cluster.Servers[1]);
        await Eventually.TrueAsync("the upgraded server leads", async () =>
        {
            if (await cluster.LeaderAsync() == cluster.Servers[1])
            {
                return true;
            }

            (await client.Http.PostAsync("/v1/operator/raft/transfer-leader", content: null)).Dispose();
            return false;
        });
        using HttpResponseMessage refused = await client.Http.PutAsync(
            "/v1/catalog/register", new StringContent($$$"""{"Node":"x","Address":"a","Service":{"Service":"x",{{{NamedPorts}}} }}"""));
        Assert.Contains("upgrade all servers first", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);

        // A restart brings the next full sync forward, and loads the ports from the data directory.
        await UpgradeAsync(client);
        Assert.DoesNotContain("Ports", await RegisterAsync(client, "second", NamedPorts), StringComparison.Ordinal);

        await UpgradeAsync(cluster.Servers[0]);
        await UpgradeAsync(client);
        await ReadAsync(client, "first", NamedPorts.Trim());
        await RegisterAsync(oldClient, "third", "\"Port\":80");

        async Task UpgradeAsync(AgentProcess agent)
        {
            await agent.KillAsync();
            agent.Executable = AgentProcess.Program;
            agent.Start();
            await cluster.WaitUntilWholeAsync();
        }
    }

    private static async Task<string> RegisterAsync(AgentProcess agent, string name, string ports)
    {
        using HttpResponseMessage response = await agent.Http.PutAsync(
            "/v1/agent/service/register", new StringContent($$"""{"Check":{"TTL":"1h","Timeout":"1s"},{{ports}},"Name":"{{name}}"}"""));
        response.EnsureSuccessStatusCode();
        return await ReadAsync(agent, name, "\"Port\":80,");
    }

    private static Task<string> ReadAsync(AgentProcess agent, string name, string expected) => Eventually.GetAsync(
        $"{name} is in the catalog with {expected}",
        async () =>
        {
            string found = await agent.Http.GetStringAsync("/v1/health/service/" + name);
            return found.Contains(expected, StringComparison.Ordinal) ? found : null;
        },
        () => agent.Log);
}
