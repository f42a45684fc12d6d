using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;
using static K8sConsul.Agent.Tests.Acl.AclHttp;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>Regression tests for Consul's published advisories about the HTTP API. SECURITY.md lists them.</summary>
[Collection(nameof(SecuredAgents))]
public sealed class AdvisoryTests(SecuredAgents agents)
{
    private const string WritesWeb = """service "web" { policy = "write" }""";

    private OurAgent Server => agents.Primary;

    [Fact]
    public async Task CVE_2019_12291_a_prefix_rule_deletes_no_keys_outside_it()
    {
        string token = await Server.TokenAsync("""key_prefix "tree/a/" { policy = "write" } key "tree/" { policy = "write" }""");
        await Server.JsonAsync("PUT kv/tree/b");
        Assert.Equal(403, await Server.StatusAsync(token, "DELETE kv/tree/?recurse"));
        Assert.Equal(409, await Server.StatusAsync(token, "PUT txn", """[{"KV":{"Verb":"delete-tree","Key":"tree/"}}]"""));
        Assert.Equal(200, await Server.StatusAsync(token, "DELETE kv/tree/a/?recurse"));
        Assert.Equal(200, await Server.StatusAsync(Root, "GET kv/tree/b"));
    }

    [Fact]
    public async Task CVE_2020_12797_changed_legacy_rules_reach_other_datacenters()
    {
        foreach ((string access, int status) in new[] { ("write", 200), ("deny", 403) })
        {
            await Server.JsonAsync("PUT acl/update", new { ID = "legacy", Rules = $$"""key "" { policy = "{{access}}" }""" });
            await Eventually.TrueAsync("the rules are replicated", async () =>
                (await agents.Replicating.SendAsync(Root, "GET acl/info/legacy")).Body.Contains(access, StringComparison.Ordinal));
            Assert.Equal(status, await agents.Replicating.StatusAsync("legacy", "PUT kv/legacy"));
        }
    }

    [Theory]
    [InlineData(true, 403)]
    [InlineData(false, 200)]
    public async Task CVE_2020_13170_a_local_token_works_only_in_its_datacenter(bool isLocal, int elsewhere)
    {
        string token = await Server.TokenAsync("""key "l" { policy = "write" } agent_prefix "" { policy = "read" }""", isLocal);
        Assert.Equal(200, await Server.StatusAsync(token, "PUT kv/l"));
        Assert.Equal(elsewhere, await Server.StatusAsync(token, "PUT kv/l?dc=dc2"));
        foreach (OurAgent agent in new[] { agents.Replicating, agents.Secondary, agents.SecondaryClient })
        {
            Assert.Equal(elsewhere, await agent.StatusAsync(token, "PUT kv/l"));
            Assert.Equal(elsewhere, await agent.StatusAsync(token, "GET agent/self"));
        }
    }

    [Fact]
    public async Task CVE_2020_25864_a_raw_value_is_not_a_web_page()
    {
        await Server.JsonAsync("PUT kv/page", "<html></html>");
        using HttpResponseMessage response = await agents.ClientWithoutAcls.Http.GetAsync("/v1/kv/page?raw");
        Assert.Equal("text/plain", response.Content.Headers.ContentType?.MediaType);
        Assert.Equal(["nosniff"], response.Headers.GetValues("X-Content-Type-Options"));
        Assert.Equal(["sandbox"], response.Headers.GetValues("Content-Security-Policy"));
    }

    [Fact]
    public async Task CVE_2021_38698_a_proxy_needs_write_on_its_destination()
    {
        string token = await Server.TokenAsync(WritesWeb + """ node "p" { policy = "write" }""");
        await Server.JsonAsync("PUT catalog/register", new { Node = "p", Address = "127.0.0.1" });
        var proxy = new { ID = "x", Service = "web", Kind = "connect-proxy", Port = 1, Proxy = new { DestinationServiceName = "db" } };
        var inCatalog = new { Node = "p", Address = "127.0.0.1", Service = proxy };
        var atAgent = new { Name = "web", proxy.Kind, proxy.Port, proxy.Proxy };
        var inTransaction = new[] { new { Service = new { Verb = "set", Node = "p", Service = proxy } } };

        Assert.Equal(403, await Server.StatusAsync(token, "PUT catalog/register", inCatalog));
        Assert.Equal(403, await Server.StatusAsync(token, "PUT agent/service/register", atAgent));
        Assert.Equal(409, await Server.StatusAsync(token, "PUT txn", inTransaction));
        Assert.Empty((await Server.JsonAsync("GET catalog/connect/db")).AsArray());
    }

