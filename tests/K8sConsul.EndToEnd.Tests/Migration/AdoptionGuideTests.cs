using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>Moves a datacenter of Consul 1.8.7 one machine at a time with the commands of docs/operate/adoption.md, and back.</summary>
[FullTier(Part.Integrations)]
public sealed class AdoptionGuideTests(ITestOutputHelper output) : IAsyncDisposable
{
    private const string Token = "secret-of-the-source";
    private const int Clients = 10;
    private const string Autopilot = "operator/autopilot/configuration";

    private static readonly string[] _reads =
    [
        "catalog/nodes", "catalog/services", "catalog/service/web", "catalog/service/absent", "catalog/connect/web", "catalog/node/client0",
        "health/service/web", "health/service/consul", "health/service/absent", "health/connect/web", "health/checks/web",
        "health/node/client0", "health/state/any", "coordinate/nodes", "session/list", "kv/absent", "query", "config/service-defaults",
        "connect/intentions", "acl/tokens", "acl/policies",
    ];

    private readonly MigrationSite _site = new();
    private readonly TcpListener _web = new(IPAddress.Loopback, 0);
    private readonly Queue<string> _guide = new(Readme.BlocksOf("docs/operate/adoption.md", "sh"));
    private readonly int[] _oldPorts = Ports.Take(3);
    private readonly int[] _newPorts = Ports.Take(3);
    private readonly List<AgentProcess> _old = [];
    private readonly List<AgentProcess> _ours = [];
    private readonly List<ClientLoad> _loads = [];

    private string Common => _site.PathOf("common.hcl");

    [Fact]
    public async Task Clients_move_one_by_one_and_the_servers_switch_and_return_without_a_failed_request()
    {
        _web.Start();
        await StartOldDatacenterAsync();
        await RunAsync(_guide.Dequeue());
        await RunAsync(_guide.Dequeue());
        await StartOurServersAsync();
        string status = _guide.Dequeue();
        string row = $"relaying; 3 of 3 sources healthy; {Clients} clients to move";
        await Eventually.TrueAsync(row, async () => (await RunAsync(status, exitCode: null)).Contains(row));

        string switchThere = _guide.Dequeue();
        Assert.Contains("still runs HashiCorp's Consul", await RunAsync(switchThere, exitCode: 2));
        await MoveClientsAsync(AgentProcess.Program);
        await CheckSidesAreApartAsync();
        await CheckQuerySortsFromCallerAsync();
        Assert.All(_loads, load => Assert.DoesNotContain("Syncing without newer fields", load.Agent.Log));
        await PutAsync(_ours[0], Autopilot, """{"MaxTrailingLogs":777,"LastContactThreshold":"1s"}""");
        await SwitchAsync(switchThere);
        Assert.Equal(777, (int?)(await GetAsync(_ours[0], Autopilot))["MaxTrailingLogs"]);
        await MoveClientsAsync(program: null);

        await PutAsync(_old[0], "kv/direct");
        Assert.Contains("after the switch: key \"direct\"", await RunAsync(_guide.Dequeue(), exitCode: 2));
        await Task.WhenAll(_old.Select(server => server.KillAsync()));
        await MoveClientsAsync(program: null);

        foreach (AgentProcess server in _old)
        {
            Directory.Delete(Path.Combine(server.DataDirectory, "raft"), recursive: true);
            server.Start();
        }

        await Task.WhenAll(_old.Select(WaitUntilServingAsync));
        await Task.WhenAll(_old.Select(server => server.WaitUntilRegisteredAsync()));
        await SwitchAsync(_guide.Dequeue());
        Assert.Equal(_old.Count, (await GetAsync(_ours[0], "health/service/consul?passing")).AsArray().Count);
        await MoveClientsAsync(HashiCorp);
        await Task.WhenAll(_loads.Select(load => load.StopAsync()));
        await CheckSidesAreApartAsync();
        Assert.Empty(_guide);
        output.WriteLine($"{_loads.Sum(load => load.Writes)} watched writes and {_loads.Sum(load => load.Lookups)} lookups succeeded.");
    }

    public ValueTask DisposeAsync()
    {
        _web.Dispose();
        return _site.DisposeAsync();
    }

    private static Task WaitUntilServingAsync(AgentProcess agent) => Eventually.TrueAsync(
        $"{agent.Name} serves", async () => (await GetAsync(agent, "acl/tokens")).AsArray().Count > 1, () => agent.Log);

