using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using static K8sConsul.Agent.Tests.Acl.AclHttp;

namespace K8sConsul.Agent.Tests.ConfigEntries;

/// <summary>What Consul 1.8.7 cannot judge, through client agents with ACLs on. Each test has its own service names.</summary>
[Collection(nameof(SecuredAgents))]
public sealed class ConfigEntryApiTests(SecuredAgents agents)
{
    private const string Allow = """{"Action":"allow"}""";
    private const string Deny = """{"Action":"deny"}""";
    private const string ByPath = """{"Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/v1"}}]}""";

    private OurAgent Client => agents.ClientWithoutAcls;

    [Fact]
    public async Task Both_intention_APIs_and_the_entry_show_the_same_intentions()
    {
        string id = (await Client.JsonAsync("POST connect/intentions", Legacy("a-web", "a-db"))).Text("ID");
        await Client.JsonAsync("PUT " + Exact("default/a-job", "a-db"), Deny);
        await Client.JsonAsync("PUT " + Exact("peer:west/a-job", "a-db"), Allow);

        Assert.Equal(id, (await Client.JsonAsync("GET " + Exact("a-web", "a-db"))).Text("ID"));
        Assert.False(await AllowsAsync(Client, "a-job", "a-db"));
        Assert.True(await AllowsAsync(Client, "peer:west/a-job", "a-db"));
        JsonNode entry = await Client.JsonAsync("GET config/service-intentions/a-db");
        Assert.Equal(["a-web", "a-job", "a-job"], Names(entry["Sources"]));

        await Client.JsonAsync("PUT config", entry.ToJsonString());
        Assert.Equal(404, await Client.StatusAsync(Root, "GET connect/intentions/" + id));
        foreach (string source in new[] { "a-web", "a-job", "peer:west/a-job" })
        {
            await Client.JsonAsync("DELETE " + Exact(source, "a-db"));
        }

        Assert.Equal(404, await Client.StatusAsync(Root, "GET config/service-intentions/a-db"));
    }

    [Fact]
    public async Task Permissions_need_HTTP_and_keep_the_service_on_HTTP()
    {
        Assert.Equal(500, await Client.StatusAsync(Root, "PUT " + Exact("b-web", "b-api"), ByPath));
        await Client.JsonAsync("PUT config", Defaults("b-api", "http"));
        await Client.JsonAsync("PUT " + Exact("b-web", "b-api"), ByPath);

        Assert.False(await AllowsAsync(Client, "b-web", "b-api"));
        Assert.Equal(500, await Client.StatusAsync(Root, "PUT config", Defaults("b-api", "tcp")));
        Assert.Equal(500, await Client.StatusAsync(Root, "DELETE config/service-defaults/b-api"));
    }

    [Theory]
    [InlineData("""{"Permissions":[{"Action":"allow","HTTP":{"PathRegex":"("}}]}""", 500)]
    [InlineData("""{"Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/","Method":["GET"]}}]}""", 400)]
    [InlineData("""{"Action":"allow","JWT":{"Providers":[{"Name":"sso"}]}}""", 500)]
    [InlineData("""{"Action":"allow","Meta":{"a":"b"}}""", 500)]
    [InlineData("null", 500)]
    [InlineData("{", 400)]
    public async Task An_intention_that_would_not_mean_what_it_says_is_refused(string body, int status)
    {
        await Client.JsonAsync("PUT config", Defaults("c-api", "http"));

        Assert.Equal(status, await Client.StatusAsync(Root, "PUT " + Exact("c-web", "c-api"), body));
        Assert.Equal(404, await Client.StatusAsync(Root, "GET config/service-intentions/c-api"));
    }

    [Fact]
    public async Task Concurrent_intentions_for_one_destination_are_all_kept()
    {
        await Task.WhenAll(Enumerable.Range(0, 24).Select(i => Client.JsonAsync("PUT " + Exact($"d-{i}", "d-db"), Allow)));

        Assert.Equal(24, (await Client.JsonAsync("GET config/service-intentions/d-db"))["Sources"]!.AsArray().Count);
    }

