using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;

namespace K8sConsul.Agent.Tests.Http;

/// <summary>Whatever name was accepted in a body can be read and deleted through a path.</summary>
public sealed class ExactPathTests
{
    private static readonly string[] _names =
        ["GET http://localhost/health", "/a", "a/", "a//", ".", "..", "a/../b", "a/./b", "100%", "a?b#c", " a ", "a\nb", "a\u00a0b"];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_client_of_Consul_can_update_and_deregister_any_service_and_check()
    {
        await using OurAgent agent = await OurAgent.StartAsync(string.Empty);
        foreach (string name in _names)
        {
            var service = new JsonObject { ["Name"] = "web", ["ID"] = name };
            var check = new JsonObject { ["Name"] = name, ["TTL"] = "1h" };
            await ExpectAsync(agent, HttpStatusCode.OK, "PUT", "agent/service/register", service.ToJsonString());
            await ExpectAsync(agent, HttpStatusCode.OK, "PUT", "agent/check/register", check.ToJsonString());
            string id = GoUrlEscape.Path(name);
            await ExpectAsync(agent, HttpStatusCode.OK, "GET", $"agent/service/{id}");
            await ExpectAsync(agent, HttpStatusCode.OK, "PUT", $"agent/check/pass/{id}");
            await ExpectAsync(agent, HttpStatusCode.OK, "GET", $"agent/health/service/id/{id}");
            await ExpectAsync(agent, HttpStatusCode.OK, "PUT", $"agent/service/maintenance/{id}?enable=true");
            await ExpectAsync(agent, HttpStatusCode.OK, "PUT", $"agent/check/deregister/{id}");
            await ExpectAsync(agent, HttpStatusCode.OK, "PUT", $"agent/service/deregister/{id}");
        }

        Assert.Equal("{}", (await agent.Http.GetStringAsync("/v1/agent/services", Stop)).Trim());
        Assert.Equal("{}", (await agent.Http.GetStringAsync("/v1/agent/checks", Stop)).Trim());
        await ExpectAsync(agent, HttpStatusCode.MovedPermanently, "PUT", "agent/check/deregister//unknown");
    }

    [Fact]
    public async Task Our_client_reads_and_deletes_what_the_servers_have_under_any_name()
    {
        await using OurAgent agent = await OurAgent.StartAsync(string.Empty);
        using ConsulClient client = ClientOf(agent);
        foreach (string name in _names)
        {
            var node = new JsonObject { ["Node"] = name, ["Address"] = "127.0.0.2", ["Service"] = new JsonObject { ["Service"] = name } };
            await ExpectAsync(agent, HttpStatusCode.OK, "PUT", "catalog/register", node.ToJsonString());
            Assert.Single((await client.SendAsync(CatalogApi.Service(name), Stop)).Value);

            // Config entries refuse control characters.
            string entryName = name.Replace('\n', '\u200b');
            var entry = new JsonObject { ["Kind"] = "service-defaults", ["Name"] = entryName };
            await client.SendAsync(ConfigEntryApi.Set(Encoding.UTF8.GetBytes(entry.ToJsonString())), Stop);
            Assert.NotNull((await client.SendAsync(ConfigEntryApi.Get("service-defaults", entryName), Stop)).Value);
            await client.SendAsync(ConfigEntryApi.Delete("service-defaults", entryName), Stop);
            Assert.Empty((await client.SendAsync(ConfigEntryApi.List("service-defaults"), Stop)).Value);

            var set = new JsonObject { ["KV"] = new JsonObject { ["Verb"] = "set", ["Key"] = name } };
            await ExpectAsync(agent, HttpStatusCode.OK, "PUT", "txn", $"[{set.ToJsonString()}]");
            await ExpectAsync(agent, HttpStatusCode.OK, "GET", $"kv/{GoUrlEscape.Path(name)}?exact-path");
            await client.SendAsync(KvApi.Delete(name), Stop);
            Assert.Empty((await client.SendAsync(KvApi.Keys(string.Empty), Stop)).Value);
        }
    }

    [Fact]
    public async Task The_flag_changes_nothing_but_the_name()
    {
        await using OurAgent agent = await OurAgent.StartAsync("""http_config { block_endpoints = ["/v1/kv/secret"] }""");
        await ExpectAsync(agent, HttpStatusCode.OK, "PUT", "kv/a/b", "1");
        await ExpectAsync(agent, HttpStatusCode.MovedPermanently, "GET", "kv/a//b");
        await ExpectAsync(agent, HttpStatusCode.NotFound, "GET", "kv/a//b?exact-path");
        await ExpectAsync(agent, HttpStatusCode.NotFound, "GET", "kv/../status/leader?exact-path");
        await ExpectAsync(agent, HttpStatusCode.MovedPermanently, "PUT", "kv/a//b?exact-path");
        await ExpectAsync(agent, HttpStatusCode.Forbidden, "GET", "kv/secret//a?exact-path");
        await ExpectAsync(agent, HttpStatusCode.OK, "GET", "kv-list/a//?exact-path");
    }

    [Fact]
    public async Task A_peering_with_the_name_of_a_route_is_deleted_by_another_spelling()
    {
        await using OurAgent agent = await OurAgent.StartAsync("peering { enabled = true }");
        await agent.UntilAsync(
            "the CA is ready",
            async () => (await agent.Http.GetStringAsync("/v1/connect/ca/roots", Stop)).Contains("RootCert", StringComparison.Ordinal));
        await ExpectAsync(agent, HttpStatusCode.OK, "POST", "peering/token", """{"PeerName": "token"}""");
        await ExpectAsync(agent, HttpStatusCode.OK, "GET", "peering/Token");
        await ExpectAsync(agent, HttpStatusCode.OK, "DELETE", "peering/Token");
        await ExpectAsync(agent, HttpStatusCode.NotFound, "GET", "peering/Token");
    }

    [Fact]
    public async Task A_stored_name_with_a_nul_can_be_deregistered()
    {
        await using OurAgent agent = await OurAgent.StartAsync("""checks = [{ name = "a\u0000b", ttl = "1h" }]""");
        using ConsulClient client = ClientOf(agent);
        Assert.Single((await client.SendAsync(AgentApi.Checks(), Stop)).Value);
        await client.SendAsync(AgentApi.DeregisterCheck("a\0b"), Stop);
        Assert.Empty((await client.SendAsync(AgentApi.Checks(), Stop)).Value);
    }

    private static ConsulClient ClientOf(OurAgent agent) =>
        ConsulClient.TryCreate(new ConsulClientOptions { Address = agent.Http.BaseAddress!.Authority }, out _)!;

    private static async Task ExpectAsync(OurAgent agent, HttpStatusCode status, string method, string target, string? body = null)
    {
        var asIs = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri($"{agent.Http.BaseAddress}v1/{target}", asIs));
        request.Content = body is null ? null : new StringContent(body);
        using HttpResponseMessage response = await http.SendAsync(request, Stop);
        string text = await response.Content.ReadAsStringAsync(Stop);
        Assert.True(response.StatusCode == status, $"{method} {target} {body}: {response.StatusCode} {text}");
    }
}
