using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Server.Tests.Support;
using static K8sConsul.Agent.Tests.Acl.AclHttp;

namespace K8sConsul.Agent.Tests.Audit;

/// <summary>Requests to whole agents, and what their files then hold.</summary>
public sealed class AuditedRequestTests(AuditedAgents agents) : IClassFixture<AuditedAgents>
{
    private const string Anonymous = "00000000-0000-0000-0000-000000000002";

    [Fact]
    public async Task A_write_is_logged_by_its_agent_and_by_the_server_without_its_token_or_value()
    {
        object[] policies = await agents.Server.LinkAsync("""key "written" { policy = "write" }""");
        JsonNode token = await agents.Server.JsonAsync("PUT acl/token", new { Description = "deployer", Policies = policies });
        string secret = token.Text("SecretID");

        await agents.Client.JsonAsync($"PUT kv/written?flags=1&token={secret}", "the-value");

        JsonNode atClient = await agents.OfClient.CompletionAsync("/v1/kv/written");
        JsonNode atServer = await agents.OfServer.CompletionAsync("/v1/kv/written");
        foreach (JsonNode logged in new[] { atClient, atServer })
        {
            Assert.Equal((token.Text("AccessorID"), "deployer"), (logged["auth"].Text("accessor_id"), logged["auth"].Text("description")));
            Assert.Equal((DateTimeOffset)token["CreateTime"]!, (DateTimeOffset)logged["auth"]!["create_time"]!);
            Assert.Equal(("flags=1&token=<hidden>", "200"), (logged["request"].Text("query"), logged["response"].Text("status")));
        }

        Assert.Null(atClient["via"]);
        Assert.Matches(@"^127\.0\.0\.1:\d+$", atClient["request"].Text("remote_addr"));
        Assert.Equal(agents.Client.Http.BaseAddress!.Authority, atClient["request"].Text("host"));
        Assert.Equal(("c1", "127.0.0.1"), (atServer["via"].Text("node"), atServer["request"].Text("remote_addr")));
        await Eventually.TrueAsync(
            () => agents.OfServer.Of("/v1/acl/token")
                .Any(one => (string?)one["response"]?["token"]?["accessor_id"] == token.Text("AccessorID")),
            "the creation of the token is logged");
        Assert.All([secret, Root, "the-value"], hidden => Assert.DoesNotContain(hidden, agents.OfClient.Text + agents.OfServer.Text));
    }

