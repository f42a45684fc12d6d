using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Acl;
using K8sConsul.Agent.Tests.Support;
using static K8sConsul.Agent.Tests.Acl.AclHttp;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>ACL behavior that the recordings of Consul 1.8.7 do not cover.</summary>
[Collection(nameof(SecuredAgents))]
public sealed class AclApiTests(SecuredAgents agents)
{
    private OurAgent Server => agents.Primary;

    [Fact]
    public async Task Servers_authorize_events_from_a_client_without_ACL_settings()
    {
        Assert.Equal(403, await agents.ClientWithoutAcls.StatusAsync("", "PUT event/fire/refused"));
        Assert.Equal(200, await agents.ClientWithoutAcls.StatusAsync(Root, "PUT event/fire/allowed"));
        Assert.Equal("allowed", Assert.Single((await Server.JsonAsync("GET event/list?index=1")).AsArray()).Text("Name"));
    }

    [Fact]
    public async Task The_anonymous_token_has_its_rights_in_a_secondary_without_replication()
    {
        object[] policies = await Server.LinkAsync("""key "public" { policy = "write" } agent "c1" { policy = "read" }""");
        await Server.JsonAsync("PUT acl/token/00000000-0000-0000-0000-000000000002", new { Policies = policies });
        OurAgent client = agents.SecondaryClient;
        await Eventually.TrueAsync("the server grants it", async () => await client.StatusAsync("", "PUT kv/public") == 200);
        await Eventually.TrueAsync("the client grants it", async () => await client.StatusAsync("", "GET agent/self") == 200);
        Assert.Equal(403, await client.StatusAsync("", "PUT kv/private"));
    }

    [Fact]
    public async Task Deleting_a_token_ends_its_queries_and_streams_on_every_agent()
    {
        string token = await Server.TokenAsync("""key "w" { policy = "read" } agent_prefix "" { policy = "read" }""");
        OurAgent[] all = [Server, agents.Replicating, agents.SecondaryClient];
        string[] queries = ["GET kv/w?index=999999", "GET health/service/w?index=999999", "GET event/list?name=w&index=1"];
        Task<int[]> waiting = Task.WhenAll(from agent in all from query in queries select agent.StatusAsync(token, query));
        Stream[] logs = await Task.WhenAll(all.Select(agent => agent.Http.GetStreamAsync("/v1/agent/monitor?token=" + token)));

        await Server.JsonAsync("PUT acl/destroy/" + token);

        Assert.All(await waiting.InTimeAsync(), status => Assert.Equal(403, status));
        await Task.WhenAll(logs.Select(log => log.CopyToAsync(Stream.Null))).InTimeAsync();
    }

    /// <summary>The pipeline fails a handler that did not consult the token, which these paths could easily skip.</summary>
    [Theory]
    [InlineData("GET agent/services")]
    [InlineData("GET agent/checks")]
    [InlineData("GET agent/members?wan=1")]
    [InlineData("GET agent/members?filter=Name==absent")]
    [InlineData("PUT agent/service/deregister/absent")]
    [InlineData("PUT agent/check/deregister/absent")]
    [InlineData("PUT session/destroy/" + Root)]
    [InlineData("GET catalog/services?peer=absent")]
    [InlineData("PUT txn", "[]")]
    public async Task A_request_with_nothing_to_authorize_succeeds(string line, string? body = null) =>
        Assert.Equal(200, await agents.SecondaryClient.StatusAsync("", line, body));

    [Fact]
    public async Task Datacenter_is_an_alias_of_dc()
    {
        await Server.JsonAsync("PUT kv/alias?datacenter=dc3");
        Assert.Equal(200, await agents.Secondary.StatusAsync(Root, "GET kv/alias"));
        Assert.Equal(404, await Server.StatusAsync(Root, "GET kv/alias?datacenter=dc3&dc=dc1"));
    }

    [Theory]
    [InlineData("""peering = "read" """, 200, 403)]
    [InlineData("""operator = "write" peering = "deny" """, 403, 200)]
    [InlineData("""operator = "read" mesh = "deny" """, 200, 403)]
    public async Task Peering_and_mesh_rules_override_operator(string rules, int peerings, int exports)
    {
        string token = await Server.TokenAsync(rules);
        Assert.Equal(peerings, await Server.StatusAsync(token, "GET peerings"));
        Assert.Equal(exports, await Server.StatusAsync(token, "GET config/exported-services"));
    }

    [Theory]
    [InlineData("PUT acl/policy")]
    [InlineData("PUT acl/create")]
    public async Task Oversized_and_meaningless_rules_are_refused(string line)
    {
        Assert.Equal(500, await Server.StatusAsync(Root, line, new { Name = "absent", Rules = new string('#', RuleText.BytesMax + 1) }));
        Assert.Equal(500, await Server.StatusAsync(Root, line, new { Name = "absent", Rules = "key = \"deny\"" }));
        Assert.Equal((404, "Requested policy does not exist: ACL not found"), await Server.SendAsync(Root, "GET acl/policy/name/absent"));
    }

