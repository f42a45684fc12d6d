using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>Regression tests for Consul's published advisories about the service mesh. SECURITY.md lists them.</summary>
public sealed class MeshAdvisoryTests(MeshAgents agents) : IClassFixture<MeshAgents>
{
    // Each test has services of its own.
    private readonly string _db = $"db-{Guid.NewGuid():N}";

    private OurAgent Server => agents["server"];

    [Theory]
    [InlineData("server", "envoy_public_listener_json", "{}", "*:deny strict")]
    [InlineData("client", "envoy_public_listener_json", "{}", "*:deny strict")]
    [InlineData("client", "Envoy_Public_Listener_JSON", "{}", "*:deny strict")]
    [InlineData("client", "envoy_local_cluster_json", "{}", "*:deny strict")]
    [InlineData("client", "envoy_public_listener_json", "", "web:allow permissive")]
    [InlineData("client", "envoy_statsd_url", "udp://127.0.0.1:1", "web:allow permissive")]
    public async Task CVE_2026_15970_and_105608_a_proxy_with_a_custom_listener_denies_its_callers(
        string role, string key, string value, string expected)
    {
        await WriteAsync("'Kind':'mesh','AllowEnablingPermissiveMutualTLS':true");
        await WriteAsync($"'Kind':'service-intentions','Name':'{_db}','Sources':[{{'Name':'web','Action':'allow'}}]");
        await WriteAsync($"'Kind':'service-defaults','Name':'{_db}','MutualTLSMode':'permissive'");
        var proxy = new { Config = new Dictionary<string, string> { [key] = value } };

        // Without a format version in the request, this is what a proxy of release 2.0 gets too.
        JsonNode config = await ConfigOfSidecarAsync(agents[role], proxy);

        JsonNode intentions = Assert.Single(config["Entries"]!.AsArray(), static entry => entry.Text("Kind") == "service-intentions")!;
        JsonNode source = Assert.Single(intentions["Sources"]!.AsArray())!;
        Assert.Equal(expected, $"{source["Name"]}:{source["Action"]} {config["Service"]!["Proxy"]!["MutualTLSMode"]}");
    }

    [Theory]
    [InlineData("service", "envoy_cluster_json")]
    [InlineData("service", "ENVOY_LISTENER_JSON")]
    [InlineData("prepared_query", "envoy_listener_json")]
    public async Task CVE_2026_105608_an_upstream_with_a_custom_listener_or_cluster_is_not_called(string type, string key)
    {
        var settings = new Dictionary<string, string> { [key] = "{}" };
        object[] upstreams =
        [
            new { DestinationType = type, DestinationName = "custom", LocalBindPort = 1, Config = settings },
            new { DestinationName = "plain", LocalBindPort = 2 },
        ];

        JsonNode compiled = (await ConfigOfSidecarAsync(Server, new { Upstreams = upstreams }))["Upstreams"]!;

        Assert.Contains("cannot enforce", compiled[0].Text("Error"), StringComparison.Ordinal);
        Assert.Equal("service", compiled[0]!["Upstream"].Text("DestinationType"));
        Assert.Null(compiled[0]!["Chain"]);
        Assert.NotNull(compiled[1]!["Chain"]);
    }

    [Theory]
    [InlineData("'Kind':'proxy-defaults','Name':'global','Config':{'ENVOY_PUBLIC_LISTENER_JSON':'{}'}")]
    [InlineData("'Kind':'proxy-defaults','Name':'global','Config':{'Envoy_Cluster_Json':'{}'}")]
    public async Task CVE_2026_105608_no_spelling_of_an_escape_hatch_enters_the_defaults(string members) =>
        Assert.Contains("would not enforce", (await Server.SendAsync(AclHttp.Root, "PUT config", Json(members))).Body);

