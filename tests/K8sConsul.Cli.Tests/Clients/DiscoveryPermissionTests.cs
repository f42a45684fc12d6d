using System.Text.Json.Nodes;
using K8sConsul.Contracts.Client;
using K8sConsul.Extensions;
using K8sConsul.Extensions.Agent;
using K8sConsul.Extensions.Discovery;

namespace K8sConsul.Clients.Tests;

/// <summary>Discovery with a token whose policy changes. A list leaves out hidden instances just as it leaves out removed ones.</summary>
[CiTier]
public class DiscoveryPermissionTests : AgentScenario
{
    private const string Management = "5f0c1b0e-7a55-4a0b-9d55-0d1c6f1f3a02";
    private const string AnonymousId = "00000000-0000-0000-0000-000000000002";
    private const string ServiceRule = """service "Api" { policy = "read" } """;
    private const string NodeRule = """node "host" { policy = "read" } """;

    /// <summary>As a URL spells it. The rule and the registration have a capital.</summary>
    private readonly ServiceTarget _api = new("api", Datacenter: null);

    public DiscoveryPermissionTests()
        : base($$"""-hcl=acl { enabled = true default_policy = "deny" tokens { master = "{{Management}}" agent = "{{Management}}" } }""") =>
        Agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Management);

    protected virtual bool MarksFilteredLists => true;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_lost_permission_is_a_failure_and_a_removed_instance_is_not(bool isAnonymous)
    {
        string policy = (string)(await PutAsync("acl/policy", new { Name = "app", Rules = ServiceRule + NodeRule }))["ID"]!;
        string tokenPath = isAnonymous ? "acl/token/" + AnonymousId : "acl/token";
        JsonNode token = await PutAsync(tokenPath, new { Policies = new[] { new { ID = policy } } });
        var options = new ConsulOptions { Address = AgentAddress, Token = isAnonymous ? null : (string)token["SecretID"]! };
        using var agent = new AgentConnection(options, TimeProvider.System);
        var query = new InstanceQuery(agent, _api, new ConsulDiscoveryOptions());
        int port = 1;
        await RegisterAsync(port);
        Assert.Single(await query.NextAsync(default));

        foreach ((string rules, string lost) in new[] { (NodeRule, "service:read for Api"), (ServiceRule, "node:read for host") })
        {
            await PutAsync("acl/policy/" + policy, new { Name = "app", Rules = rules });

            // This write keeps the next query from blocking.
            await RegisterAsync(++port);
            Assert.Contains(lost, (await Assert.ThrowsAsync<ConsulException>(() => query.NextAsync(default))).Message);
            Assert.Contains(lost, (await Assert.ThrowsAsync<ConsulException>(() => query.NextAsync(default))).Message);
            if (MarksFilteredLists && !isAnonymous)
            {
                await Assert.ThrowsAsync<ConsulException>(() => new InstanceQuery(agent, _api, new()).NextAsync(default));
            }

            await PutAsync("acl/policy/" + policy, new { Name = "app", Rules = ServiceRule + NodeRule });
            Assert.Equal(port, Assert.Single(await query.NextAsync(default)).Service.Port);
        }

        await PutAsync("catalog/deregister", new { Node = "host" });
        Assert.Empty(await query.NextAsync(default));

        // A name that is no service is left to DNS, although the token has no permission for it.
        Assert.Empty(await new InstanceQuery(agent, _api with { Name = "other" }, new()).NextAsync(default));
    }

    private Task<JsonNode> RegisterAsync(int port) =>
        PutAsync("catalog/register", new { Node = "host", Address = "127.0.0.1", Service = new { Service = "Api", Port = port } });
}

[FullTier(Part.Packages)]
public sealed class DiscoveryPermissionWithRealConsulTests : DiscoveryPermissionTests
{
    protected override string Program => Testbed.Program("consul-real");

    protected override bool MarksFilteredLists => false;
}