    [Fact]
    public async Task An_intention_needs_the_right_for_every_destination_that_it_affects()
    {
        string token = await Client.TokenAsync("""
            service_prefix "" { policy = "read" intentions = "write" }
            service "e-bank" { policy = "write" intentions = "deny" }
            """);
        string own = (await Client.JsonAsync("POST connect/intentions", Legacy("e-web", "e-shop"), token)).Text("ID");
        string foreign = (await Client.JsonAsync("POST connect/intentions", Legacy("e-job", "e-bank"))).Text("ID");

        Assert.Equal(403, await Client.StatusAsync(token, "PUT connect/intentions/" + own, Legacy("e-web", "e-bank")));
        Assert.Equal(403, await Client.StatusAsync(token, "PUT connect/intentions/" + foreign, Legacy("e-job", "e-shop")));
        Assert.Equal(403, await Client.StatusAsync(token, "PUT " + Exact("e-web", "*"), Allow));
        Assert.Equal(403, await Client.StatusAsync(token, "DELETE config/service-intentions/*"));
        Assert.Equal(403, await Client.StatusAsync(token, "GET config/service-intentions/e-bank"));
        Assert.DoesNotContain("e-bank", Names(await Client.JsonAsync("GET config/", token: token)));

        await Client.JsonAsync("DELETE config/service-intentions/E-BANK", token: token);
        await Client.JsonAsync("PUT connect/intentions/" + own, Legacy("e-web", "e-cart"), token);
        Assert.True(await AllowsAsync(Client, "e-job", "e-bank"));
        Assert.False(await AllowsAsync(Client, "e-web", "e-shop"));
        Assert.Equal("e-cart", (await Client.JsonAsync("GET connect/intentions/" + own)).Text("DestinationName"));
    }

    [Fact]
    public async Task Entries_are_filtered_and_deleted_by_check_and_set()
    {
        await Client.JsonAsync("PUT config", Defaults("f-1", "grpc"));
        await Client.JsonAsync("PUT config", Defaults("f-2", "http"));
        JsonNode found = await Client.JsonAsync("GET config/service-defaults?filter=Protocol==grpc and Name matches `^f-`");
        long index = (long)Assert.Single(found.AsArray())!["ModifyIndex"]!;

        await Client.JsonAsync("PUT config", Defaults("f-1", "grpc"));
        Assert.False((bool)await Client.JsonAsync($"DELETE config/service-defaults/f-1?cas={index + 1}"));
        Assert.True((bool)await Client.JsonAsync($"DELETE config/service-defaults/f-1?cas={index}"));
    }

    [Fact]
    public async Task Secondaries_write_in_the_primary_and_keep_their_own_exports()
    {
        await agents.SecondaryClient.JsonAsync("PUT config?dc=dc3", Defaults("g-db", "http"));
        await agents.SecondaryClient.JsonAsync($"PUT {Exact("g-web", "g-db")}&dc=dc2", Allow);
        await agents.Replicating.JsonAsync("PUT config", """{"Kind":"exported-services","Services":[{"Name":"g-db"}]}""");

        Assert.True(await AllowsAsync(agents.Primary, "g-web", "g-db"));
        await Eventually.TrueAsync("the intention is replicated", () => AllowsAsync(agents.Replicating, "g-web", "g-db"));
        Assert.Equal("http", (await agents.Replicating.JsonAsync("GET config/service-defaults/g-db")).Text("Protocol"));

        await agents.Replicating.JsonAsync("DELETE config/service-intentions/g-db");
        await Eventually.TrueAsync("the deletion is replicated", async () => !await AllowsAsync(agents.Replicating, "g-web", "g-db"));
        Assert.Equal(["g-db"], Names((await agents.Replicating.JsonAsync("GET config/exported-services/default"))["Services"]));
        Assert.Equal(404, await Client.StatusAsync(Root, "GET config/exported-services/default"));
    }

