using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Proxies;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Peering;

/// <summary>
/// What the proxies of two peers learn from their agents. East has ACLs and a client agent, and exports <c>db</c>. In west, <c>web</c> has
/// that service as an upstream. Gateways and sidecars are only registered.
/// </summary>
public sealed class MeshPeeringTests : IAsyncLifetime
{
    private const string DbFeed = "GET agent/connect/proxy-config/?service=db&format-version=8";
    private const string WebFeed = "GET agent/connect/proxy-config/web-sidecar-proxy?format-version=8";

    private readonly MeshAgents _east = new();
    private OurAgent _west = null!;

    private OurAgent East => _east["server"];

    public async ValueTask InitializeAsync()
    {
        await _east.InitializeAsync();
        _west = await OurAgent.StartAsync("""
            service {
              name = "web"
              connect { sidecar_service { proxy { upstreams { destination_name = "db" destination_peer = "east" local_bind_port = 1 } } } }
            }
            """);
        JsonNode token = await East.JsonAsync("POST peering/token", new { PeerName = "west" });
        await _west.JsonAsync("POST peering/establish", new { PeerName = "east", PeeringToken = token.Text("PeeringToken") });
        await ExportAsync("db");
    }

    public async ValueTask DisposeAsync()
    {
        await _east.DisposeAsync();
        await _west.DisposeAsync();
    }

    [Fact]
    public async Task Proxies_get_the_roots_of_a_peer_for_as_long_as_they_need_them()
    {
        OurAgent client = _east["client"];
        await WriteAsync(_west, "config", "'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'http'}");
        JsonNode westRoots = await _west.JsonAsync("GET connect/ca/roots");
        Assert.Null((await client.JsonAsync(DbFeed))["Peers"]);

        await WriteAsync(_west, "config", "'Kind':'exported-services','Services':[{'Name':'web','Consumers':[{'Peer':'east'}]}]");
        await RegisterGatewayAsync("one", "passing");
        JsonNode importer = await PeerInAsync(client, DbFeed, roots: 1);
        Assert.Equal(("west", "db"), (importer.Text("Name"), (string?)Assert.Single(importer["Exports"]!.AsArray())));
        Assert.Equal(westRoots.Text("TrustDomain"), importer.Text("TrustDomain"));
        Assert.Equal(westRoots["Roots"]![0].Text("RootCert").Trim(), importer.Text("Roots").Trim());
        Assert.Equal(westRoots.Text("TrustDomain"), (await East.JsonAsync("GET peering/west")).Text("PeerTrustDomain"));

        // West has no gateway, so its own export stays one for discovery.
        JsonNode exporter = await PeerInAsync(_west, WebFeed, roots: 1);
        Assert.Equal(("east", "west", null), (exporter.Text("Name"), exporter.Text("NameAtPeer"), exporter["Exports"]));
        JsonNode chain = (await _west.JsonAsync(WebFeed))["Upstreams"]![0]!["Chain"]!;
        Assert.Equal(("tcp", "east"), (chain.Text("Protocol"), Assert.Single(chain["Targets"]!.AsObject()).Value.Text("Peer")));

        // Neither another service, nor a proxy of 2.0, nor a reader of the roots learns of them.
        Assert.Null((await client.JsonAsync("GET agent/connect/proxy-config/?service=cache&format-version=8"))["Peers"]);
        Assert.Null((await client.JsonAsync("GET agent/connect/proxy-config/?service=db"))["Peers"]);
        Assert.Single((await client.JsonAsync("GET agent/connect/ca/roots"))["Roots"]!.AsArray());

        const string Rotation = "'Provider':'consul','Config':{'PrivateKeyType':'ec','PrivateKeyBits':384}";
        await WriteAsync(_west, "connect/ca/configuration", Rotation);
        await PeerInAsync(client, DbFeed, roots: 2);
        await WriteAsync(East, "connect/ca/configuration", Rotation);
        await PeerInAsync(_west, WebFeed, roots: 2);

        await ExportAsync("cache");
        await LosesPeerAsync(client, DbFeed);
        await ExportAsync("*");
        await PeerInAsync(client, DbFeed, roots: 2);
        Assert.Equal(200, await _west.StatusAsync(AclHttp.Root, "DELETE peering/east"));
        await LosesPeerAsync(client, DbFeed);
        await LosesPeerAsync(_west, WebFeed);
    }

    [Fact]
    public async Task An_importer_learns_the_gateways_and_the_health_of_exported_services_and_nothing_else()
    {
        await RegisterSidecarAsync("db", "critical");
        await RegisterSidecarAsync("cache", "passing");
        Assert.Equal("", await InstancesAsync("db"));

        await RegisterGatewayAsync("one", "critical");
        await RegisterGatewayAsync("two", "passing");
        Assert.Equal("gateway.example:443 passing critical", await InstancesAsync("db"));
        await RegisterSidecarAsync("db", "warning");
        Assert.Equal("gateway.example:443 passing warning", await InstancesAsync("db"));

        (_, string whole) = await _west.SendAsync(AclHttp.Root, "GET health/connect/db?peer=east");
        Assert.DoesNotContain("private", whole, StringComparison.Ordinal);
        foreach (string hidden in new[] { "cache", "DB", "private-gateway", "consul" })
        {
            Assert.Equal("", await InstancesAsync(hidden));
        }
    }

