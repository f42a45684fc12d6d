using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>What a terminating gateway and its callers learn from their agents.</summary>
public sealed class TerminatingFeedTests(MeshAgents agents) : IClassFixture<MeshAgents>
{
    // Each test has services of its own.
    private readonly string _gateway = $"out-{Guid.NewGuid():N}";
    private readonly string _db = $"db-{Guid.NewGuid():N}";

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    public async Task A_link_arrives_whole_or_with_an_error_and_a_lost_registration_changes_nothing(string role)
    {
        OurAgent agent = agents[role];
        await RegisterGatewayAsync(agent, new { Name = _db, CAFile = "ca.pem" }, new { Name = "hidden" }, new { Name = "*" });
        await agent.JsonAsync("PUT agent/service/register", new { Name = _db + "-any" });
        await agent.JsonAsync("PUT agent/service/register", new { Name = "secret" });
        await agent.JsonAsync("PUT config", new { Kind = "service-defaults", Name = _db, Protocol = "http" });
        object[] sources = [new { Name = "web", Action = "deny" }];
        await agent.JsonAsync("PUT config", new { Kind = "service-intentions", Name = _db, Sources = sources });
        object[] identities = [.. new[] { _gateway, _db, _db + "-any" }.Select(name => new { ServiceName = name })];
        const string Rules = """service "hidden" { policy = "deny" } service "secret" { policy = "read", intentions = "deny" }""";
        JsonNode policy = await agent.JsonAsync("PUT acl/policy", new { Name = _gateway, Rules });
        object request = new { ServiceIdentities = identities, Policies = new[] { new { ID = policy.Text("ID") } } };
        string token = (await agent.JsonAsync("PUT acl/token", request)).Text("SecretID");

        JsonArray links = await LinksAsync(_gateway);
        Assert.Equal(("ca.pem", "http"), (links[0]!["Service"].Text("CAFile"), links[0].Text("Protocol")));
        Assert.Contains("service:write on \"hidden\"", links[1].Text("Error"));
        Assert.DoesNotContain("secret", links.ToJsonString());

        await agent.JsonAsync("PUT agent/service/deregister/" + _gateway);
        Assert.Equal(links[0]!.ToJsonString(), (await LinksAsync($"?service={_gateway}&kind=terminating-gateway"))[0]!.ToJsonString());

        // An agent may respond to a registration before the catalog has it.
        Task<JsonArray> LinksAsync(string proxy) => Eventually.GetAsync("the intentions and the wildcard's service arrive", async () =>
            (await agent.JsonAsync("GET agent/connect/proxy-config/" + proxy, token: token))["Links"] is JsonArray found
            && found.Any(link => link!["Service"].Text("Name") == _db + "-any")
            && found[0]!["Entries"]?.AsArray().Count(entry => entry.Text("Name") == _db) == 2
                ? found
                : null);
    }

    [Fact]
    public async Task A_transparent_caller_gets_a_virtual_IP_a_destination_and_the_gateway_for_every_subset()
    {
        OurAgent agent = agents["client"];
        string web = "web-" + _db;
        await RegisterGatewayAsync(agent, new { Name = _db }, new { Name = _db + "-far" });
        var destination = new { Addresses = new[] { "far.example" }, Port = 443 };
        await agent.JsonAsync("PUT config", new { Kind = "service-defaults", Name = _db + "-far", Destination = destination });
        object[] sources = [new { Name = web, Action = "allow" }];
        await agent.JsonAsync("PUT config", new { Kind = "service-intentions", Name = "*", Sources = sources });
        var sidecar = new { Proxy = new { Mode = "transparent" }, Check = new { TTL = "1h" } };
        await agent.JsonAsync("PUT agent/service/register", new { Name = web, Connect = new { SidecarService = sidecar } });

        // The leader turns on the virtual IPs of linked services with a write of its own.
        JsonNode address = await Eventually.GetAsync(
            "the service has a virtual IP", async () => (await UpstreamAsync(_db))["VirtualIPs"]?.AsArray().FirstOrDefault());
        Assert.StartsWith("240.", (string?)address);
        Assert.Equal(443, (int)(await UpstreamAsync(_db + "-far"))["Destination"]!["Port"]!);

        string target = Uri.EscapeDataString($"service={_db}&filter={Uri.EscapeDataString("v1 in Service.Tags")}");
        await Eventually.TrueAsync("the subset has the gateway", async () =>
            (await agent.JsonAsync("GET agent/connect/proxy-health?target=" + target))[0]!["Instances"]!.AsArray()
                .Any(instance => instance!["Service"].Text("Service") == _gateway));

        Task<JsonNode> UpstreamAsync(string name) => Eventually.GetAsync($"{name} is an upstream", async () =>
            (await agent.JsonAsync($"GET agent/connect/proxy-config/{web}-sidecar-proxy"))["Upstreams"]!.AsArray()
                .FirstOrDefault(upstream => upstream!["Upstream"].Text("DestinationName") == name));
    }

