using System.Text.Json.Nodes;
using K8sConsul.EndToEnd.Tests.MeshProxy;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>
/// Follows docs/operate/upgrading.md from an earlier release, in a cluster with ACLs that is in use. Each release has one calling and one
/// called sidecar. After every restart the intentions change, and all four pairs of sidecars must obey the change.
/// </summary>
public sealed class RollingUpgradeTests
{
    private static readonly string[] _paths = ["/v1/status/leader", "/v1/status/peers"];

    private readonly List<int> _upstreamPorts = [];
    private int _intentionChanges;

    [Fact]
    public Task Writes_and_intentions_work_through_an_upgrade_from_the_previous_release_and_a_rollback() =>
        UpgradeAndRollBackAsync(Release.Previous);

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task Writes_and_intentions_work_through_an_upgrade_and_a_rollback_of_all_agents() =>
        UpgradeAndRollBackAsync(Release.Previous, rollsAllBack: true);

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task Writes_and_intentions_work_through_an_upgrade_from_the_release_before_gateways_and_a_rollback() =>
        UpgradeAndRollBackAsync(Release.BeforeGateways);

    /// <param name="rollsAllBack">Otherwise only one server goes back.</param>
    private async Task UpgradeAndRollBackAsync(Release release, bool rollsAllBack = false)
    {
        string earlier = release.Program;
        await using Cluster cluster = await Cluster.StartWithAclsAsync(
            earlier, servers: 3, clients: 1, "-hcl=leave_on_terminate = false");
        await cluster.WaitForVotersAsync();
        AgentProcess client = cluster.Clients[0];
        await client.PutAsync("config", """{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}""");
        await using var sidecars = new Sidecars();
        await StartPairAsync(sidecars, client, "old", earlier);
        await StartPairAsync(sidecars, client, "new", AgentProcess.Program);
        await AssertIntentionChangeAppliesAsync(cluster, sidecars);

        await using var load = new WriteLoad([.. cluster.All], "upgraded", connections: 2);
        load.Start();
        foreach (AgentProcess agent in cluster.All)
        {
            await RestartAsync(agent, AgentProcess.Program);
        }

        // The earlier release reads what this one has written.
        foreach (AgentProcess agent in rollsAllBack ? cluster.All : cluster.Servers.Take(1))
        {
            await RestartAsync(agent, earlier);
        }

        await load.StopAsync();
        foreach (AgentProcess server in cluster.Servers)
        {
            await Eventually.TrueAsync($"{server.Name} has every acknowledged write", async () =>
            {
                List<string> present = await server.Http.GetFromJsonAsync<List<string>>("/v1/kv/?keys&stale") ?? [];
                return !load.Acknowledged.Except(present, StringComparer.Ordinal).Any();
            });
        }

        async Task RestartAsync(AgentProcess agent, string program)
        {
            // There is no outage: writes are acknowledged while the agent is down.
            await agent.SignalAsync("TERM");
            await load.NextAcknowledgementAsync();
            agent.Executable = program;
            agent.Start();
            await cluster.WaitUntilWholeAsync();
            await cluster.WaitForVotersAsync();
            await AssertIntentionChangeAppliesAsync(cluster, sidecars);
        }
    }

    /// <summary>Starts the sidecars of <c>db-SUFFIX</c>, and of <c>web-SUFFIX</c>, which calls both databases.</summary>
    private async Task StartPairAsync(Sidecars sidecars, AgentProcess agent, string suffix, string program)
    {
        int toOld = Ports.Take();
        int toNew = Ports.Take();
        _upstreamPorts.AddRange([toOld, toNew]);
        string upstreams = $$"""
            {"DestinationName": "db-old", "LocalBindPort": {{toOld}}}, {"DestinationName": "db-new", "LocalBindPort": {{toNew}}}
            """;
        string callee = "db-" + suffix;
        string caller = "web-" + suffix;
        await sidecars.StartAsync(agent, callee, program: program, token: await CreateTokenAsync(agent, callee));
        await sidecars.StartAsync(agent, caller, upstreams, program: program, token: await CreateTokenAsync(agent, caller));
    }

    private static async Task<string> CreateTokenAsync(AgentProcess agent, string service)
    {
        using var body = new StringContent($$"""{"ServiceIdentities": [{"ServiceName": "{{service}}"}]}""");
        using HttpResponseMessage response = await agent.Http.PutAsync("/v1/acl/token", body);
        response.EnsureSuccessStatusCode();
        return (string)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["SecretID"]!;
    }

    /// <summary>Allows the path that was denied until now. The default policy of the ACLs denies the other one.</summary>
    private async Task AssertIntentionChangeAppliesAsync(Cluster cluster, Sidecars sidecars)
    {
        _intentionChanges++;
        string allowed = _paths[_intentionChanges % 2];
        string denied = _paths[(_intentionChanges + 1) % 2];
        string permissions = $$"""[{"Action": "allow", "HTTP": {"PathExact": "{{allowed}}"} }]""";
        foreach (string destination in new[] { "db-old", "db-new" })
        {
            await cluster.Clients[0].PutAsync("config", $$"""
                {"Kind": "service-intentions", "Name": "{{destination}}", "Sources": [
                  {"Name": "web-old", "Permissions": {{permissions}}}, {"Name": "web-new", "Permissions": {{permissions}}}]}
                """);
        }

        foreach (int port in _upstreamPorts)
        {
            await sidecars.ExpectAsync(port, allowed, 200, "127.0.0.1:", cluster.All);
            await sidecars.ExpectAsync(port, denied, 403, "RBAC: access denied", cluster.All);
        }
    }
}
