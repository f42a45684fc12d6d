using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Lifecycle;

/// <summary>Settings and responses of releases after 1.8.7, on a running agent.</summary>
public sealed class CurrentSettingsTests
{
    private const string Prometheus =
        """telemetry { prometheus_retention_time = "1h" disable_hostname = true enable_host_metrics = true }""";

    [Fact]
    public async Task An_agent_describes_itself_as_Consul_1_22_does()
    {
        await using OurAgent agent = await OurAgent.StartAsync(Prometheus);
        JsonNode config = JsonNode.Parse(await agent.Http.GetStringAsync("/v1/agent/self"))!["Config"]!;
        Assert.Equal("1.22.0 dc1 0001-01-01T00:00:00Z", $"{config["Version"]} {config["PrimaryDatacenter"]} {config["BuildDate"]}");

        using HttpResponseMessage read = await agent.Http.GetAsync("/v1/kv/a");
        Assert.Equal(["allow"], read.Headers.GetValues("X-Consul-Default-ACL-Policy"));
        Assert.Equal(["blocking-query"], read.Headers.GetValues("X-Consul-Query-Backend"));

        string metrics = await MetricsAsync(agent);
        string[] expected =
        [
            "server_isLeader 1", "state_nodes{datacenter=\"dc1\"} 1", "state_services{.*} 1", "state_service_instances{.*} 1",
            "version{.*version=\"1.22.0\".*} 1", "api_http_count{method=\"GET\",path=\"v1_kv_\"} 1",
            "host_memory_total [1-9]", "host_cpu_idle{cpu=\"cpu0\"}", "host_disk_size{path=\"/\"} [1-9]",
        ];
        Assert.All(expected, line => Assert.Matches("\nconsul_" + line, metrics));
        await agent.UntilAsync("the leader reports its last index", async () =>
            (ulong)JsonNode.Parse(await agent.Http.GetStringAsync("/v1/operator/raft/configuration"))!["Servers"]![0]!["LastIndex"]! > 0);
    }

    [Theory]
    [InlineData("", HttpStatusCode.OK)]
    [InlineData("disable_kv_key_validation = false", HttpStatusCode.BadRequest)]
    public async Task Keys_with_outer_spaces_are_refused_on_request(string settings, HttpStatusCode expected)
    {
        await using OurAgent agent = await OurAgent.StartAsync(settings);
        Assert.Equal(expected, await StatusAsync(agent, HttpMethod.Put, "/v1/kv/%20a"));
        Assert.Equal(expected, await StatusAsync(agent, HttpMethod.Put, "/v1/kv/a%20"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(agent, HttpMethod.Put, "/v1/kv/a%20b"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(agent, HttpMethod.Delete, "/v1/kv/a%20"));
    }

    [Theory]
    [InlineData("request_limits { mode = \"enforcing\" write_rate = 0 }", 200, 503, "rpc_rate_limit_exceeded")]
    [InlineData("request_limits { mode = \"enforcing\" read_rate = 0 }", 429, 200, "rpc_rate_limit_exceeded")]
    [InlineData("request_limits { mode = \"permissive\" read_rate = 0 }", 200, 200, "rpc_rate_limit_exceeded")]
    [InlineData("rpc_rate = 0 rpc_max_burst = 0", 429, 429, "client_rpc_exceeded")]
    public async Task A_server_applies_reloaded_rate_limits(string limits, int read, int write, string counter)
    {
        await using OurAgent agent = await OurAgent.StartAsync(Prometheus);
        await agent.ReloadAsync($"limits {{ {limits} }}");
        Assert.Equal(read, (int)await StatusAsync(agent, HttpMethod.Get, "/v1/catalog/nodes"));
        Assert.Equal(write, (int)await StatusAsync(agent, HttpMethod.Put, "/v1/kv/a"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(agent, HttpMethod.Get, "/v1/status/leader"));
        Assert.Matches("\nconsul_" + counter, await MetricsAsync(agent));
    }

    [Theory]
    [InlineData("read_timeout", "PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nx")]
    [InlineData("read_timeout", "PUT /v1/snapshot HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nx")]
    [InlineData("write_timeout", "GET /v1/kv/a?index=99999 HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData("idle_timeout", "GET / HTTP/1.1\r\nHost: a\r\n\r\n")]
    public async Task A_connection_that_exceeds_a_timeout_is_closed(string key, string request)
    {
        await using OurAgent agent = await OurAgent.StartAsync($"http_config {{ {key} = \"300ms\" }}");
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, agent.Http.BaseAddress!.Port);
        NetworkStream stream = client.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request));
        Assert.True(await Record.ExceptionAsync(() => stream.CopyToAsync(Stream.Null).InTimeAsync()) is null or IOException);
    }

    [Fact]
    public async Task The_read_timeout_does_not_cut_off_a_blocking_query()
    {
        await using OurAgent agent = await OurAgent.StartAsync("""http_config { read_timeout = "10ms" read_header_timeout = "1m" }""");
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(agent, HttpMethod.Get, "/v1/kv/a?index=99999&wait=100ms"));
    }

    [Fact]
    public async Task A_start_join_is_retried_until_the_other_agent_runs()
    {
        int[] ports = Ports.Take(4);
        await using OurAgent first = await OurAgent.StartAsync(
            $"""node_name = "n10" retry_interval = "50ms" start_join = ["127.0.0.1:{ports[3]}"]""");
        await using OurAgent second = await OurAgent.StartAsync("server = false", ports: ports);
        Assert.Equal(2, JsonNode.Parse(await second.Http.GetStringAsync("/v1/agent/members"))!.AsArray().Count);
    }

    private static Task<string> MetricsAsync(OurAgent agent) => agent.Http.GetStringAsync("/v1/agent/metrics?format=prometheus");

    private static async Task<HttpStatusCode> StatusAsync(OurAgent agent, HttpMethod method, string url)
    {
        using var request = new HttpRequestMessage(method, url);
        using HttpResponseMessage response = await agent.Http.SendAsync(request);
        return response.StatusCode;
    }
}
