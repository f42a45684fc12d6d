using System.Diagnostics;

namespace K8sConsul.Chaos.Cluster;

/// <summary>All servers and client agents, and the network between them.</summary>
internal sealed class AgentCluster : IAsyncDisposable
{
    /// <summary>The limit on anything that must happen eventually. It is long, so that a slow machine is no failure.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(150);

    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(100);

    private readonly string _reportPath;

    /// <summary>Agents that faults have started on further machines. They are not members of the cluster.</summary>
    private readonly List<AgentProcess> _guests = [];

    private AgentCluster(ChaosOptions options, Network network, bool shiftsClocks, string reportPath)
    {
        _reportPath = reportPath;
        Network = network;
        Program = ProgramFile.Find(options);
        PreviousProgram = options.PreviousPath is { } previous ? Path.GetFullPath(previous) : null;
        Servers = [.. Enumerable.Range(0, options.Servers).Select(n => Create(n, $"server{n + 1}", options.Servers))];
        Clients = [.. Enumerable.Range(0, options.Agents).Select(n => Create(options.Servers + n, $"client{n + 1}", expectedServers: 0))];
        Agents = [.. Servers, .. Clients];

        AgentProcess Create(int number, string name, int expectedServers)
        {
            string[] join = [.. Enumerable.Range(0, options.Servers).Where(n => n != number).Select(network.Address)];
            var setup = new AgentSetup(Program, name, join) { ExpectedServers = expectedServers, RaftMultiplier = options.Multiplier };
            WallClock? clock = shiftsClocks ? new WallClock(Path.Combine(reportPath, "data", name + ".clock")) : null;
            return new AgentProcess(number, name, setup, network, reportPath) { Clock = clock };
        }
    }

    public Network Network { get; }

    /// <summary>The <c>consul</c> under test.</summary>
    public string Program { get; }

    public string? PreviousProgram { get; }

    public AgentProcess[] Servers { get; }

    public AgentProcess[] Clients { get; }

    /// <summary>The servers and then the clients, so that <see cref="AgentProcess.Number"/> is an index.</summary>
    public AgentProcess[] Agents { get; }

    /// <summary>By the word of <see cref="LeaderWatch"/>; null while nobody leads.</summary>
    public AgentProcess? Leader { get; set; }

    /// <summary>Rises before a wall clock is set wrong, and again when it is right. So it is even while all clocks are right.</summary>
    public int ClockChanges { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The members that run the previous release.</summary>
    public IEnumerable<AgentProcess> Outdated => Agents.Where(agent => agent.Setup.Program != Program);

    /// <summary>The names of the agents that have exited unasked.</summary>
    public IEnumerable<string> Crashed => Agents.Concat(_guests).Where(agent => agent.HasCrashed).Select(agent => agent.Name);

    /// <summary>Creates the network. No agent runs before <see cref="Start"/>.</summary>
    public static async Task<AgentCluster> CreateAsync(ChaosOptions options, bool shiftsClocks, string reportPath) =>
        new(options, await Network.CreateAsync(options.Servers + options.Agents), shiftsClocks, reportPath);

    public void Start()
    {
        Directory.CreateDirectory(Path.Combine(_reportPath, "data"));
        foreach (AgentProcess agent in Agents)
        {
            agent.Clock?.Set(TimeSpan.Zero);
            agent.Start();
        }
    }

    /// <summary>The leader, or where there is none a server by <paramref name="otherwise"/>.</summary>
    public AgentProcess LeaderOr(int otherwise) => Leader is { IsRunning: true } leader ? leader : Servers[otherwise % Servers.Length];

    public AgentProcess? ByRaftAddress(string address) => Array.Find(Servers, server => server.Address + ":8300" == address);

    /// <summary>Adds a machine with a new address. The caller starts its agent, whose node name is unique until it is changed.</summary>
    public async Task<AgentProcess> AddGuestAsync(string kind, AgentSetup setup)
    {
        string name = FormattableString.Invariant($"{kind}{_guests.Count + 1}");
        var guest = new AgentProcess(await Network.AddGuestAsync(), name, setup with { Node = name }, Network, _reportPath);
        _guests.Add(guest);
        return guest;
    }

    public Task RemoveGuestAsync(AgentProcess guest)
    {
        guest.Dispose();
        return Network.RemoveAsync(guest.Number);
    }

    /// <summary>Polls until a condition holds. It gives up when an agent has crashed, because the run has failed by then.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        long started = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Crashed.FirstOrDefault() is { } crashed)
            {
                throw new ChaosException($"{what}: not before {crashed} exited");
            }

            if (Stopwatch.GetElapsedTime(started) > WaitTimeout)
            {
                throw new ChaosException($"{what}: not within {WaitTimeout.TotalSeconds:0} s");
            }

            await Task.Delay(_pause);
        }
    }

    /// <summary>Repeats a request until it succeeds.</summary>
    public async Task<HttpAnswer> InsistAsync(AgentProcess agent, string method, string path, string body = "")
    {
        HttpAnswer answer = HttpAnswer.None(wasSent: false, string.Empty);
        await UntilAsync($"{agent.Name} accepts {method} {path}", async () =>
        {
            answer = await agent.SendAsync(method, path, body);
            return answer.IsOk;
        });
        return answer;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in Agents.Concat(_guests))
        {
            agent.Dispose();
        }

        await Network.DisposeAsync();
    }
}
