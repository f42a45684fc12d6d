namespace K8sConsul.Testing;

/// <summary>Three servers and two clients on one machine, found by retry-join and formed by bootstrap-expect.</summary>
public sealed class Cluster : IAsyncDisposable
{
    /// <summary>An election takes up to 20 seconds with the highest <c>raft_multiplier</c>, and each split vote repeats it.</summary>
    private static readonly TimeSpan LeaderTimeout = 3 * Eventually.Timeout;

    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-e2e-").FullName;

    private Cluster(int servers, int clients, string program, string[] arguments)
    {
        Servers = [];
        for (int i = 1; i <= servers; i++)
        {
            string[] join = Servers.Count == 0 ? [] : ["-retry-join=" + Servers[0].LanAddress];
            Servers.Add(new AgentProcess($"server{i}", _directory, ["-server", $"-bootstrap-expect={servers}", .. join, .. arguments]) { Executable = program });
        }

        // The first server finds its way back by its own snapshot of the pool, and by the second one.
        string seed = Servers[0].LanAddress;
        Clients = [.. Enumerable.Range(1, clients).Select(i => new AgentProcess($"client{i}", _directory, ["-retry-join=" + seed, .. arguments]) { Executable = program })];
    }

    public List<AgentProcess> Servers { get; }

    public List<AgentProcess> Clients { get; }

    public IEnumerable<AgentProcess> All => Servers.Concat(Clients);

    public static Task<Cluster> StartAsync(int servers = 3, int clients = 2, params string[] arguments) =>
        StartWithAsync(AgentProcess.Program, servers, clients, arguments);

    public static Task<Cluster> StartWithAsync(string program, int servers, int clients, params string[] arguments) =>
        StartAgentsAsync(new Cluster(servers, clients, program, arguments));

    /// <summary>Starts a cluster whose agents have this <see cref="AgentProcess.Launcher"/>.</summary>
    public static Task<Cluster> StartWithLauncherAsync(
        string[] launcher, string program, int servers, int clients, params string[] arguments)
    {
        var cluster = new Cluster(servers, clients, program, arguments);
        foreach (AgentProcess agent in cluster.All)
        {
            agent.Launcher = launcher;
        }

        return StartAgentsAsync(cluster);
    }

    /// <summary>Starts a cluster whose ACLs deny by default. Each <see cref="AgentProcess.Http"/> sends the management token.</summary>
    public static Task<Cluster> StartWithAclsAsync(string program, int servers, int clients, params string[] arguments)
    {
        const string Token = "5d1c7e0a-93b4-4f6e-8a27-c1e04b9d3f58";
        const string Acls = $$"""
            -hcl=acl { enabled = true default_policy = "deny" tokens { master = "{{Token}}" agent = "{{Token}}" } }
            """;
        var cluster = new Cluster(servers, clients, program, [Acls, .. arguments]);
        foreach (AgentProcess agent in cluster.All)
        {
            agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Token);
        }

        return StartAgentsAsync(cluster);
    }

    /// <summary>Every agent answers, sees every member alive, and a leader is known everywhere.</summary>
    public async Task WaitUntilWholeAsync()
    {
        int expected = Servers.Count + Clients.Count;
        foreach (AgentProcess agent in All.Where(a => a.IsRunning))
        {
            await Eventually.TrueAsync(
                $"{agent.Name} knows a leader",
                async () => (await agent.Http.GetStringAsync("/v1/status/leader")).Trim('"').Length > 0,
                () => agent.Log,
                LeaderTimeout);
            await Eventually.TrueAsync(
                $"{agent.Name} sees {expected} members alive",
                async () => (await MembersAsync(agent)).Count(m => m.Status == 1) == expected,
                () => agent.Log);
        }
    }

    /// <summary>
    /// All servers may vote. One that left, or that autopilot removed, votes again only when it has been stable for
    /// ten seconds: to stop the next before that could end the quorum.
    /// </summary>
    public Task WaitForVotersAsync() => Eventually.TrueAsync(
        "all servers may vote",
        async () => (await Servers.First(s => s.IsRunning).Http.GetStringAsync("/v1/operator/raft/configuration")).Split("\"Voter\":true").Length == Servers.Count + 1,
        () => Servers[0].Log);

    public static async Task<List<Member>> MembersAsync(AgentProcess agent) =>
        await agent.Http.GetFromJsonAsync<List<Member>>("/v1/agent/members") ?? [];

    /// <summary>The server that leads, by the word of the servers that run.</summary>
    public Task<AgentProcess> LeaderAsync() => Eventually.GetAsync("a leader is known", async () =>
    {
        foreach (AgentProcess server in Servers.Where(s => s.IsRunning))
        {
            string address = (await server.Http.GetStringAsync("/v1/status/leader")).Trim('"');
            if (Servers.Find(s => s.IsRunning && s.RpcAddress == address) is { } leader)
            {
                return leader;
            }
        }

        return null;
    });

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in All)
        {
            await agent.DisposeAsync();
        }

        Directory.Delete(_directory, recursive: true);
    }

    private static async Task<Cluster> StartAgentsAsync(Cluster cluster)
    {
        try
        {
            foreach (AgentProcess agent in cluster.All)
            {
                agent.Start();
            }

            await cluster.WaitUntilWholeAsync();
            return cluster;
        }
        catch
        {
            // The caller never gets the cluster, so it cannot stop the agents.
            await cluster.DisposeAsync();
            throw;
        }
    }

    public sealed record Member(string Name, int Status);
}