    [Fact]
    public async Task The_read_only_policy_reads_everything_but_secrets_and_cannot_be_changed()
    {
        JsonNode policy = await Server.JsonAsync("GET acl/policy/name/builtin/global-read-only");
        object[] links = [new { ID = policy.Text("ID") }];
        string token = (await Server.JsonAsync("PUT acl/token", new { Policies = links })).Text("SecretID");
        JsonArray listed = (await Server.JsonAsync("GET acl/tokens", token: token)).AsArray();

        Assert.Equal(["<hidden>"], listed.Select(entry => entry.Text("SecretID")).Distinct());
        Assert.Contains((await Server.JsonAsync("GET acl/tokens")).AsArray(), entry => entry.Text("SecretID") == token);
        Assert.Equal(403, await Server.StatusAsync(token, "PUT kv/a"));
        Assert.Equal(200, await Server.StatusAsync(Root, "PUT acl/policy/" + policy.Text("ID"), policy));
        Assert.Equal(500, await Server.StatusAsync(Root, "PUT acl/policy/" + policy.Text("ID"), new { Name = "x", Rules = "" }));
        Assert.Equal(500, await Server.StatusAsync(Root, "DELETE acl/policy/" + policy.Text("ID")));
    }

    [Fact]
    public async Task Tokens_are_found_by_a_part_of_their_description()
    {
        await Server.JsonAsync("PUT acl/token", new { Description = "has a needle in it" });
        JsonArray found = (await Server.JsonAsync("GET acl/tokens?description=needle")).AsArray();
        Assert.Equal("has a needle in it", Assert.Single(found).Text("Description"));
    }

    [Fact]
    public async Task Tokens_are_found_by_service_and_expanded()
    {
        await Server.JsonAsync("PUT acl/role", new { Name = "expanded", Policies = await Server.LinkAsync("mesh = \"read\"") });
        JsonNode token = await Server.JsonAsync(
            "PUT acl/token", """{"Roles":[{"Name":"expanded"}],"ServiceIdentities":[{"ServiceName":"cart"}],"ExpirationTTL":"8760h"}""");
        foreach (string template in new[] { "builtin/service", "builtin/node" })
        {
            await Server.JsonAsync(
                "PUT acl/token", $$"""{"TemplatedPolicies":[{"TemplateName":"{{template}}","TemplateVariables":{"name":"cart"} }]}""");
        }

        JsonNode read = await Server.JsonAsync($"GET acl/token/{token.Text("AccessorID")}?expanded=true");

        Assert.Equal(2, (await Server.JsonAsync("GET acl/tokens?servicename=cart")).AsArray().Count);
        Assert.Equal("expanded", Assert.Single(read["ExpandedRoles"]!.AsArray()).Text("Name"));
        Assert.Collection(
            read["ExpandedPolicies"]!.AsArray(),
            policy => Assert.Equal("mesh = \"read\"", policy.Text("Rules")),
            policy => Assert.StartsWith("service \"cart\"", policy.Text("Rules"), StringComparison.Ordinal));
        Assert.Equal(
            ("deny", "extend-cache", "n1", token.Text("SecretID")),
            (read.Text("AgentACLDefaultPolicy"), read.Text("AgentACLDownPolicy"), read.Text("ResolvedByAgent"), read.Text("SecretID")));
    }

    [Fact]
    public async Task A_login_gets_the_policy_that_a_binding_rule_names()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await Server.JsonAsync("PUT acl/policy", new { Name = "team-red", Rules = """key "red" { policy = "write" }""" });
        JsonNode method = await Server.JsonAsync("PUT acl/auth-method", new
        {
            Name = "teams",
            Type = "jwt",
            MaxTokenTTL = "720h",
            TokenNameFormat = "${auth_method_name}",
            Config = new { JWTValidationPubKeys = new[] { key.ExportSubjectPublicKeyInfoPem() }, ClaimMappings = new { sub = "team" } },
        });
        await Server.JsonAsync(
            "PUT acl/binding-rule",
            new { AuthMethod = "teams", Selector = "team in value", BindType = "policy", BindName = "team-${value.team}" });
        await Server.JsonAsync(
            "PUT acl/binding-rule",
            new { AuthMethod = "teams", Selector = "value.absent matches `admin`", BindType = "policy", BindName = "global-management" });

        Assert.Equal("${auth_method_name}", method.Text("TokenNameFormat"));
        Assert.Equal(403, await Server.StatusAsync("", "POST acl/login", Login("blue")));
        JsonNode token = await Server.JsonAsync("POST acl/login", Login("red"));
        Assert.Equal(200, await Server.StatusAsync(token.Text("SecretID"), "PUT kv/red"));

        object Login(string team)
        {
            byte[] claims = Encoding.UTF8.GetBytes($$"""{"sub":"{{team}}","iat":{{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}} }""");
            string signed = Base64Url.EncodeToString("""{"alg":"ES256"}"""u8) + "." + Base64Url.EncodeToString(claims);
            byte[] signature = key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256);
            return new { AuthMethod = "teams", BearerToken = signed + "." + Base64Url.EncodeToString(signature) };
        }
    }
}
