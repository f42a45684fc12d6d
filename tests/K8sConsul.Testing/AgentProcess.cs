using System.Globalization;
using System.Text;

namespace K8sConsul.Testing;

/// <summary>A real agent process of ours with a place of its own, which it keeps over restarts.</summary>
public sealed class AgentProcess : IAsyncDisposable
{
    /// <summary>The flag for short Raft timeouts. A busy machine then causes elections, so a test that passes it must run alone.</summary>
    public const string FastRaft = "-hcl=performance { raft_multiplier = 1 }";

    private readonly string[] _arguments;
    private readonly List<BackgroundProcess> _runs = [];

    public AgentProcess(string name, string directory, params string[] arguments)
    {
        Name = name;
        Address = "127.0.0.1";
        HttpPort = Ports.Take();
        DnsPort = Ports.Take();
        ServerPort = Ports.Take();
        LanPort = Ports.Take();
        WanPort = Ports.Take();
        DataDirectory = Path.Combine(directory, name);
        _arguments =
        [
            "agent", "-node=" + name, "-bind=127.0.0.1", "-data-dir=" + DataDirectory,
            Flag("-http-port", HttpPort), Flag("-dns-port", DnsPort), Flag("-server-port", ServerPort), Flag("-serf-lan-port", LanPort),
            Flag("-serf-wan-port", WanPort), "-retry-interval=1s",
            .. arguments.Contains("-dev") ? ["-grpc-port=-1"] : Array.Empty<string>(), .. arguments,
        ];
        Http = Client();
    }

    private AgentProcess(string name, string address, string dataDirectory, IEnumerable<string> arguments)
    {
        Name = name;
        DataDirectory = dataDirectory;
        Address = address;
        HttpPort = 8500;
        DnsPort = 8600;
        ServerPort = 8300;
        LanPort = 8301;
        WanPort = 8302;
        _arguments = ["agent", "-node=" + name, "-bind=" + address, "-client=" + address, .. arguments];
        Http = Client();
    }

    /// <summary>An agent of either program, ours or the real one, at an address of its own and on the ports that everybody knows.</summary>
    /// <remarks>A factory, since a constructor of strings only would be chosen for the other one's arguments too.</remarks>
    public static AgentProcess At(
        string address, string program, string name, string directory, string[] arguments, IReadOnlyList<string>? launcher = null) =>
        new(name, address, Path.Combine(directory, name), arguments.Prepend("-data-dir=" + Path.Combine(directory, name)))
        {
            Executable = program,
            Launcher = launcher ?? [],
        };

    public static string Program => TestedProgram.Find();

    /// <summary>Ours, unless a test wants another in the same place. A change counts from the next start on.</summary>
    public string Executable { get; set; } = Program;

    /// <summary>A program that starts the agent, e.g. as another user, and becomes it.</summary>
    public IReadOnlyList<string> Launcher { get; set; } = [];

    public string Name { get; }

    public string Address { get; }

    public string DataDirectory { get; }

    public int HttpPort { get; }

    public int DnsPort { get; }

    public int ServerPort { get; }

    public int LanPort { get; }

    public int WanPort { get; }

    public HttpClient Http { get; }

    public bool IsRunning => _runs is [.., { HasExited: false }];

    public int ProcessId => _runs[^1].Id;

    public string Log => string.Concat(_runs.ToArray().Select(run => run.Log));

    public string RpcAddress => string.Create(CultureInfo.InvariantCulture, $"{Address}:{ServerPort}");

    public string LanAddress => string.Create(CultureInfo.InvariantCulture, $"{Address}:{LanPort}");

    public void Start()
    {
        string[] command = [.. Launcher, Executable, .. _arguments];
        _runs.Add(new BackgroundProcess(command[0], command[1..]));
    }

    /// <summary>Starts it and waits until it knows a leader, which a lone server is itself.</summary>
    public async Task StartWithLeaderAsync()
    {
        Start();
        await Eventually.TrueAsync("a leader is known", async () => (await Http.GetStringAsync("/v1/status/leader")).Length > 2, () => Log);
    }

    /// <summary>Waits until the leader has stored this node with its check <c>serfHealth</c>, and for a server its service.</summary>
    /// <remarks>The agent's own sync can register the node and its services earlier, and a session needs the check.</remarks>
    public Task WaitUntilRegisteredAsync() => Eventually.TrueAsync(
        $"the leader has registered {Name}",
        async () => (await Http.GetStringAsync("/v1/health/node/" + Name)).Contains("serfHealth", StringComparison.Ordinal),
        () => Log);

    public Task PutKeyAsync(string key, string value) => PutAsync("kv/" + key, value);

    /// <summary>Throws <see cref="HttpRequestException"/> with the agent's response unless the request succeeds.</summary>
    /// <param name="path">Below <c>/v1/</c>.</param>
    public async Task PutAsync(string path, string body)
    {
        using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        using HttpResponseMessage response = await Http.PutAsync("/v1/" + path, content);
        if (!response.IsSuccessStatusCode)
        {
            throw new HttpRequestException($"PUT {path}: {await response.Content.ReadAsStringAsync()}", inner: null, response.StatusCode);
        }
    }

    /// <summary>SIGKILL: nothing is flushed, nobody is told.</summary>
    public Task KillAsync() => _runs[^1].KillAsync();

    public async Task<int> SignalAsync(string signal)
    {
        await SendSignalAsync(signal);
        return await EndAsync();
    }

    /// <summary>A signal that the process is to outlive.</summary>
    public Task SendSignalAsync(string signal) => _runs[^1].SignalAsync(signal);

    /// <summary>Waits until the process has ended by itself; its exit code.</summary>
    public Task<int> EndAsync() => _runs[^1].WaitForExitAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (BackgroundProcess run in _runs)
        {
            await run.DisposeAsync();
        }

        Http.Dispose();
    }

    private HttpClient Client() =>
        new() { BaseAddress = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://{Address}:{HttpPort}")), Timeout = Eventually.Timeout };

    private static string Flag(string name, int value) => string.Create(CultureInfo.InvariantCulture, $"{name}={value}");
}
