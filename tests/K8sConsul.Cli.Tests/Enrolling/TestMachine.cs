using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Configuration;
using K8sConsul.Cli.Commands.Cluster;
using K8sConsul.Cli.Tests.AgentCommands;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.Enrolling;

/// <summary>A configuration folder, a data directory and ports of the loopback address, with an agent in this process or its own.</summary>
internal sealed class TestMachine : IAsyncDisposable
{
    private readonly int[] _ports = Ports.Take(3);
    private InProcessAgent? _agent;
    private BackgroundProcess? _process;

    /// <param name="parent">Null for the temporary folder.</param>
    public TestMachine(string node, string? parent = null)
    {
        Node = node;
        Folder = Path.Combine(parent ?? Path.GetTempPath(), $"k8sconsul-{Guid.NewGuid():N}");
        Directory.CreateDirectory(ConfigFolder);
        File.WriteAllText(Path.Combine(ConfigFolder, "consul.hcl"), FormattableString.Invariant($$"""
            data_dir = "{{DataDirectory}}" bind_addr = "127.0.0.1" node_name = "{{node}}" retry_interval = "200ms"
            ports { http = {{_ports[0]}} server = {{_ports[1]}} serf_lan = {{_ports[2]}} serf_wan = -1 dns = -1 }
            gossip_lan { suspicion_mult = 100000 }
            leave_on_terminate = false
            """));
    }

    public string Node { get; }

    public string Folder { get; }

    /// <summary>The words before the command line of each process.</summary>
    public string[] Launcher { get; set; } = [];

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
        Task registered = Registration.WaitAsync(Machine.Reload(), Machine.Data, static _ => { }, TimeProvider.System, stop.Token);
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

    /// <summary>Runs <c>cluster init</c> or <c>cluster join</c> as a process, which must succeed.</summary>
    public async Task RunProcessAsync(string command, params string[] arguments)
    {
        (int code, string output) = await TryRunProcessAsync(command, arguments);
        Assert.True(code == 0, output);
    }

    public async Task<(int ExitCode, string Output)> TryRunProcessAsync(string command, params string[] arguments)
    {
        string[] line = [.. Launcher, AgentProcess.Program, "cluster", command, $"-config-dir={ConfigFolder}", .. arguments];
        await using var process = new BackgroundProcess(line[0], line[1..]);

        // The command has its own limit of five minutes.
        await Eventually.TrueAsync($"{command} ends", () => Task.FromResult(process.HasExited), () => process.Log, 6 * Eventually.Timeout);
        return (await process.WaitForExitAsync(), process.Log);
    }

    /// <summary>Like <see cref="StartAsync"/>, in a process of its own.</summary>
    /// <param name="user">Also the group. Null for that of the test.</param>
    public async Task StartProcessAsync(int? user = null)
    {
        string[] asUser = user is null ? [] : ["setpriv", $"--reuid={user}", $"--regid={user}", "--clear-groups"];
        string[] command = [.. Launcher, .. asUser, AgentProcess.Program, "agent", $"-config-dir={ConfigFolder}"];
        _process = new BackgroundProcess(command[0], command[1..]);

        // This process must keep its user, so it reads the data directory with its own rights.
        var data = new DataFolder(DataDirectory, AgentAccount.Own);
        RuntimeConfig config = new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { Paths = [ConfigFolder] }).Config!;
        try
        {
            await Registration.WaitAsync(config, data, static _ => { }, TimeProvider.System, TestContext.Current.CancellationToken);
        }
        catch (CommandFailedException late)
        {
            Assert.Fail($"{late.Message}\n{_process.Log}");
        }
    }

    public async Task StopAsync()
    {
        if (_process is not null)
        {
            await _process.DisposeAsync();
            _process = null;
        }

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
