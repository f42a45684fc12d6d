using System.Collections.Concurrent;
using System.Text.Json;
using K8sConsul.EndToEnd.Tests.Size;

namespace K8sConsul.EndToEnd.Tests.Pressure;

/// <summary>Three servers and a client agent, each in a cgroup with a memory limit, and the data that every episode assumes.</summary>
internal sealed class PressureSite : IAsyncDisposable
{
    public const string Token = "7b0e5c52-1f4d-4a86-b3c9-60d2e8a7f415";
    public const string LargeService = "large";
    public const string LargeNode = "far";

    /// <summary>Snapshots come often, and leave little of the log, so that they meet the loads.</summary>
    private const string Settings = $$"""
        -hcl=acl { enabled = true tokens { initial_management = "{{Token}}" } }
        connect { enabled = true }
        limits { http_max_conns_per_client = 0 }
        autopilot { cleanup_dead_servers = false }
        raft_snapshot_interval = "2s" raft_snapshot_threshold = 100 raft_trailing_logs = 50
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-pressure-").FullName;
    private readonly List<MemoryCgroup> _cgroups = [];
    private readonly List<AgentProcess> _agents = [];

    public required int LimitMebibytes { get; init; }

    /// <summary>What callers have seen that must not happen.</summary>
    public ConcurrentQueue<string> Faults { get; } = [];

    public IReadOnlyList<AgentProcess> Agents => _agents;

    public IEnumerable<AgentProcess> Servers => _agents.Take(3);

    public Caller CallerAt(AgentProcess agent) => new(agent, Faults);

    public LimitedProgram ProgramOf(AgentProcess agent) =>
        new(agent.Name, LimitMebibytes, () => agent.IsRunning ? agent.ProcessId : null, () => agent.Log);

    public async Task StartAsync()
    {
        Start("server1", "-server", "-bootstrap-expect=3");
        string join = "-retry-join=" + _agents[0].LanAddress;
        Start("server2", "-server", "-bootstrap-expect=3", join);
        Start("server3", "-server", "-bootstrap-expect=3", join);
        Start("client", join);
        await WaitUntilEqualAsync();

        AgentProcess leader = await LeaderAsync();
        await leader.PutAsync(
            "catalog/register", $$"""{"Node": "{{LargeNode}}", "Address": "127.0.0.9", "Service": {"Service": "canary"} }""");
        Dictionary<string, string> meta = Enumerable.Range(0, 5).ToDictionary(n => $"label{n}", _ => new string('v', 200));
        foreach (int[] numbers in Enumerable.Range(0, 10 * LimitMebibytes).Chunk(100))
        {
            var sets = numbers.Select(n => new
            {
                Service = new { Verb = "set", Node = LargeNode, Service = new { ID = $"i{n}", Service = LargeService, Meta = meta } },
            });
            await leader.PutAsync("txn", JsonSerializer.Serialize(sets));
        }

        await WaitUntilEqualAsync();
    }

    public Task<AgentProcess> LeaderAsync() => Eventually.GetAsync("a leader is known", async () =>
    {
        string address = (await _agents[^1].Http.GetStringAsync("/v1/status/leader")).Trim('"');
        return _agents.Find(agent => agent.IsRunning && agent.RpcAddress == address);
    });

    /// <summary>Waits until every agent has all that is committed now. It overwrites a key, which a full server still does.</summary>
    public async Task WaitUntilEqualAsync()
    {
        string mark = Guid.NewGuid().ToString();
        await UntilAsync(
            "a write succeeds", async () => (await CallerAt(_agents[^1]).PutAsync("kv/mark", mark, CancellationToken.None)).IsAccepted);
        foreach (AgentProcess agent in _agents)
        {
            await UntilAsync($"{agent.Name} catches up", async () => await agent.Http.GetStringAsync("/v1/kv/mark?stale&raw") == mark);
        }
    }

    /// <summary>Removes the values and the agents' own registrations.</summary>
    public async Task EmptyAsync()
    {
        (await _agents[^1].Http.DeleteAsync($"/v1/kv/{StoredValues.Prefix}?recurse")).EnsureSuccessStatusCode();
        foreach (AgentProcess agent in _agents)
        {
            foreach (string kind in (string[])["service", "check"])
            {
                var own = await agent.Http.GetFromJsonAsync<Dictionary<string, JsonElement>>($"/v1/agent/{kind}s");
                foreach (string id in own!.Keys.Where(id => id.StartsWith(Loads.RegisteredPrefix, StringComparison.Ordinal)))
                {
                    await agent.PutAsync($"agent/{kind}/deregister/{id}", string.Empty);
                }
            }
        }

        // The other servers reserve memory for those registrations until gossip tells them that they are gone.
        foreach (AgentProcess server in Servers)
        {
            await UntilAsync($"{server.Name} reserves nothing", async () =>
                !(await server.Http.GetStringAsync("/v1/agent/members")).Contains("registered_mib", StringComparison.Ordinal));
        }
    }

    /// <summary>As <see cref="Eventually"/>, but it fails as soon as an agent has exited.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition) => Eventually.TrueAsync(what, () =>
    {
        _agents.ForEach(agent => ProgramOf(agent).AssertRuns());
        return condition();
    });

    public void AssertNoFault()
    {
        _agents.ForEach(agent => ProgramOf(agent).AssertRuns());
        IEnumerable<string> logged = _agents.SelectMany(agent => agent.Log.Split('\n')
            .Where(line => LimitedProgram.OutOfMemory.IsMatch(line))
            .Select(line => $"{agent.Name} logs: {line}"));
        string[] faults = [.. Faults.Concat(logged).Distinct().Take(10)];
        Assert.True(faults.Length == 0, string.Join('\n', faults));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in _agents)
        {
            await agent.DisposeAsync();
        }

        _cgroups.ForEach(cgroup => cgroup.Dispose());
        Directory.Delete(_directory, recursive: true);
    }

    private void Start(string name, params string[] arguments)
    {
        _cgroups.Add(new MemoryCgroup(LimitMebibytes * 1024L * 1024));
        var agent = new AgentProcess(name, _directory, [Settings, .. arguments]) { Launcher = _cgroups[^1].Launcher };
        agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Token);
        _agents.Add(agent);
        agent.Start();
    }
}
