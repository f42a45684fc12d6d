using System.Net;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>Configurations and requests that Consul's users have reported. Numbers are issues of hashicorp/consul.</summary>
public sealed class UserInputTests : IDisposable
{
    private readonly Shell _shell = new(AgentProcess.Program);

    public void Dispose() => _shell.Dispose();

    /// <summary>10431: resolvers discard a response whose SOA record names another zone.</summary>
    [Fact]
    public async Task A_query_in_the_alternative_domain_gets_that_domain_in_the_SOA_record()
    {
        string dig = Testbed.Program("dig");
        await using AgentProcess agent = await StartAsync("-hcl=alt_domain = \"alt.test\"");
        ShellResult result = await _shell.RunAsync($"{dig} @127.0.0.1 -p {agent.DnsPort} absent.service.alt.test +noall +authority");
        Assert.StartsWith("alt.test.", result.Output);
    }

    /// <summary>3932: fields may be spelled as in configuration files. 3559: an empty check is not dropped silently.</summary>
    [Theory]
    [InlineData("""{"grpc": "127.0.0.1:PORT", "grpc_use_tls": true, "interval": "10s"}""", HttpStatusCode.OK)]
    [InlineData("{}", HttpStatusCode.BadRequest)]
    [InlineData("""{"TTL": "0s"}""", HttpStatusCode.BadRequest)]
    public async Task A_check_is_registered_or_refused(string check, HttpStatusCode expected)
    {
        await using AgentProcess agent = await StartAsync();
        string service = $$"""{"name": "rpc", "checks": [{{check.Replace("PORT", $"{agent.HttpPort}")}}]}""";
        using HttpResponseMessage response = await agent.Http.PutAsync("/v1/agent/service/register", new StringContent(service));
        Assert.Equal(expected, response.StatusCode);
    }

    /// <summary>6209: Consul 1.8.7 drops the rest of the block.</summary>
    [Theory]
    [InlineData(",", 0)]
    [InlineData("", 1)]
    public async Task JSON_in_an_HCL_file_needs_its_commas(string separator, int exitCode)
    {
        string file = await WriteAsync("agent.hcl", $$"""
            {
              "data_dir": "data", "bind_addr": "127.0.0.1",
              "dns_config": {
                "service_ttl": {"*": "5s"}{{separator}}
                "node_ttl": "7s"
              }
            }
            """);
        Assert.Equal(exitCode, (await _shell.RunAsync("consul validate " + file)).ExitCode);
    }

    /// <summary>6141.</summary>
    [Fact]
    public async Task JSON_in_an_HCL_file_may_repeat_its_services()
    {
        string file = await WriteAsync("web.hcl", """{"services": [{"name": "web"}], "services": [{"name": "api"}]}""");
        await using AgentProcess agent = await StartAsync("-config-file=" + file);
        Assert.Equal(["api", "web"], (await GetAsync(agent, "/v1/agent/services")).AsObject().Select(service => service.Key));
    }

    /// <summary>4914.</summary>
    [Fact]
    public async Task The_node_ID_of_a_host_needs_no_data_directory()
    {
        await using AgentProcess agent = await StartAsync("-disable-host-node-id=false");
        string first = $"{(await GetAsync(agent, "/v1/agent/self"))["Config"]!["NodeID"]}";
        await agent.KillAsync();
        Directory.Delete(agent.DataDirectory, recursive: true);
        await agent.StartWithLeaderAsync();
        Assert.Equal(Guid.Parse(first), Guid.Parse($"{(await GetAsync(agent, "/v1/agent/self"))["Config"]!["NodeID"]}"));
    }

    /// <summary>7866. The agent adopts the tags with its next full sync, up to two minutes later.</summary>
    [Fact]
    [FullTier(Part.Integrations)]
    public async Task Overridden_tags_survive_a_reload()
    {
        string file = await WriteAsync("app.json", """{"service": {"name": "app", "tags": ["standby"], "enable_tag_override": true}}""");
        await using AgentProcess agent = await StartAsync("-config-file=" + file);
        await Eventually.TrueAsync("the service is synced", () => HasTagAsync("/v1/catalog/service/app", "standby"));
        await PutAsync(agent, "/v1/catalog/register", """
            {"Node": "n1", "SkipNodeUpdate": true, "Service": {"Service": "app", "Tags": ["primary"], "EnableTagOverride": true}}
            """);
        await Eventually.TrueAsync(
            "the agent adopts the tags", () => HasTagAsync("/v1/agent/service/app", "primary"), () => agent.Log, TimeSpan.FromMinutes(3));

        await PutAsync(agent, "/v1/agent/reload", "");

        // A registration responds after all pending changes have been sent.
        await PutAsync(agent, "/v1/agent/service/register", """{"Name": "later"}""");
        Assert.True(await HasTagAsync("/v1/catalog/service/app", "primary"));

        async Task<bool> HasTagAsync(string path, string tag) => (await agent.Http.GetStringAsync(path)).Contains(tag);
    }

    /// <summary>612.</summary>
    [Fact]
    public async Task The_HTTP_socket_gets_the_configured_mode()
    {
        await using AgentProcess agent = await StartAsync(
            $"-hcl=addresses {{ http = \"127.0.0.1 unix://{_shell.Directory}/http.sock\" }}", "-hcl=unix_sockets { mode = \"0660\" }");
        await Eventually.TrueAsync(() => agent.Log.Contains("Consul agent running!"), "all listeners are open");
        Assert.Equal("660\n", (await _shell.RunAsync("stat -c %a http.sock")).Output);
    }

    /// <summary>hashicorp/consul-template 1103: a query that returned at once would make each watcher a busy loop.</summary>
    [Theory]
    [InlineData("/v1/catalog/node/absent")]
    [InlineData("/v1/catalog/node-services/absent")]
    public async Task A_blocking_query_waits_for_a_missing_node(string path)
    {
        await using AgentProcess agent = await StartAsync();
        await Eventually.TrueAsync(
            "the agent is synced", async () => (await agent.Http.GetStringAsync("/v1/catalog/service/consul")).Contains("lan_ipv4"));
        using HttpResponseMessage first = await agent.Http.GetAsync(path);
        string query = $"{path}?index={first.Headers.GetValues("X-Consul-Index").Single()}";
        Task<string> waiting = agent.Http.GetStringAsync(query);
        await agent.Http.GetStringAsync(query + "&wait=200ms");
        await PutAsync(agent, "/v1/catalog/register", """{"Node": "absent", "Address": "192.0.2.9"}""");
        Assert.Contains("192.0.2.9", await waiting);
    }

    private static async Task<JsonNode> GetAsync(AgentProcess agent, string path) => JsonNode.Parse(await agent.Http.GetStringAsync(path))!;

    private static async Task PutAsync(AgentProcess agent, string path, string body)
    {
        using HttpResponseMessage response = await agent.Http.PutAsync(path, new StringContent(body));
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task<AgentProcess> StartAsync(params string[] arguments)
    {
        var agent = new AgentProcess("n1", _shell.Directory, ["-server", "-bootstrap", .. arguments]);
        await agent.StartWithLeaderAsync();
        return agent;
    }

    private async Task<string> WriteAsync(string name, string text)
    {
        string path = Path.Combine(_shell.Directory, name);
        await File.WriteAllTextAsync(path, text);
        return path;
    }
}
