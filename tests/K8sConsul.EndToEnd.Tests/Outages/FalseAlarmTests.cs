using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using K8sConsul.EndToEnd.Tests.MeshProxy;

namespace K8sConsul.EndToEnd.Tests.Outages;

/// <summary>
/// Goal: <c>consul status</c> raises no false alarm. Method: for 3 minutes, all cores are busy, and one service is rolled out again and
/// again between two agents while it is called. Another is idle. The leader changes, and the agent of the caller and the idle service
/// restarts under its running proxies. ACLs deny by default. The command runs all the time with a monitoring token, at each of the other
/// agents in turn. <c>K8SCONSUL_FALSE_ALARM_MINUTES</c> sets another duration, which is 10 for a release.
/// </summary>
[FullTier(Part.Faults)]
[Collection(nameof(AloneCollection))]
public sealed class FalseAlarmTests : IAsyncDisposable
{
    private const string Leader = "/v1/status/leader";
    private const string Root = "11111111-1111-1111-1111-111111111111";

    private readonly OutageSite _site = new();
    private readonly Sidecars _sidecars = new();
    private readonly List<BackgroundProcess> _load = [];
    private readonly List<AgentProcess> _agents = [];
    private readonly int _port = Ports.Take();

    private static TimeSpan Duration => TimeSpan.FromMinutes(
        double.Parse(Environment.GetEnvironmentVariable("K8SCONSUL_FALSE_ALARM_MINUTES") ?? "3", CultureInfo.InvariantCulture));

    [Fact]
    public async Task A_busy_datacenter_with_rollouts_restarts_and_idle_services_stays_well()
    {
        AgentProcess server = await StartServersAsync();
        AgentProcess[] hosts = [await StartClientAsync("app-1"), await StartClientAsync("app-2")];
        AgentProcess[] asked = [.. _agents];
        AgentProcess caller = await StartClientAsync("app-3");
        await _sidecars.StartAsync(caller, "idle", token: await ServiceTokenAsync("idle"));
        BackgroundProcess api = await _sidecars.StartAsync(hosts[0], "api", token: await ServiceTokenAsync("api"));
        string upstream = $$"""{"DestinationName": "api", "LocalBindPort": {{_port}}}""";
        await _sidecars.StartAsync(caller, "web", upstream, token: await ServiceTokenAsync("web"));
        string status = "consul status -token=" + await TokenAsync("Policies", """{"Name": "monitor"}""");
        await _site.UntilAsync(server, status, exitCode: 0, "mesh ok 3 proxies report…");

        for (int core = 0; core < Environment.ProcessorCount; core++)
        {
            _load.Add(new BackgroundProcess("sha256sum", ["/dev/zero"]));
        }

        var elapsed = Stopwatch.StartNew();
        Task<int> changes = ChangeAsync(api, hosts, caller, elapsed);
        int runs = 0;
        while (!changes.IsCompleted)
        {
            ShellResult result = await _site.RunExactAsync(asked[runs++ % asked.Length], status);
            Assert.True(result.ExitCode == 0, $"run {runs}, after {elapsed.Elapsed}:\n{result.Output}{result.Error}");
        }

        int rollouts = await changes;
        TestContext.Current.TestOutputHelper?.WriteLine($"{runs} runs of consul status during {rollouts} rollouts");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable part in (IAsyncDisposable[])[.. _load, _sidecars, _site])
        {
            await part.DisposeAsync();
        }
    }

    /// <returns>The number of rollouts.</returns>
    private async Task<int> ChangeAsync(BackgroundProcess api, AgentProcess[] hosts, AgentProcess caller, Stopwatch elapsed)
    {
        int round = 0;
        for (; elapsed.Elapsed < Duration; round++)
        {
            api = await RollOutAsync(api, from: hosts[round % 2], to: hosts[(round + 1) % 2]);

            // A leader must also get past its first minute, in which it judges less.
            if (round % 40 == 1)
            {
                await _site.UntilAsync(_agents[0], "consul operator raft transfer-leader -token=" + Root, exitCode: 0);
            }

            if (round % 8 == 0)
            {
                await caller.SignalAsync("TERM");
                await caller.StartWithLeaderAsync();
            }
        }

        return round;
    }

    private async Task<BackgroundProcess> RollOutAsync(BackgroundProcess old, AgentProcess from, AgentProcess to)
    {
        BackgroundProcess next = await _sidecars.StartAsync(to, "api", token: await ServiceTokenAsync("api"));
        await _sidecars.ExpectAsync(_port, "/v1/agent/self", 200, $"\"NodeName\":\"{to.Name}\"", _agents);
        await from.PutAsync("agent/service/deregister/api", string.Empty);
        await old.SignalAsync("TERM");
        await old.WaitForExitAsync();
        await _sidecars.ExpectAsync(_port, Leader, 200, string.Empty, _agents);
        return next;
    }

    private async Task<AgentProcess> StartServersAsync()
    {
        // The application behind each sidecar is the HTTP API of its agent.
        _sidecars.Http.DefaultRequestHeaders.Add("X-Consul-Token", Root);
        string tokens = $"initial_management = \"{Root}\" agent = \"{Root}\"";
        AgentProcess[] servers = [Start("server-1", 3, tokens), Start("server-2", 3, tokens), Start("server-3", 3, tokens)];
        await Task.WhenAll(servers.Select(static server => server.WaitUntilRegisteredAsync()));

        await servers[0].PutAsync("config", """{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}""");
        await servers[0].PutAsync("connect/intentions/exact?source=web&destination=api", """{"Action": "allow"}""");
        const string Rules = """
            operator = "read" acl = "read" agent_prefix "" { policy = "read" } node_prefix "" { policy = "read" }
            service_prefix "" { policy = "read" }
            """;
        await servers[0].PutAsync("acl/policy", new JsonObject { ["Name"] = "monitor", ["Rules"] = Rules }.ToJsonString());
        return servers[0];
    }

    private async Task<AgentProcess> StartClientAsync(string name)
    {
        string token = await TokenAsync("NodeIdentities", $$"""{"NodeName": "{{name}}", "Datacenter": "dc1"}""");
        AgentProcess client = Start(name, servers: 0, $"agent = \"{token}\"");
        await client.WaitUntilRegisteredAsync();
        return client;
    }

    private AgentProcess Start(string name, int servers, string tokens)
    {
        _site.Configure(name, "acl.hcl", $$"""acl { enabled = true default_policy = "deny" tokens { {{tokens}} } }""");
        AgentProcess agent = _site.Start(name, servers);
        agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Root);
        _agents.Add(agent);
        return agent;
    }

    private Task<string> ServiceTokenAsync(string service) => TokenAsync("ServiceIdentities", $$"""{"ServiceName": "{{service}}"}""");

    private async Task<string> TokenAsync(string field, string grant)
    {
        string secret = Guid.NewGuid().ToString();
        await _agents[0].PutAsync("acl/token", $$"""{"SecretID": "{{secret}}", "{{field}}": [{{grant}}]}""");
        return secret;
    }
}
