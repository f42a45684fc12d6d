using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>What a mesh gateway and its callers learn from their agents, with only the tokens of their service identities.</summary>
public sealed class MeshGatewayFeedTests(MeshAgents agents) : IClassFixture<MeshAgents>
{
    private readonly string _gateway = $"gateway-{Guid.NewGuid():N}";
    private readonly string _db = $"db-{Guid.NewGuid():N}";

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    public async Task The_feed_follows_the_services_of_the_mesh_and_their_subsets(string role)
    {
        OurAgent agent = agents[role];
        string token = await IdentityAsync(agent, _gateway, "mesh-gateway");
        var tagged = new { wan = new { Address = "gateway.example", Port = 443 } };
        await agent.JsonAsync(
            "PUT agent/service/register", new { Kind = "mesh-gateway", Name = _gateway, Port = 8443, TaggedAddresses = tagged }, token);
        JsonNode feed = await FeedAsync(hash: "");
        Assert.Equal("gateway.example", feed["Service"]!["TaggedAddresses"]!["wan"].Text("Address"));

        await RegisterAsync(agent, new { Service = _db + "-plain", Port = 1 });
        await RegisterAsync(agent, new { Service = _db, Port = 1, Connect = new { Native = true } });
        feed = await FeedAsync(feed.Text("Hash"));
        Assert.Null(Assert.Single(OwnServices(feed))["Subsets"]);

        var subsets = new { v1 = new { OnlyPassing = true } };
        await agent.JsonAsync("PUT config", new { Kind = "service-resolver", Name = _db, Subsets = subsets });
        feed = await FeedAsync(feed.Text("Hash"));
        Assert.True((bool)Assert.Single(OwnServices(feed))["Subsets"]!["v1"]!["OnlyPassing"]!);

        var policy = new { Name = _gateway, Rules = $$"""service "{{_gateway}}" { policy = "write" }""" };
        await agent.JsonAsync("PUT acl/policy", policy);
        token = (await agent.JsonAsync("PUT acl/token", new { Policies = new[] { new { Name = _gateway } } })).Text("SecretID");
        Assert.Empty(OwnServices(await FeedAsync(hash: "")));

        Task<JsonNode> FeedAsync(string hash) => agent.JsonAsync($"GET agent/connect/proxy-config/{_gateway}?hash={hash}", token: token);
    }

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    public async Task A_caller_watches_the_gateways_by_their_kind(string role)
    {
        OurAgent agent = agents[role];
        string token = await IdentityAsync(agent, _db);
        string index = "0";
        await UntilListedAsync();

        // The name stays in the catalog when its last gateway leaves.
        await RegisterAsync(agent, new { ID = "ordinary", Service = _gateway, Port = 1 });
        await RegisterAsync(agent, new { ID = "first", Kind = "mesh-gateway", Service = _gateway, Port = 1 });
        await UntilListedAsync("first");
        await RegisterAsync(agent, new { ID = "second", Kind = "mesh-gateway", Service = _gateway + "-2", Port = 1 });
        await UntilListedAsync("first", "second");
        await agent.JsonAsync("PUT catalog/deregister", new { Node = _gateway, ServiceID = "first" });
        await UntilListedAsync("second");

        string unprivileged = (await agent.JsonAsync("PUT acl/token", new { })).Text("SecretID");
        Assert.Empty((await ReadAsync("0", unprivileged))["Instances"]!.AsArray());

        async Task<JsonNode> ReadAsync(string known, string secret) => Assert.Single(
            (await agent.JsonAsync($"GET agent/connect/proxy-health?target=mesh-gateways%26index%3D{known}", token: secret)).AsArray())!;

        // Each read blocks until the next change, so a change that wakes no reader ends in a timeout.
        Task UntilListedAsync(params string[] ids) => agent.UntilAsync($"the gateways are {string.Join(", ", ids)}", async () =>
        {
            JsonNode result = await ReadAsync(index, token);
            index = result["Index"]!.ToString();
            return result["Instances"]!.AsArray().Where(entry => entry!["Node"].Text("Node") == _gateway)
                .Select(static entry => entry!["Service"].Text("ID")).Order().SequenceEqual(ids);
        });
    }

    [Theory]
    [InlineData("", 403)]
    [InlineData("""mesh = "read" service_prefix "" { policy = "read" }""", 403)]
    [InlineData("""service "mesh-gateway" { policy = "write" }""", 200)]
    [InlineData("""service_prefix "" { policy = "write" }""", 200)]
    [InlineData("""mesh = "write" """, 200)]
    public async Task The_right_to_its_own_name_does_not_make_a_service_a_mesh_gateway(string otherRules, int expected)
    {
        OurAgent agent = agents["server"];
        string rules = $$"""service "{{_gateway}}" { policy = "write" } node_prefix "" { policy = "write" } {{otherRules}}""";
        await agent.JsonAsync("PUT acl/policy", new { Name = _gateway, Rules = rules });
        string token = (await agent.JsonAsync("PUT acl/token", new { Policies = new[] { new { Name = _gateway } } })).Text("SecretID");
        await RegisterAsync(agent, new { Service = _gateway, Port = 1 });

        await ExpectAsync("agent/service/register", $"{{'Kind':'mesh-gateway','Name':'{_gateway}','Port':1}}");
        await ExpectAsync("catalog/register", $"{{'Node':'{_gateway}','Address':'127.0.0.3','Service':{GatewayAt(2)}}}");
        await ExpectAsync("txn", $"[{{'Service':{{'Verb':'set','Node':'{_gateway}','Service':{GatewayAt(3)}}}}}]");

        string GatewayAt(int port) => $"{{'Kind':'mesh-gateway','ID':'{_gateway}','Service':'{_gateway}','Port':{port}}}";

        async Task ExpectAsync(string path, string json)
        {
            (int status, string body) = await agent.SendAsync(token, "PUT " + path, json.Replace('\'', '"'));

            // A transaction reports a denied operation as a conflict.
            Assert.Equal(path == "txn" && expected == 403 ? 409 : expected, status);
            Assert.Equal(expected == 403, body.Contains("a mesh gateway needs", StringComparison.Ordinal));
        }
    }

    private static async Task<string> IdentityAsync(OurAgent agent, params string[] services)
    {
        var identities = services.Select(static service => new { ServiceName = service });
        return (await agent.JsonAsync("PUT acl/token", new { ServiceIdentities = identities })).Text("SecretID");
    }

    private Task<JsonNode> RegisterAsync(OurAgent agent, object service) =>
        agent.JsonAsync("PUT catalog/register", new { Node = _gateway, Address = "127.0.0.3", Service = service });

    private IEnumerable<JsonNode> OwnServices(JsonNode feed) =>
        (feed["MeshGateway"]!["Services"]?.AsArray() ?? []).OfType<JsonNode>().Where(service => service.Text("Name").StartsWith(_db));
}