    private async Task StartOldDatacenterAsync()
    {
        // An agent that restarts slowly on a busy machine must not count as failed, which would end its sessions.
        await File.WriteAllTextAsync(Common, $$"""
            {{_site.CreateCertificates()}}
            data_dir = "{{_site.PathOf("data")}}"
            bind_addr = "127.0.0.1"
            primary_datacenter = "dc1"
            encrypt = "AQEBAQEBAQEBAQEBAQEBAQ=="
            gossip_lan { suspicion_mult = 60 }
            acl { enabled = true, default_policy = "deny", tokens { default = "{{Token}}" } }
            """);
        foreach (int port in _oldPorts)
        {
            _old.Add(StartServer(HashiCorp, $"old{_old.Count}", port, $$"""acl { tokens { master = "{{Token}}" } }"""));
        }

        await Task.WhenAll(_old.Select(WaitUntilServingAsync));
        for (int i = 0; i < Clients; i++)
        {
            string check = $$"""check { tcp = "{{_web.LocalEndpoint}}" interval = "30s" status = "passing" }""";
            string service = $$"""-hcl=service { name = "web" port = 80 {{check}} }""";
            _loads.Add(new ClientLoad(Start(HashiCorp, $"client{i}", service)));
        }

        await Task.WhenAll(_loads.Select(load => WaitUntilServingAsync(load.Agent)));
        await Task.WhenAll(_loads.Select(load => load.Agent.WaitUntilRegisteredAsync()));
        await Eventually.TrueAsync("web is there", async () => (await GetAsync(_old[0], "catalog/service/web")).AsArray().Count == Clients);
        await Task.WhenAll(_loads.Select(load => load.StartAsync()));
    }

    private async Task StartOurServersAsync()
    {
        string source = string.Join(", ", _oldPorts.Select(port => $"\"https://127.0.0.1:{port}\""));
        string setting = $$"""migration { source = [{{source}}] token_file = "{{_site.PathOf("relay.token")}}" }""";
        foreach (int port in _newPorts)
        {
            _ours.Add(StartServer(AgentProcess.Program, $"new{_ours.Count}", port, setting));
        }

        await Task.WhenAll(_ours.Select(WaitUntilServingAsync));
    }

    private AgentProcess StartServer(string program, string name, int httpsPort, string settings) =>
        Start(program, name, "-server", "-bootstrap-expect=3", $"-hcl=ports {{ https = {httpsPort} }}", "-hcl=" + settings);

    private AgentProcess Start(string program, string name, params string[] arguments) => _site.Start(
        program, name, ["-config-file=" + Common, .. arguments, .. _old.Concat(_ours).Select(one => "-retry-join=" + one.LanAddress)]);

    /// <summary>Checks the load of one client after the other, while that of the others goes on.</summary>
    /// <param name="program">What each client runs afterwards; null to leave it running.</param>
    private async Task MoveClientsAsync(string? program)
    {
        foreach (ClientLoad load in _loads)
        {
            await load.StopAsync();
            if (program is not null)
            {
                await load.Agent.KillAsync();
                load.Agent.Executable = program;
                load.Agent.Start();
                await WaitUntilServingAsync(load.Agent);
            }

            JsonNode created = JsonNode.Parse(await PutAsync(load.Agent, "session/create"))!;
            Assert.Equal(load.Agent.Name, (string?)(await GetAsync(load.Agent, $"session/info/{created["ID"]}"))[0]!["Node"]);
            await load.StartAsync();
        }
    }

    /// <summary>Runs the command, and checks that no index has fallen.</summary>
    private async Task SwitchAsync(string command)
    {
        long[] before = await Task.WhenAll(_reads.Select(ReadIndexAsync));
        await RunAsync(command);
        long[] after = await Task.WhenAll(_reads.Select(ReadIndexAsync));
        Assert.Empty(Enumerable.Range(0, _reads.Length).Where(i => after[i] < before[i]).Select(i => _reads[i]));
    }

    private async Task<long> ReadIndexAsync(string path)
    {
        using HttpResponseMessage response = await _loads[0].Agent.Http.GetAsync("/v1/" + path);
        return long.Parse(response.Headers.GetValues("X-Consul-Index").Single(), CultureInfo.InvariantCulture);
    }

    private async Task CheckQuerySortsFromCallerAsync()
    {
        await PutAsync(_old[0], "query", """{"Name":"nearest","Service":{"Service":"web","Near":"_agent"}}""", HttpMethod.Post);
        foreach (AgentProcess client in _loads.Select(load => load.Agent))
        {
            Assert.Equal(client.Name, (string?)(await GetAsync(client, "query/nearest/execute"))["Nodes"]![0]!["Node"]!["Node"]);
        }
    }

    private async Task CheckSidesAreApartAsync()
    {
        foreach (List<AgentProcess> side in (List<AgentProcess>[])[_old, _ours])
        {
            IEnumerable<string?> peers = (await GetAsync(side[0], "operator/raft/configuration"))["Servers"]!.AsArray()
                .Select(peer => (string?)peer!["Address"]);
            Assert.Equal(side.Select(server => server.RpcAddress).Order(), peers.Order());
        }

        Assert.DoesNotContain("\"new", (await GetAsync(_old[0], "agent/members?wan=1")).ToJsonString());
        Assert.DoesNotContain("\"new", (await GetAsync(_old[0], "catalog/nodes")).ToJsonString());
    }

    private async Task<string> RunAsync(string commands, int? exitCode = 0)
    {
        ShellResult result = await _site.Shell.RunAsync(
            "set -e\n" + commands,
            ("OLD", $"https://127.0.0.1:{_oldPorts[0]}"),
            ("NEW", $"https://127.0.0.1:{_newPorts[0]}"),
            ("CONFIG", Common),
            ("CONSUL_CACERT", _site.CaFile),
            ("CONSUL_HTTP_TOKEN", Token));
        string text = result.Output + result.Error;
        output.WriteLine($"$ {commands}{text}");
        Assert.True(result.ExitCode == (exitCode ?? result.ExitCode), text);
        return text;
    }
}