    [Fact]
    public async Task The_topology_follows_upstreams_chains_gateways_and_intentions()
    {
        await Client.JsonAsync("PUT catalog/register", """{"Node":"h","Address":"127.0.0.1","Service":{"Service":"h-web"}}""");
        await Client.JsonAsync("PUT catalog/register", """
            {"Node":"h","Address":"127.0.0.1","Check":{"Name":"c","ServiceID":"h-proxy","Status":"critical"},
             "Service":{"Service":"h-proxy","Kind":"connect-proxy","Port":1,"Proxy":{"DestinationServiceName":"h-web","DestinationServiceID":"h-web",
              "Mode":"transparent","Upstreams":[{"DestinationName":"h-old","LocalBindPort":2}]}}}
            """);
        await Client.JsonAsync(
            "PUT catalog/register", """{"Node":"h","Address":"127.0.0.1","Service":{"Service":"h-log","Connect":{"Native":true}}}""");
        await Client.JsonAsync("PUT config", """{"Kind":"service-resolver","Name":"h-old","Redirect":{"Service":"h-db"}}""");
        await Client.JsonAsync(
            "PUT config", """{"Kind":"ingress-gateway","Name":"h-edge","Listeners":[{"Port":80,"Services":[{"Name":"h-web"}]}]}""");
        await Client.JsonAsync("PUT " + Exact("*", "h-log"), Allow);
        await Client.JsonAsync("PUT " + Exact("h-job", "h-web"), Allow);

        JsonNode topology = await Client.JsonAsync("GET internal/ui/service-topology/h-web?kind=");
        Assert.Equal(["h-db proxy-registration false", "h-log wildcard-intention true"], Edges(topology["Upstreams"]));
        Assert.Equal(["h-edge proxy-registration false", "h-job specific-intention true"], Edges(topology["Downstreams"]));

        await Client.JsonAsync("PUT config", """{"Kind":"api-gateway","Name":"h-api","Listeners":[{"Port":80}]}""");
        await Client.JsonAsync(
            "PUT config", """{"Kind":"tcp-route","Name":"h-route","Parents":[{"Name":"h-api"}],"Services":[{"Name":"h-log"}]}""");
        topology = await Client.JsonAsync("GET internal/ui/service-topology/h-api?kind=api-gateway");
        Assert.Equal(["h-log proxy-registration true"], Edges(topology["Upstreams"]));

        JsonNode web = (await Client.JsonAsync("GET internal/ui/gateway-services-nodes/h-edge"))[0]!;
        Assert.Equal((true, true, 1), ((bool)web["ConnectedWithProxy"]!, (bool)web["TransparentProxy"]!, (int)web["ChecksCritical"]!));
        Assert.Equal("h-web.ingress.dc1.consul:80", (string?)Assert.Single(web["GatewayConfig"]!["Addresses"]!.AsArray()));
        Assert.Equal((0, 1), ((int)web["Instances"]!["Passing"]!, (int)web["Instances"]!["Critical"]!));
        Assert.Equal("h-job", (await Client.JsonAsync("GET internal/ui/gateway-intentions/h-edge"))[0].Text("SourceName"));

        string token = await Client.TokenAsync("""service "h-web" { policy = "read" } service "h-db" { policy = "read" }""");
        topology = await Client.JsonAsync("GET internal/ui/service-topology/h-web?kind=", token: token);
        Assert.Equal(["h-db"], Names(topology["Upstreams"]).Concat(Names(topology["Downstreams"])));
        Assert.True((bool)topology["FilteredByACLs"]!);

        static IEnumerable<string> Edges(JsonNode? list) =>
            list!.AsArray().Select(edge => $"{edge!["Name"]} {edge["Source"]} {edge["Intention"]!["Allowed"]}");
    }

    [Fact]
    public async Task Bootstrap_entries_are_created_in_any_order_and_a_reload_adds_only_missing_ones()
    {
        await using OurAgent agent = await OurAgent.StartAsync("""
            default_intention_policy = "deny"
            telemetry { prometheus_retention_time = "1m" disable_hostname = true }
            config_entries {
              bootstrap { kind = "service-splitter" name = "web" splits { weight = 100 } }
              bootstrap { kind = "proxy-defaults" name = "global" config { protocol = "http" } }
            }
            """);
        await UntilStoredAsync("service-splitter/web");
        Assert.False(await AllowsAsync(agent, "a", "web"));
        Assert.Contains(
            """state_config_entries{datacenter="dc1",kind="service-splitter"} 1""",
            (await agent.SendAsync(Root, "GET agent/metrics?format=prometheus")).Body,
            StringComparison.Ordinal);

        await agent.ReloadAsync("""
            config_entries {
              bootstrap { kind = "proxy-defaults" name = "global" config { protocol = "grpc" } }
              bootstrap { kind = "mesh" }
            }
            """);
        await UntilStoredAsync("mesh/mesh");
        Assert.Equal("http", (await agent.JsonAsync("GET discovery-chain/web"))["Chain"].Text("Protocol"));

        Task UntilStoredAsync(string path) =>
            agent.UntilAsync(path, async () => await agent.StatusAsync(Root, "GET config/" + path) == 200);
    }

    private static string Exact(string source, string destination) => $"connect/intentions/exact?source={source}&destination={destination}";

    private static string Legacy(string source, string destination) =>
        $$"""{"SourceName":"{{source}}","DestinationName":"{{destination}}","Action":"allow"}""";

    private static string Defaults(string name, string protocol) =>
        $$"""{"Kind":"service-defaults","Name":"{{name}}","Protocol":"{{protocol}}"}""";

    private static IEnumerable<string?> Names(JsonNode? list) => list!.AsArray().Select(item => (string?)item!["Name"]);

    private static async Task<bool> AllowsAsync(OurAgent agent, string source, string destination) =>
        (bool)(await agent.JsonAsync($"GET connect/intentions/check?source={source}&destination={destination}"))["Allowed"]!;
}