    [Fact]
    public async Task A_resolver_gives_a_transparent_proxy_an_address_for_a_service_of_a_peer()
    {
        const string Feed = "GET agent/connect/proxy-config/transparent?format-version=8";
        await East.JsonAsync("GET connect/ca/roots");
        await RegisterGatewayAsync("one", "passing");
        await WriteAsync(_west, "config", "'Kind':'service-resolver','Name':'db-east','Redirect':{'Service':'db','Peer':'east'}");
        await WriteAsync(
            _west,
            "agent/service/register",
            "'Kind':'connect-proxy','Name':'transparent','Port':2,'Proxy':{'DestinationServiceName':'app','Mode':'transparent'}");

        await PeerInAsync(_west, Feed, roots: 1);

        JsonNode? upstream = (await _west.JsonAsync(Feed))["Upstreams"]!.AsArray()
            .Single(static upstream => upstream!["Upstream"].Text("DestinationName") == "db-east");
        Assert.StartsWith("240.", (string?)Assert.Single(upstream!["VirtualIPs"]!.AsArray()), StringComparison.Ordinal);
        Assert.Equal("east", Assert.Single(upstream["Chain"]!["Targets"]!.AsObject()).Value.Text("Peer"));
    }

    [Theory]
    [InlineData("'Datacenter':'dc2'", "both a peer and a datacenter")]
    [InlineData("'DestinationType':'prepared_query'", "cannot be a prepared query")]
    public async Task An_upstream_in_a_peer_is_a_service_without_a_datacenter(string member, string error)
    {
        string upstream = $"{{'DestinationName':'db','DestinationPeer':'east','LocalBindPort':1,{member}}}";
        string proxy = $"{{'Kind':'connect-proxy','Name':'p','Port':2,'Proxy':{{'DestinationServiceName':'a','Upstreams':[{upstream}]}}}}";

        (_, string body) = await _west.SendAsync(AclHttp.Root, "PUT agent/service/register", proxy.Replace('\'', '"'));

        Assert.Contains(error, body, StringComparison.Ordinal);
    }

    private static async Task WriteAsync(OurAgent agent, string path, string members)
    {
        (int status, string body) = await agent.SendAsync(AclHttp.Root, "PUT " + path, $"{{{members}}}".Replace('\'', '"'));
        Assert.True(status == 200, body);
    }

    private static Task<JsonNode> PeerInAsync(OurAgent agent, string feed, int roots) => Eventually.GetAsync(
        $"the feed has a peer with {roots} roots",
        async () => (await agent.JsonAsync(feed))["Peers"]?.AsArray()
            .SingleOrDefault(peer => peer.Text("Roots").AsSpan().Count("BEGIN CERTIFICATE") == roots));

    private static Task LosesPeerAsync(OurAgent agent, string feed) =>
        Eventually.TrueAsync("the feed has no peer", async () => (await agent.JsonAsync(feed))["Peers"] is null);

    private Task ExportAsync(string service) =>
        WriteAsync(East, "config", $"'Kind':'exported-services','Services':[{{'Name':'{service}','Consumers':[{{'Peer':'west'}}]}}]");

    private Task RegisterGatewayAsync(string id, string status) => RegisterAsync(
        id,
        "'Kind':'mesh-gateway','Service':'private-gateway','TaggedAddresses':{'wan':{'Address':'gateway.example','Port':443}}",
        status);

    private Task RegisterSidecarAsync(string service, string status) => RegisterAsync(
        service,
        $"'Kind':'connect-proxy','Service':'private-proxy','Proxy':{{'DestinationServiceName':'{service}'}}",
        status);

    private Task RegisterAsync(string id, string members, string status) => WriteAsync(
        East,
        "catalog/register",
        $"'Node':'private-{id}','Address':'private.example','Service':{{'ID':'{id}','Port':1,{members}}},"
        + $"'Check':{{'Name':'private','ServiceID':'{id}','Status':'{status}'}}");

    private async Task<string> InstancesAsync(string service)
    {
        JsonArray instances = (await _west.JsonAsync($"GET health/connect/{service}?peer=east")).AsArray();
        return string.Join(", ", instances.Select(static instance =>
            $"{instance!["Service"]!["Address"]}:{instance["Service"]!["Port"]} "
            + string.Join(' ', instance["Checks"]!.AsArray().Select(static check => check.Text("Status")))));
    }
}
