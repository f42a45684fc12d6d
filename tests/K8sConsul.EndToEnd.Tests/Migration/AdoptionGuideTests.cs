using System.Text.Json.Nodes;
using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>Moves a datacenter of Consul 1.8.7 one machine at a time with the commands of docs/operate/adoption.md, and back.</summary>
[FullTier(Part.Integrations)]
public sealed class AdoptionGuideTests(ITestOutputHelper output) : IAsyncDisposable
{
    private const string Token = "secret-of-the-source";
    private const int Clients = 3;

    private readonly MigrationSite _site = new();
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
        await RunAsync(switchThere);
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
        await RunAsync(_guide.Dequeue());
        await MoveClientsAsync(HashiCorp);
        await Task.WhenAll(_loads.Select(load => load.StopAsync()));
        await CheckSidesAreApartAsync();
        Assert.Empty(_guide);
        output.WriteLine($"{_loads.Sum(load => load.Writes)} watched writes and {_loads.Sum(load => load.Lookups)} lookups succeeded.");
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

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
            _loads.Add(new ClientLoad(Start(HashiCorp, $"client{i}", """-hcl=service { name = "web" port = 80 }"""), _site.Shell));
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
