using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>Who may attract the traffic that transparent proxies send to an address.</summary>
[Collection(nameof(SecuredAgents))]
public sealed class VirtualAddressTests(SecuredAgents agents)
{
    private const string WritesAll = """service_prefix "" { policy = "write" } """;
    private const string WritesNodes = """node_prefix "" { policy = "write" } """;

    private readonly string _name = $"ads-{Guid.NewGuid():N}";

    private OurAgent Server => agents.Primary;

    private string WritesOwn => $$"""service_prefix "{{_name}}" { policy = "write" } """;

    [Theory]
    [InlineData("198.51.100.20", false)]
    [InlineData("::ffff:240.0.0.1", false)]
    [InlineData("198.51.100.20", true)]
    public async Task Every_way_to_register_an_address_needs_write_on_all_services(string address, bool isNative)
    {
        JsonObject service = Service("virtual", address, isNative);
        string[] refused = [WritesOwn, WritesAll + """service "db" { policy = "read" }"""];
        foreach (string rules in refused)
        {
            Assert.Equal((403, 403, 409), await RegisterEverywhereAsync(await Server.TokenAsync(rules + WritesNodes), service));
        }

        Assert.Empty((await Server.JsonAsync("GET catalog/connect/" + _name)).AsArray());
        Assert.Equal((200, 200, 200), await RegisterEverywhereAsync(await Server.TokenAsync(WritesAll + WritesNodes), service));
    }

    [Fact]
    public async Task Registering_a_port_mapping_needs_write_on_all_services()
    {
        JsonObject service = Mapped("198.51.100.20:80", targetPort: 8080);

        Assert.Equal((403, 403, 409), await RegisterEverywhereAsync(await Server.TokenAsync(WritesOwn + WritesNodes), service));
        Assert.Equal((200, 200, 200), await RegisterEverywhereAsync(await Server.TokenAsync(WritesAll + WritesNodes), service));
    }

    [Theory]
    [InlineData("198.51.100.21:80", 8080)]
    [InlineData("198.51.100.20:80", 22)]
    public async Task The_owner_cannot_change_a_port_mapping(string frontend, int targetPort)
    {
        await Server.JsonAsync("PUT agent/service/register", AtAgent(Mapped("198.51.100.20:80", 8080)), await Server.TokenAsync(WritesAll));

        string own = await Server.TokenAsync(WritesOwn);
        Assert.Equal(403, await Server.StatusAsync(own, "PUT agent/service/register", AtAgent(Mapped(frontend, targetPort))));
    }

    [Fact]
    public async Task A_port_mapping_reaches_the_feeds_of_its_proxy_and_of_waiting_callers()
    {
        string config = $"GET agent/connect/proxy-config/?service=web&upstream={_name}";
        await Server.JsonAsync("PUT agent/service/register", AtAgent(Mapped("198.51.100.20:80", 8080)));
        await Eventually.TrueAsync("the first is listed", async () => Frontends(await Server.JsonAsync(config)) == "198.51.100.20:80");
        Task<JsonNode> next = Server.JsonAsync($"{config}&hash={(await Server.JsonAsync(config))["Hash"]}");

        await Server.JsonAsync("PUT agent/service/register", AtAgent(Mapped("198.51.100.20:81", 9100)));

        Assert.Equal("198.51.100.20:81", Frontends(await next));
        Assert.Equal("[9100]", (await Server.JsonAsync($"GET agent/connect/proxy-config/{_name}-instance"))["TargetPorts"]!.ToJsonString());

        static string Frontends(JsonNode feed) => string.Join(' ', feed["Upstreams"]![0]!["Frontends"]?.AsArray() ?? []);
    }

    [Fact]
    public async Task Registering_an_instance_that_is_dialed_directly_needs_write_on_all_services()
    {
        JsonObject service = Service("other", "198.51.100.20");
        service["Proxy"]!["TransparentProxy"] = new JsonObject { ["DialedDirectly"] = true };

        Assert.Equal((403, 403, 409), await RegisterEverywhereAsync(await Server.TokenAsync(WritesOwn + WritesNodes), service));
        Assert.Equal((200, 200, 200), await RegisterEverywhereAsync(await Server.TokenAsync(WritesAll + WritesNodes), service));
    }

    [Fact]
    public async Task A_terminating_gateway_cannot_turn_on_direct_dialing()
    {
        var proxy = new { TransparentProxy = new { DialedDirectly = true } };
        var gateway = new { Kind = "terminating-gateway", Service = _name, Address = "198.51.100.20", Port = 1, Proxy = proxy };
        var registration = new { Node = _name, Address = "127.0.0.1", Service = gateway };

        Assert.Equal(403, await Server.StatusAsync(await Server.TokenAsync(WritesOwn + WritesNodes), "PUT catalog/register", registration));
        Assert.Equal(200, await Server.StatusAsync(await Server.TokenAsync(WritesAll + WritesNodes), "PUT catalog/register", registration));
    }

