using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Configuration;
using K8sConsul.Cli.Commands.Cluster;
using K8sConsul.Cli.Tests.AgentCommands;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.Enrolling;

/// <summary>A configuration folder, a data directory and ports of the loopback address, with an agent that runs in this process.</summary>
internal sealed class TestMachine : IAsyncDisposable
{
    private readonly int[] _ports = Ports.Take(3);
    private InProcessAgent? _agent;

    public TestMachine(string node)
    {
        Node = node;
        Directory.CreateDirectory(ConfigFolder);
        File.WriteAllText(Path.Combine(ConfigFolder, "consul.hcl"), FormattableString.Invariant($$"""
            data_dir = "{{DataDirectory}}" bind_addr = "127.0.0.1" node_name = "{{node}}" retry_interval = "200ms"
            ports { http = {{_ports[0]}} server = {{_ports[1]}} serf_lan = {{_ports[2]}} serf_wan = -1 dns = -1 }
            gossip_lan { suspicion_mult = 100000 }
            leave_on_terminate = false
            """));
    }

    public string Node { get; }

    public string Folder { get; } = Directory.CreateTempSubdirectory("k8sconsul-").FullName;

    public string ConfigFolder => Path.Combine(Folder, "config");

    public string DataDirectory => Path.Combine(Folder, "data");

    public string SecretsFile => Path.Combine(Folder, "secrets.json");

    public string HttpAddress => FormattableString.Invariant($"127.0.0.1:{_ports[0]}");

    public string GossipAddress => FormattableString.Invariant($"127.0.0.1:{_ports[2]}");

    public ClusterSecrets Secrets => ClusterSecrets.Read(SecretsFile);

    public string Log => _agent!.Log;

    /// <summary>As the commands see it now.</summary>
    public Machine Machine => new(
        new MachineOptions([ConfigFolder]),
        ConfigHost.System(),
        new Terminal(Stream.Null, Stream.Null, () => Stream.Null, _ => null, TimeProvider.System));

    /// <param name="flags">Separated by spaces. They override the machine's folder and secrets file.</param>
    /// <param name="clock">Null for the system's.</param>
    public Task<RunResult> InitAsync(string flags = "", TimeProvider? clock = null) =>
        EnrolAsync(["init", $"-secrets={SecretsFile}"], flags, input: string.Empty, clock);

    /// <param name="arguments">The flags and the token, separated by spaces.</param>
    public Task<RunResult> JoinAsync(string arguments, string input = "", TimeProvider? clock = null) =>
        EnrolAsync(["join"], arguments, input, clock);

    /// <summary>Runs the agent as the systemd unit does, and waits as the commands do.</summary>
    public async Task StartAsync()
    {
        _agent = new InProcessAgent([$"-config-dir={ConfigFolder}"]);
        using var stop = new CancellationTokenSource();
        Task registered = Registration.WaitAsync(Machine.Reload(), Machine.Data, TimeProvider.System, stop.Token);
        try
        {
            await _agent.WaitUntilAsync($"{Node} is registered", () => Task.FromResult(registered.IsCompleted));
            await registered;
        }
        finally
        {
            await stop.CancelAsync();
        }
    }

    public async Task StopAsync()
    {
        if (_agent is not null)
        {
            await _agent.DisposeAsync();
            _agent = null;
        }
    }

    /// <summary>Runs a command at this machine's agent.</summary>
    public Task<RunResult> RunAsync(string line, string token) => RawRun.OfAsync(HttpAddress, line, ("CONSUL_HTTP_TOKEN", token));

    /// <summary>The output of a command that must succeed.</summary>
    public async Task<string> ReadAsync(string line, string token)
    {
        RunResult result = await RunAsync(line, token);
        Assert.True(result.ExitCode == 0, $"{line}: {result.Error}");
        return result.Output;
    }

    /// <summary>Enrols a client agent with a token that is made by hand.</summary>
    public async Task AddClientAsync(TestMachine client)
    {
        string created = await ReadAsync($"acl token create -node-identity={client.Node}:dc1 -format=json", Secrets.ManagementToken);
        client.Machine.Write(Machine.Earlier! with
        {
            Node = client.Node,
            IsServer = false,
            CaKey = null,
            RetryJoin = [GossipAddress],
            AgentToken = (string)JsonNode.Parse(created)!["SecretID"]!,
        });
    }

    /// <summary>All files with their content, to show that nothing has changed.</summary>
    public string[] Contents() =>
    [
        .. Directory.GetFiles(Folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(static file => $"{file} {Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(file)))}"),
    ];

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private async Task<RunResult> EnrolAsync(string[] command, string rest, string input, TimeProvider? clock)
    {
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        using var given = new MemoryStream(Encoding.UTF8.GetBytes(input));
        var terminal = new Terminal(output, error, () => given, _ => null, clock ?? PatientTime.ForLongDeadlines);
        string[] arguments =
            ["cluster", .. command, $"-config-dir={ConfigFolder}", .. rest.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        int code = await Task.Factory.StartNew(
            () => CommandLine.Run(arguments, terminal), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return new RunResult(Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()), code);
    }
}
