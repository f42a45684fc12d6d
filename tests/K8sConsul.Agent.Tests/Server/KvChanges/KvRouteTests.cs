using System.IO.Compression;
using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Api;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.KvChanges;

/// <summary>Watchers of keys at whole agents, and what all routes of <see cref="KvPaths"/> have in common.</summary>
public sealed class KvRouteTests
{
    private const string Management = "11111111-1111-1111-1111-111111111111";
    private const string Metrics = """telemetry { prometheus_retention_time = "1h" disable_hostname = true }""";
    private const string Acls = $$"""acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Management}}" } }""";

    private static IEnumerable<ApiRoute> Routes => ServerModules.RoutesForClients(new RouteSettings())
        .Where(static route => route.Path.StartsWith(KvPaths.Family, StringComparison.Ordinal));

    [Fact]
    public async Task Each_route_refuses_unknown_parameters_and_namespaces_and_is_blocked_with_its_key()
    {
        await using OurAgent agent = await OurAgent.StartAsync("""http_config { block_endpoints = ["/v1/kv/blocked"] }""");
        Assert.NotEmpty(Routes);
        foreach (ApiRoute route in Routes)
        {
            Assert.NotNull(route.AddedInRelease);
            foreach (string method in route.Operations.Select(static operation => operation.Method))
            {
                Assert.StartsWith("400 Unknown parameter \"later\"", await AskAsync(method, route.Path + "key?later"));
                Assert.StartsWith("400 Bad request: Invalid query parameter: \"ns\"", await AskAsync(method, route.Path + "key?ns=a"));
                Assert.StartsWith("403 Endpoint is blocked", await AskAsync(method, route.Path + "blocked/key"));
            }

            Assert.StartsWith("200 ", await AskAsync("GET", route.Path + "missing"));
        }

        async Task<string> AskAsync(string method, string url)
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), url);
            using HttpResponseMessage response = await agent.Http.SendAsync(request);
            return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
        }
    }

    [Fact]
    public async Task A_change_of_rights_and_the_deletion_of_the_token_end_a_wait()
    {
        await using OurAgent agent = await OurAgent.StartAsync([Acls, Metrics], Management);
        await PutAsync(agent, "kv/app/a", "1");
        await PutAsync(agent, "kv/app/b", "2");
        JsonNode policy = await PutAsync(agent, "acl/policy", Policy("app/a"));
        JsonNode token = await PutAsync(agent, "acl/token", """{"Policies":[{"Name":"app"}]}""");
        using var watcher = new HttpClient { BaseAddress = agent.Http.BaseAddress };
        watcher.DefaultRequestHeaders.Add("X-Consul-Token", (string)token["SecretID"]!);
        ChangeReply first = ChangeReply.Parse(await watcher.GetStringAsync("/v1/kv-changes/app/"));
        Assert.Equal("full +app/a", first.Summary);

        Task<string> waiting = watcher.GetStringAsync($"/v1/kv-changes/app/?since={first.Cursor}&wait=10m");
        await UntilWaitingAsync(agent, queries: 1);
        await PutAsync(agent, $"acl/policy/{policy["ID"]}", Policy("app/b"));
        ChangeReply second = ChangeReply.Parse(await waiting.InTimeAsync());
        Assert.Equal("full +app/b", second.Summary);

        Task<HttpResponseMessage> revoked = watcher.GetAsync($"/v1/kv-changes/app/?since={second.Cursor}&wait=10m");
        await UntilWaitingAsync(agent, queries: 1);
        using HttpResponseMessage deleted = await agent.Http.DeleteAsync($"/v1/acl/token/{token["AccessorID"]}");
        Assert.Equal(HttpStatusCode.Forbidden, (await revoked.InTimeAsync()).StatusCode);

        static string Policy(string key) => $$"""{"Name":"app","Rules":"key \"{{key}}\" { policy = \"read\" }"}""";
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(100_000)]
    [InlineData(400_000)]
    public async Task Watchers_that_share_a_list_get_the_bytes_of_a_plain_read_with_and_without_gzip(int valueBytes)
    {
        await using OurAgent agent = await OurAgent.StartAsync(Metrics);
        for (int i = 0; i < 4; i++)
        {
            await PutAsync(agent, $"kv/app/{i}", RandomNumberGenerator.GetHexString(valueBytes));
        }

        using HttpResponseMessage before = await agent.Http.GetAsync("/v1/kv/app/?recurse");
        string watch = "/v1/kv/app/?recurse&index=" + before.Headers.GetValues("X-Consul-Index").Single();
        Task<string>[] watchers = [.. Enumerable.Range(0, 6).Select(i => WatchAsync(compresses: i % 2 == 0))];
        await UntilWaitingAsync(agent, watchers.Length);
        await PutAsync(agent, "kv/app/new", "value");

        string expected = await agent.Http.GetStringAsync("/v1/kv/app/?recurse");
        Assert.All(await Task.WhenAll(watchers).InTimeAsync(), body => Assert.Equal(expected, body));
        await UntilMetricAsync(agent, "consul_memory_used_bytes{share=\"reads\"} 0");

        async Task<string> WatchAsync(bool compresses)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, watch);
            request.Headers.Add("Accept-Encoding", compresses ? "gzip" : "identity");
            using HttpResponseMessage response = await agent.Http.SendAsync(request);
            Assert.Equal(compresses, response.Content.Headers.ContentEncoding.Contains("gzip"));
            Stream body = await response.Content.ReadAsStreamAsync();
            using var reader = new StreamReader(compresses ? new GZipStream(body, CompressionMode.Decompress) : body);
            return await reader.ReadToEndAsync();
        }
    }

    [Theory]
    [InlineData(KvPaths.Changes, "since=c&wait=1m", true, "since=c")]
    [InlineData(KvPaths.Changes, "since=c", false, "since=c")]
    [InlineData("/v1/kv/", "wait=1m", false, "wait=1m")]
    public void Only_a_request_for_changes_blocks_without_an_index(string path, string query, bool mayBlock, string atOnce)
    {
        ApiRequest request = TestServer.Request("GET", path, query);
        Assert.Equal((mayBlock, atOnce), (request.MayBlock, request.WithoutBlocking().Query.Encode()));
    }

    private static async Task<JsonNode> PutAsync(OurAgent agent, string path, string body)
    {
        using var content = new StringContent(body);
        using HttpResponseMessage response = await agent.Http.PutAsync("/v1/" + path, content);
        return JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
    }

    private static Task UntilWaitingAsync(OurAgent agent, int queries) => UntilMetricAsync(agent, $"consul_rpc_queries_blocking {queries}");

    private static Task UntilMetricAsync(OurAgent agent, string line) => agent.UntilAsync(line, async () =>
        (await agent.Http.GetStringAsync("/v1/agent/metrics?format=prometheus")).Contains($"\n{line}\n", StringComparison.Ordinal));
}