    [Fact]
    public async Task CVE_2022_3920_and_2023_1297_imported_services_are_filtered_and_kept_apart()
    {
        await using OurAgent peer = await OurAgent.StartAsync(string.Empty);
        await peer.JsonAsync("PUT catalog/register", new { Node = "far", Address = "127.0.0.2", Service = new { Service = "twin" } });
        await Server.JsonAsync("PUT catalog/register", new { Node = "near", Address = "127.0.0.1", Service = new { Service = "twin" } });
        await peer.JsonAsync("PUT config", """{"Kind":"exported-services","Services":[{"Name":"twin","Consumers":[{"Peer":"us"}]}]}""");
        JsonNode invitation = await peer.JsonAsync("POST peering/token", new { PeerName = "us" });
        await Server.JsonAsync("POST peering/establish", new { PeerName = "them", PeeringToken = invitation.Text("PeeringToken") });
        Task<int> waiting = Server.StatusAsync(Root, "GET catalog/service/twin?peer=them&index=999999");

        Assert.Equal("far", Assert.Single((await Server.JsonAsync("GET catalog/service/twin?peer=them")).AsArray()).Text("Node"));
        Assert.Equal(403, await Server.StatusAsync("", "GET health/service/twin?peer=them"));
        foreach (string path in new[] { "catalog/services", "internal/ui/services", "internal/ui/nodes" })
        {
            Assert.DoesNotContain("twin", (await Server.SendAsync("", $"GET {path}?peer=them")).Body, StringComparison.Ordinal);
        }

        await peer.JsonAsync("DELETE peering/us");
        Assert.Equal(500, await waiting.InTimeAsync());
        Assert.Equal("near", Assert.Single((await Server.JsonAsync("GET catalog/service/twin")).AsArray()).Text("Node"));
    }

    [Fact]
    public async Task CVE_2024_10086_an_error_that_repeats_input_is_plain_text()
    {
        using var body = new StringContent("""{"<html>":1}""", Encoding.UTF8, "text/html");
        using HttpResponseMessage response = await Server.Http.PutAsync("/v1/acl/policy", body);
        Assert.Contains("<html>", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal("text/plain", response.Content.Headers.ContentType?.MediaType);
    }

    /// <summary>The body is one byte over the limit and never ends.</summary>
    [Theory]
    [InlineData("kv/large", 512 * 1024)]
    [InlineData("event/fire/large", 64 * 1024)]
    [InlineData("acl/policy", 2 * 1024 * 1024)]
    public async Task CVE_2025_11374_and_11375_a_body_without_a_length_is_bounded(string path, int limit)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, Server.Http.BaseAddress!.Port);
        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            $"PUT /v1/{path} HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n{limit + 1:x}\r\n{new string('x', limit + 1)}"));
        using var reader = new StreamReader(connection.GetStream());
        Assert.StartsWith("HTTP/1.1 413", await reader.ReadLineAsync().InTimeAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task CVE_2025_11392_dots_in_a_key_do_not_escape_its_prefix()
    {
        string token = await Server.TokenAsync("""key_prefix "app/" { policy = "write" }""");
        await Server.SendAsync(token, "PUT kv/app%2F..%2Foutside");
        await Server.SendAsync(token, "PUT txn", """[{"KV":{"Verb":"set","Key":"app/../outside"}}]""");
        Assert.Equal(404, await Server.StatusAsync(Root, "GET kv/outside"));
    }

    [Fact]
    public async Task CVE_2026_19016_a_transaction_deletes_no_session()
    {
        string id = (await Server.JsonAsync("PUT session/create")).Text("ID");
        await Server.SendAsync("", "PUT txn", new[] { new { Session = new { Verb = "delete", Session = new { ID = id } } } });
        Assert.Single((await Server.JsonAsync("GET session/info/" + id)).AsArray());
    }

    [Theory]
    [InlineData("PUT agent/service/register")]
    [InlineData("PUT agent/check/update/c")]
    [InlineData("PUT catalog/register")]
    [InlineData("PUT session/create")]
    [InlineData("PUT coordinate/update")]
    [InlineData("POST acl/login")]
    public async Task CVE_2026_19113_decoding_a_body_takes_bounded_memory(string line)
    {
        (int status, string text) = await Server.SendAsync("", line, new { Tags = new int[100_001] });
        Assert.Equal(400, status);
        Assert.Contains("more than 100000 values", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task CVE_2026_87090_a_node_cannot_take_the_ID_of_another()
    {
        var other = new { ID = Guid.NewGuid(), Node = "other", Address = "127.0.0.1" };
        var own = other with { Node = "own" };
        await Server.JsonAsync("PUT catalog/register", other);
        string token = await Server.TokenAsync("""node "own" { policy = "write" }""");

        Assert.Equal(403, await Server.StatusAsync(token, "PUT catalog/register", own));
        Assert.Equal(409, await Server.StatusAsync(token, "PUT txn", new[] { new { Node = new { Verb = "set", Node = own } } }));
    }

    [Fact]
    public async Task CVE_2026_115804_a_service_cannot_replace_the_check_of_another()
    {
        var service = new { Name = "db", Check = new { CheckID = "db-alive", TTL = "1h" } };
        await Server.JsonAsync("PUT agent/service/register", service);
        string token = await Server.TokenAsync(WritesWeb);
        Assert.Equal(403, await Server.StatusAsync(token, "PUT agent/service/register", service with { Name = "web" }));
    }

    [Theory]
    [InlineData("kv/merger/?keys")]
    [InlineData("catalog/services")]
    [InlineData("catalog/services?cached")]
    public async Task Only_a_caller_with_a_token_learns_that_results_are_hidden(string path)
    {
        await Server.JsonAsync("PUT kv/merger/acme");

        Assert.True(await IsMarkedAsync(await Server.TokenAsync(WritesWeb)));
        Assert.False(await IsMarkedAsync(string.Empty));
        Assert.False(await IsMarkedAsync("anonymous"));

        async Task<bool> IsMarkedAsync(string token)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/" + path) { Headers = { { "X-Consul-Token", token } } };
            using HttpResponseMessage response = await Server.Http.SendAsync(request);
            return response.Headers.Contains("X-Consul-Results-Filtered-By-ACLs");
        }
    }
}
