using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Tests.Reporting;

/// <summary>What a reload has not applied is a finding from the moment at which the reload returns.</summary>
public sealed class ReloadFindingTests
{
    private const string FirstKey = "MTIzNDU2Nzg5MDEyMzQ1Ng==";
    private const string SecondKey = "YWJjZGVmZ2hpamtsbW5vcA==";

    private readonly int[] _ports = Ports.Take(4);

    private string Started => $$"""
        node_name = "n1"
        ports { http = {{_ports[0]}} dns = {{_ports[1]}} server = {{_ports[2]}} serf_lan = {{_ports[3]}} serf_wan = -1 grpc = -1 }
        """;

    [Theory]
    [InlineData("""acl { default_policy = "deny" }""", "pending-security-settings True these settings need a restart: acl.default_policy")]
    [InlineData("encrypt_verify_incoming = false", "pending-security-settings True these settings need a restart: encrypt_verify_incoming")]
    [InlineData("""domain = "other" """, "pending-settings False these settings need a restart: domain")]
    [InlineData("""acl { token_ttl = "30s" }""", "")]
    [InlineData("""node_meta { rack = "a" }""", "")]
    public async Task A_setting_that_needs_a_restart_is_reported_until_it_is_undone(string change, string expected)
    {
        await using OurAgent agent = await OurAgent.StartAsync(string.Empty, ports: _ports);

        await agent.ReloadAsync(Started, change);
        Assert.Equal(expected, await FindingsAsync(agent));

        await agent.ReloadAsync();
        Assert.Empty(await FindingsAsync(agent));
    }

    [Fact]
    public async Task A_new_gossip_key_is_not_pending_once_the_keyring_has_had_it()
    {
        // An operation on the keyring times out after 16 of these intervals.
        const string Gossip = """gossip_lan { gossip_interval = "1m" }""";
        await using OurAgent agent = await OurAgent.StartAsync([Gossip, $"encrypt = \"{FirstKey}\""], ports: _ports);
        await agent.ReloadAsync(Started, Gossip, $"encrypt = \"{SecondKey}\"");
        Assert.Contains("restart: encrypt;", await FindingsAsync(agent), StringComparison.Ordinal);

        using var key = new StringContent($$"""{"Key":"{{SecondKey}}"}""");
        using HttpResponseMessage installed = await agent.Http.PostAsync("/v1/operator/keyring", key);
        Assert.Empty(await FindingsAsync(agent));

        using var removal = new HttpRequestMessage(HttpMethod.Delete, "/v1/operator/keyring") { Content = key };
        using HttpResponseMessage removed = await agent.Http.SendAsync(removal);
        Assert.True(removed.IsSuccessStatusCode);
        Assert.Empty(await FindingsAsync(agent));
    }

    [Fact]
    public async Task A_reload_that_failed_is_reported_without_its_details_until_one_succeeds()
    {
        await using OurAgent agent = await OurAgent.StartAsync(string.Empty, ports: _ports);

        await Assert.ThrowsAsync<AgentFailedException>(() => agent.ReloadAsync(Started, """watches = [{ type = "secret" }]"""));
        Assert.Equal("reload False Failed reloading watches", await FindingsAsync(agent));

        await agent.ReloadAsync();
        Assert.Empty(await FindingsAsync(agent));
    }

    private static async Task<string> FindingsAsync(OurAgent agent)
    {
        Assessment all = (await agent.Http.GetFromJsonAsync("/v1/agent/findings", OutcomeJson.Default.Assessment))!;
        return string.Join('\n', all.Findings
            .Where(found => found.Name == "reload" || found.Name.StartsWith("pending-", StringComparison.Ordinal))
            .Select(found => $"{found.Name} {found.Degrades} {found.Cases[0].Error}"));
    }
}