    [Fact]
    public async Task A_registration_cannot_have_Envoy_extensions()
    {
        var proxy = new { DestinationServiceName = _db, EnvoyExtensions = new[] { new { Name = "builtin/ext-authz" } } };
        var atAgent = new { Name = _db, Kind = "connect-proxy", Port = 1, Proxy = proxy };

        Assert.Equal(400, await Server.StatusAsync(AclHttp.Root, "PUT agent/service/register", atAgent));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData("{'Match':{'HTTP':{'PathPrefix':'/a'}}}")]
    [InlineData("{'Match':{},'Destination':null}")]
    [InlineData("{'Match':{'HTTP':null},'Destination':{'Namespace':'default'}}")]
    public async Task CVE_2020_12758_and_2026_19012_a_route_with_missing_parts_compiles(string route)
    {
        await WriteAsync($"'Kind':'service-defaults','Name':'{_db}','Protocol':'http'");
        await WriteAsync($"'Kind':'service-router','Name':'{_db}','Routes':[{route}]");

        JsonNode config = await agents["client"].JsonAsync($"GET agent/connect/proxy-config/?service=web&upstream={_db}");

        Assert.Equal(_db, Assert.Single(config["Upstreams"]![0]!["Chain"]!["Targets"]!.AsObject()).Value.Text("Service"));
    }

    [Theory]
    [InlineData("'Service':'@'")]
    [InlineData("'Service':'@','Kind':'ingress-gateway'")]
    [InlineData("'Service':'@-gateway'")]
    [InlineData("'Service':'@-gateway','Connect':{'Native':true}")]
    [InlineData("'Service':'@','Kind':'connect-proxy','Port':1,'Proxy':{'DestinationServiceName':'@-gateway'}")]
    public async Task CVE_2022_24687_no_registration_breaks_an_ingress_gateway(string members)
    {
        await AddGatewayAsync();
        string service = members.Replace("@", _db, StringComparison.Ordinal);

        await Server.JsonAsync("PUT catalog/register", Json($"'Node':'{_db}','Address':'127.0.0.1','Service':{{{service}}}"));

        Assert.NotNull((await GatewayUpstreamAsync())["Chain"]);
        await Server.JsonAsync("PUT catalog/deregister", new { Node = _db });
        Assert.Single((await Server.JsonAsync($"GET health/ingress/{_db}")).AsArray());
    }

    [Theory]
    [InlineData("'Redirect':{'Service':'far','Peer':'absent'}")]
    [InlineData("'Failover':{'*':{'Targets':[{'Peer':'absent'}]}}")]
    public async Task CVE_2023_0845_the_upstream_of_an_ingress_gateway_may_lead_to_a_peer(string members)
    {
        await WriteAsync($"'Kind':'service-resolver','Name':'{_db}',{members}");
        await AddGatewayAsync();

        JsonObject targets = (await GatewayUpstreamAsync())["Chain"]!["Targets"]!.AsObject();

        Assert.Contains(targets, static target => (string?)target.Value!["Peer"] == "absent");
    }

    private static string Json(string members) => $"{{{members}}}".Replace('\'', '"');

    private Task<JsonNode> WriteAsync(string members) => Server.JsonAsync("PUT config", Json(members));

    private async Task<JsonNode> ConfigOfSidecarAsync(OurAgent agent, object proxy)
    {
        await agent.JsonAsync("PUT agent/service/register", new { Name = _db, Connect = new { SidecarService = new { Proxy = proxy } } });
        return await agent.JsonAsync($"GET agent/connect/proxy-config/{_db}-sidecar-proxy");
    }

    private async Task AddGatewayAsync()
    {
        await WriteAsync($"'Kind':'ingress-gateway','Name':'{_db}-gateway','Listeners':[{{'Port':1,'Services':[{{'Name':'{_db}'}}]}}]");
        await agents["client"].JsonAsync("PUT agent/service/register", new { Name = _db + "-gateway", Kind = "ingress-gateway" });
    }

    private async Task<JsonNode> GatewayUpstreamAsync() =>
        Assert.Single((await agents["client"].JsonAsync($"GET agent/connect/proxy-config/{_db}-gateway"))["Upstreams"]!.AsArray())!;
}