    [Theory]
    [InlineData("PUT", "won", "cas=0", true)]
    [InlineData("PUT", "lost", "cas=1", false)]
    [InlineData("PUT", "unlocked", "release=11111111-1111-1111-1111-111111111111", false)]
    [InlineData("DELETE", "deleted", "cas=1&pretty", true)]
    public async Task A_write_is_logged_with_its_result_and_its_user_agent(string method, string key, string query, bool result)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"/v1/kv/{key}?{query}");
        request.Headers.Add("User-Agent", "deployer/1");

        using HttpResponseMessage response = await agents.Client.Http.SendAsync(request);

        Assert.Equal(result, bool.Parse(await response.Content.ReadAsStringAsync()));
        foreach (AuditTrail trail in new[] { agents.OfClient, agents.OfServer })
        {
            JsonNode logged = await trail.CompletionAsync("/v1/kv/" + key);
            Assert.Equal((result, "deployer/1"), ((bool)logged["response"]!["result"]!, logged["request"].Text("user_agent")));
        }
    }

    [Fact]
    public async Task A_value_that_is_read_is_not_taken_for_a_result()
    {
        await agents.Server.JsonAsync("PUT kv/switch", "true");

        await agents.Client.SendAsync(Root, "GET kv/switch?raw");

        Assert.Null((await agents.OfClient.CompletionAsync("/v1/kv/switch"))["response"]!["result"]);
    }

    [Fact]
    public async Task A_secret_in_the_place_of_an_accessor_ID_is_hidden()
    {
        string secret = await agents.Server.TokenAsync("""key "misplaced" { policy = "read" }""");

        await agents.Client.SendAsync(Root, "DELETE acl/token/" + secret);
        await agents.Client.SendAsync(secret, "PUT kv/own/" + secret);
        await agents.Client.SendAsync(Root, "PUT kv/mistyped&token=" + secret);

        foreach (AuditTrail trail in new[] { agents.OfClient, agents.OfServer })
        {
            await trail.CompletionAsync($"/v1/acl/token/{secret[..8]}<hidden>");
            await trail.CompletionAsync("/v1/kv/own/<hidden>");
            await trail.CompletionAsync("/v1/kv/mistyped&token=<hidden>");
            Assert.DoesNotContain(secret, trail.Text);
        }
    }

    [Theory]
    [InlineData("PUT", "anonymous", Anonymous)]
    [InlineData("GET", "anonymous", Anonymous)]
    [InlineData("DELETE", "wrong", "")]
    public async Task A_denial_at_an_agent_without_a_log_is_logged_by_the_server(string method, string secret, string accessor)
    {
        Assert.Equal(403, await agents.UnauditedClient.StatusAsync(secret, $"{method} kv/denied-{method}"));

        JsonNode logged = await agents.OfServer.CompletionAsync($"/v1/kv/denied-{method}");

        Assert.Equal((accessor, "403"), (logged["auth"].Text("accessor_id"), logged["response"].Text("status")));
        Assert.Equal((method, "c2"), (logged["request"].Text("operation"), logged["via"].Text("node")));
    }

    [Fact]
    public async Task A_read_that_is_too_large_for_a_batch_is_logged_once()
    {
        string value = Convert.ToBase64String(new byte[100_000]);
        await agents.UnauditedClient.JsonAsync("PUT txn", new[] { new { KV = new { Verb = "set", Key = "large", Value = value } } });

        await agents.UnauditedClient.JsonAsync("GET kv/large");

        await BarrierAsync();
        await agents.OfServer.CompletionAsync("/v1/kv/large");
        JsonNode transaction = await agents.OfServer.CompletionAsync("/v1/txn");
        Assert.Equal("""[{"verb":"set","kind":"key","name":"large"}]""", transaction["targets"]!.ToJsonString());
    }

    [Fact]
    public async Task A_registration_at_an_agent_without_a_log_is_logged_when_it_reaches_the_catalog()
    {
        await agents.UnauditedClient.JsonAsync("PUT agent/service/register", new { Name = "quiet" });

        await Eventually.TrueAsync(
            () => agents.OfServer.Of("/v1/catalog/register").Any(static one => one["targets"]?.ToJsonString().Contains("quiet") == true),
            "the registration is logged");
    }

    [Fact]
    public async Task Excluded_requests_and_the_routine_of_agents_are_left_out()
    {
        Assert.Equal(404, await agents.UnauditedClient.StatusAsync(Root, "GET kv/excluded"));
        string unseen = await agents.Server.TokenAsync("""agent "c2" { policy = "read" }""");
        await agents.UnauditedClient.JsonAsync("GET agent/self", token: unseen);

        await BarrierAsync();

        Assert.DoesNotContain("excluded", agents.OfServer.Text);
        Assert.DoesNotContain("/v1/internal/acl/grants", agents.OfServer.Text);
    }

    [Fact]
    public async Task A_request_whose_caller_gives_up_is_logged_as_aborted()
    {
        using var caller = new CancellationTokenSource();
        Task<HttpResponseMessage> waiting = agents.Client.Http.GetAsync("/v1/kv/awaited?index=999999999", caller.Token);
        await Eventually.TrueAsync(() => agents.OfServer.Of("/v1/kv/awaited").Length == 1, "the start is logged while the request waits");

        await caller.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        foreach (AuditTrail trail in new[] { agents.OfClient, agents.OfServer })
        {
            JsonNode logged = await trail.CompletionAsync("/v1/kv/awaited");
            Assert.Equal("""{"status":"499","aborted":true}""", logged["response"]!.ToJsonString());
        }
    }

    [Theory]
    [InlineData("PUT /v1/kv/query?a=%zz", "", "/v1/kv/query", "500")]
    [InlineData("PATCH /v1/kv/method", "", "/v1/kv/method", "405")]
    [InlineData("GET /v1//kv/unclean", "", "/v1//kv/unclean", "301")]
    [InlineData("GET /v1/unknown", "", "/v1/unknown", "404")]
    [InlineData("PUT /v1/kv/line%0Abreak", "", "/v1/kv/line%0Abreak", "400")]
    [InlineData("PUT /v1/kv/expect", "Expect: more\r\n", "/v1/kv/expect", "417")]
    [InlineData("PUT /v1/kv/agent", "User-Agent: \"}\\\u00ff\r\n", "/v1/kv/agent", "403")]
    [InlineData("PUT http://127.0.0.1/v1/%6Bv/absolute", "", "/v1/kv/absolute", "403")]
    public async Task CVE_2021_28156_a_malformed_request_is_logged_too(string line, string headers, string endpoint, string status)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", agents.Server.Http.BaseAddress!.Port);

        await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes($"{line} HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n{headers}\r\n"));

        Assert.Equal(status, (await agents.OfServer.CompletionAsync(endpoint))["response"].Text("status"));
    }

    [Fact]
    public async Task An_agent_whose_file_cannot_be_opened_serves_requests_and_has_a_finding_until_it_can()
    {
        using var directory = new TemporaryDirectory();
        string folder = Path.Combine(directory.Path, "folder");
        await File.WriteAllTextAsync(folder, "a file in the way");
        var trail = new AuditTrail(folder, "audit");
        await using OurAgent agent = await OurAgent.StartAsync([AuditTrail.Acls, trail.Settings], Root);

        // The sink is reported as soon as it cannot open the file, which may be before it has lost an event.
        await agent.UntilAsync("the sink and a loss are reported", async () => (await FindingsAsync()).Length == 2);

        File.Delete(folder);

        await agent.UntilAsync("only the loss is reported", async () => await FindingsAsync() is ["audit-loss"]);
        Assert.Equal("GapEvent", JsonNode.Parse(trail.Text.Split('\n')[0])!["payload"].Text("type"));

        async Task<string[]> FindingsAsync() =>
        [
            .. (await agent.JsonAsync("GET agent/findings"))["Findings"]!.AsArray()
                .Select(static finding => finding.Text("Name"))
                .Where(static name => name.StartsWith("audit", StringComparison.Ordinal)),
        ];
    }

    /// <summary>Returns when the server's file has the events of all earlier requests.</summary>
    private async Task BarrierAsync()
    {
        string key = Guid.NewGuid().ToString();
        await agents.UnauditedClient.JsonAsync("PUT kv/" + key);
        await agents.OfServer.CompletionAsync("/v1/kv/" + key);
    }
}
