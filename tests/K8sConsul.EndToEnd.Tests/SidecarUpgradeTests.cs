using System.Net;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests;

[FullTier(Part.Upgrades)]
public sealed class SidecarUpgradeTests
{
    private const string ProxyConfig = "/v1/agent/connect/proxy-config/web-sidecar-proxy";

    [Fact]
    public async Task A_sidecar_syncs_to_a_server_without_a_mesh_and_gets_a_lasting_virtual_ip_after_the_upgrade()
    {
        await using Cluster cluster = await Cluster.StartWithAsync(Release.BeforeMesh.Program, servers: 1, clients: 1);
        (AgentProcess server, AgentProcess client) = (cluster.Servers[0], cluster.Clients[0]);
        await UpgradeAsync(client);
        await client.PutAsync("agent/service/register", """
            {"Name":"web","Connect":{"SidecarService":{"Check":{"TTL":"1h"},"Proxy":{"Mode":"transparent"}}}}
            """);

        JsonNode synced = await SidecarAsync();
        Assert.Null(synced["Proxy"]!["Mode"] ?? synced["TaggedAddresses"]);
        Assert.Contains("transparent", await client.Http.GetStringAsync("/v1/agent/service/web-sidecar-proxy"), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.InternalServerError, (await client.Http.GetAsync(ProxyConfig)).StatusCode);

        await UpgradeAsync(server);
        using var snapshot = new ByteArrayContent(await Eventually.GetAsync<byte[]>("the proxy is configured", async () =>
        {
            await client.Http.GetStringAsync(ProxyConfig);
            return await server.Http.GetByteArrayAsync("/v1/snapshot");
        }));
        (await server.Http.PutAsync("/v1/snapshot", snapshot)).EnsureSuccessStatusCode();
        Assert.Equal("240.0.0.1", (string?)(await SidecarAsync())["TaggedAddresses"]!["consul-virtual"]!["Address"]);
        string restored = await server.Http.GetStringAsync("/v1/agent/connect/proxy-config/?service=api&upstream=web");
        Assert.Equal("240.0.0.1", (string?)JsonNode.Parse(restored)!["Upstreams"]![0]!["VirtualIPs"]![0]);

        Task<JsonNode> SidecarAsync() => Eventually.GetAsync(
            "the sidecar is in the catalog",
            async () => JsonNode.Parse(await server.Http.GetStringAsync("/v1/health/connect/web"))!.AsArray().FirstOrDefault()?["Service"],
            () => client.Log);
    }

    private static async Task UpgradeAsync(AgentProcess agent)
    {
        await agent.KillAsync();
        agent.Executable = AgentProcess.Program;
        await agent.StartWithLeaderAsync();
    }
}