    [Fact]
    public async Task A_transparent_caller_gets_a_denied_destination_after_an_allowed_one_with_the_same_address()
    {
        OurAgent agent = agents["client"];
        (string web, string denied, string allowed) = ("web-" + _db, _db + "-a", _db + "-b");
        await RegisterGatewayAsync(agent, new { Name = denied }, new { Name = allowed });
        foreach ((string name, string action) in new[] { (denied, "deny"), (allowed, "allow") })
        {
            var destination = new { Addresses = new[] { "shared.example" }, Port = 443 };
            await agent.JsonAsync("PUT config", new { Kind = "service-defaults", Name = name, Destination = destination });
            object[] sources = [new { Name = web, Action = action }];
            await agent.JsonAsync("PUT config", new { Kind = "service-intentions", Name = name, Sources = sources });
        }

        var sidecar = new { Proxy = new { Mode = "transparent" }, Check = new { TTL = "1h" } };
        await agent.JsonAsync("PUT agent/service/register", new { Name = web, Connect = new { SidecarService = sidecar } });

        await Eventually.TrueAsync("both are destinations, in that order", async () =>
            (await agent.JsonAsync($"GET agent/connect/proxy-config/{web}-sidecar-proxy?format-version=8"))["Upstreams"]!.AsArray()
                .Where(upstream => upstream!["Destination"] is not null && upstream["Chain"] is not null)
                .Select(upstream => upstream!["Upstream"].Text("DestinationName"))
                .Where(name => name == denied || name == allowed)
                .SequenceEqual([allowed, denied]));
    }

    [Fact]
    public async Task An_instance_of_the_service_itself_is_no_gateway_for_its_destination()
    {
        OurAgent agent = agents["server"];
        await RegisterGatewayAsync(agent, new { Name = _db });
        var own = new { Service = _db, Kind = "terminating-gateway", Port = 1, Connect = new { Native = true } };
        await agent.JsonAsync("PUT catalog/register", new { Node = _db, Address = "127.0.0.1", Service = own });
        await Eventually.TrueAsync("both are listed", async () => (await ListAsync(filter: "")).IsSupersetOf([_gateway, _db]));

        HashSet<string> gateways = await Eventually.GetAsync("the gateway is listed", async () =>
            await ListAsync(InstanceFilters.LinkingGateways) is var found && found.Contains(_gateway) ? found : null);
        Assert.DoesNotContain(_db, gateways);

        async Task<HashSet<string>> ListAsync(string filter)
        {
            string target = Uri.EscapeDataString($"service={_db}&filter={Uri.EscapeDataString(filter)}");
            JsonNode health = await agent.JsonAsync("GET agent/connect/proxy-health?target=" + target);
            return [.. health[0]!["Instances"]!.AsArray().Select(instance => instance!["Service"].Text("Service"))];
        }
    }

    private async Task RegisterGatewayAsync(OurAgent agent, params object[] links)
    {
        await agent.JsonAsync("PUT agent/service/register", new { Name = _gateway, Kind = "terminating-gateway", Port = 1 });
        await agent.JsonAsync("PUT config", new { Kind = "terminating-gateway", Name = _gateway, Services = links });
    }
}