    [Theory]
    [InlineData(WritesAll)]
    [InlineData("mesh = \"write\"")]
    public async Task A_service_may_keep_direct_dialing_in_its_defaults_but_not_turn_it_on(string moreRules)
    {
        string own = await Server.TokenAsync(WritesOwn);
        var entry = new { Kind = "service-defaults", Name = _name, TransparentProxy = new { DialedDirectly = true } };

        Assert.Equal(403, await Server.StatusAsync(own, "PUT config", entry));
        Assert.Equal(200, await Server.StatusAsync(await Server.TokenAsync(WritesOwn + moreRules), "PUT config", entry));
        Assert.Equal(200, await Server.StatusAsync(own, "PUT config", entry));
    }

    [Fact]
    public async Task A_sidecar_service_cannot_claim_an_address()
    {
        var sidecar = new { TaggedAddresses = Tagged("virtual", "198.51.100.20") };
        var service = new { Name = _name, Connect = new { SidecarService = sidecar } };

        Assert.Equal(403, await Server.StatusAsync(await Server.TokenAsync(WritesOwn), "PUT agent/service/register", service));
    }

    /// <summary>Services from configuration files take the same way: the agent sends them with their own token.</summary>
    [Fact]
    public async Task The_servers_refuse_what_an_agent_without_ACLs_has_accepted()
    {
        string token = await Server.TokenAsync(WritesOwn + WritesNodes);

        await agents.ClientWithoutAcls.JsonAsync("PUT agent/service/register", AtAgent(Service("virtual", "198.51.100.20")), token);

        Assert.Empty((await Server.JsonAsync("GET catalog/connect/" + _name)).AsArray());
    }

    [Fact]
    public async Task The_owner_still_reports_checks_but_cannot_change_an_instance_that_has_an_address()
    {
        string token = await Server.TokenAsync(WritesOwn);
        JsonObject service = AtAgent(Service("virtual", "198.51.100.20"));
        await Server.JsonAsync("PUT agent/service/register", service, await Server.TokenAsync(WritesAll));

        await Server.JsonAsync($"PUT agent/service/maintenance/{_name}-instance?enable=true", token: token);

        Assert.Single((await Server.JsonAsync($"GET health/checks/{_name}-proxy")).AsArray());
        service["Port"] = 2;
        Assert.Equal(403, await Server.StatusAsync(token, "PUT agent/service/register", service));
    }

    [Theory]
    [InlineData("consul-virtual")]
    [InlineData("Virtual")]
    public async Task Other_tags_and_those_of_nodes_attract_nothing(string tag)
    {
        string config = $"GET agent/connect/proxy-config/?service=web&upstream={_name}";
        await Server.JsonAsync(config);
        var tags = new Dictionary<string, string> { ["virtual"] = "198.51.100.21" };
        var registration = new { Node = _name, Address = "127.0.0.1", TaggedAddresses = tags, Service = Service(tag, "198.51.100.20") };

        await Server.JsonAsync("PUT catalog/register", registration, await Server.TokenAsync(WritesOwn + WritesNodes));

        JsonArray addresses = (await Server.JsonAsync(config))["Upstreams"]![0]!["VirtualIPs"]!.AsArray();
        Assert.StartsWith("240.", (string?)Assert.Single(addresses), StringComparison.Ordinal);
    }

    private static JsonObject Tagged(string tag, string address) => new() { [tag] = new JsonObject { ["Address"] = address } };

    private static JsonObject AtAgent(JsonObject service)
    {
        JsonObject copy = service.DeepClone().AsObject();
        copy.Remove("Service", out JsonNode? name);
        copy["Name"] = name;
        return copy;
    }

    private JsonObject Service(string tag, string address, bool isNative = false)
    {
        var service = new JsonObject { ["ID"] = _name + "-instance", ["Port"] = 1, ["TaggedAddresses"] = Tagged(tag, address) };
        if (isNative)
        {
            service["Service"] = _name;
            service["Connect"] = new JsonObject { ["Native"] = true };
        }
        else
        {
            service["Service"] = _name + "-proxy";
            service["Kind"] = "connect-proxy";
            service["Proxy"] = new JsonObject { ["DestinationServiceName"] = _name };
        }

        return service;
    }

    private JsonObject Mapped(string frontend, int targetPort)
    {
        JsonObject service = Service("virtual:" + frontend, "198.51.100.1");
        service["TaggedAddresses"]!["virtual:" + frontend]!["Port"] = targetPort;
        return service;
    }

    private async Task<(int Agent, int Catalog, int Transaction)> RegisterEverywhereAsync(string token, JsonObject service)
    {
        await Server.JsonAsync("PUT catalog/register", new { Node = _name, Address = "127.0.0.1" });
        return (
            await Server.StatusAsync(token, "PUT agent/service/register", AtAgent(service)),
            await Server.StatusAsync(token, "PUT catalog/register", new { Node = _name + "-b", Address = "127.0.0.1", Service = service }),
            await Server.StatusAsync(token, "PUT txn", new[] { new { Service = new { Verb = "set", Node = _name, Service = service } } }));
    }
}
