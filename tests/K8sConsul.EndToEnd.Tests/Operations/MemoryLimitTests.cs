using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>Agents in cgroups with real memory limits. They print the figures for "How much fits" in docs/operate/sizing.md.</summary>
[FullTier(Part.Faults)]
[Collection(nameof(AloneCollection))]
public sealed class MemoryLimitTests : IAsyncDisposable
{
    private const long MiB = 1024 * 1024;
    private const int Nodes = 10_000;
    private const int InstancesPerNode = 10;

    /// <summary>A transaction takes at most 128 operations.</summary>
    private const int NodesPerTransaction = 5;

    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-memory-").FullName;
    private readonly List<AgentProcess> _agents = [];
    private readonly List<IDisposable> _resources = [];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Three_servers_of_512_MiB_hold_100000_instances_and_go_on_under_overload()
    {
        AgentProcess first = Start("server1", 512, "-server", "-bootstrap-expect=3");
        string join = "-retry-join=" + first.LanAddress;
        AgentProcess[] servers = [first, Start("server2", 512, "-server", "-bootstrap-expect=3", join), Start("server3", 512, "-server", "-bootstrap-expect=3", join)];
        AgentProcess client = Start("client", 256, join);
        await WaitUntilWritableAsync(client);
        string leaderAddress = await client.Http.GetStringAsync("/v1/status/leader", Stop);
        AgentProcess leader = servers.Single(server => leaderAddress.Contains(server.RpcAddress, StringComparison.Ordinal));
        await Parallel.ForAsync(
            0, Nodes / NodesPerTransaction, Workers(4), async (i, _) => await leader.PutAsync("txn", Registrations(i * NodesPerTransaction)));
        Assert.Equal(384 * MiB, await GaugeAsync(leader, "consul_memory_heap_limit_bytes"));
        await ReportAsync("loaded");

        using var ended = new CancellationTokenSource();
        Task<int> smallWrites = WriteSmallKeysAsync(client, ended.Token);
        await StallAsync(leader, "/v1/health/state/any", readers: 60);
        await StallAsync(client, "/v1/health/state/any", readers: 10);
        Task<int> checks = CountAsync(client, "/v1/health/state/any");
        Task<byte[]> saving = client.Http.GetByteArrayAsync("/v1/snapshot", Stop);
        ConcurrentDictionary<int, int> burst = await PutValuesAsync([.. servers, client], "burst", count: 800, bytes: 500_000, workers: 64);
        Assert.InRange(await checks, Nodes * InstancesPerNode, (Nodes * InstancesPerNode) + _agents.Count);
        byte[] snapshot = await saving;
        await ReportAsync($"after the burst ({string.Join(", ", burst.Select(status => $"{status.Value} x {status.Key}"))})");
        await ended.CancelAsync();

        Assert.NotEqual(0, await smallWrites);
        Assert.Subset(new HashSet<int> { 200, 408, 429, 503 }, burst.Keys.ToHashSet());
        Assert.Contains(200, burst.Keys);
        await RestoreAsync(client, snapshot);
        (await client.Http.DeleteAsync("/v1/kv/burst/?recurse", Stop)).EnsureSuccessStatusCode();
        await RestoreAsync(client, snapshot);
        await WaitUntilWritableAsync(client);
        foreach (AgentProcess server in servers)
        {
            Assert.Equal(Nodes + _agents.Count, await CountAsync(server, "/v1/catalog/nodes"));
        }

        await ReportAsync("at the end");
        Assert.All(_agents, agent => Assert.True(agent.IsRunning && !agent.Log.Contains("OutOfMemory", StringComparison.Ordinal), agent.Log));
    }

    [Theory]
    [InlineData(64 * 1024)]
    [InlineData(500_000)]
    public async Task A_server_of_256_MiB_holds_100_MiB_of_values_refuses_growth_when_full_and_recovers_after_a_delete(int valueBytes)
    {
        AgentProcess server = Start("server", 256, "-server", "-bootstrap");
        await WaitUntilWritableAsync(server);
        int count = (int)(100 * MiB / valueBytes) + 1;

        Assert.Equal([200], (await PutValuesAsync([server], "fits", count, valueBytes, workers: 4)).Keys);
        Assert.Equal(count, await CountAsync(server, "/v1/kv/fits/?recurse"));
        Assert.False(await RestoreAsync(server, await server.Http.GetByteArrayAsync("/v1/snapshot", Stop)));
        ConcurrentDictionary<int, int> more = await PutValuesAsync([server], "more", count, valueBytes, workers: 4);
        await ReportAsync($"full with {(count + (long)more.GetValueOrDefault(200)) * valueBytes / MiB} MiB of values");

        Assert.Contains(503, more.Keys);
        Assert.Subset(new HashSet<int> { 200, 503 }, more.Keys.ToHashSet());
        await server.PutKeyAsync("small", "x");
        ConcurrentDictionary<int, int> replaced = await PutValuesAsync([server], "fits", count, valueBytes, workers: 4);
        Assert.Contains(200, replaced.Keys);
        Assert.Subset(new HashSet<int> { 200, 429 }, replaced.Keys.ToHashSet());
        await server.PutAsync("session/create", "{}");
        (await server.Http.DeleteAsync("/v1/kv/?recurse", Stop)).EnsureSuccessStatusCode();
        await Eventually.TrueAsync(
            "large values are taken again", async () => (await PutValuesAsync([server], "again", 1, valueBytes, workers: 1)).ContainsKey(200));
        await Eventually.TrueAsync("memory is given back", () => Task.FromResult(PrivateBytes(server) < 100 * MiB), () => $"{PrivateBytes(server)}");
        await ReportAsync("idle after the delete");
    }

    /// <summary>The leader checks only its own limit, so a follower with a lower one gets more than it can hold.</summary>
    [Fact]
    public async Task A_server_whose_consensus_runs_out_of_memory_exits()
    {
        AgentProcess leader = Start("leader", 1024, "-server", "-bootstrap");
        await WaitUntilWritableAsync(leader);
        AgentProcess small = new(
            "small", _directory, "-server", "-non-voting-server", "-retry-join=" + leader.LanAddress)
        {
            Launcher = ["env", "DOTNET_GCHeapHardLimit=4000000"],
        };
        _agents.Add(small);
        await PutValuesAsync([leader], "many", count: 2000, bytes: 64 * 1024, workers: 4);

        small.Start();

        Assert.NotEqual(0, await small.EndAsync());
        Assert.Matches("Consensus has run out of memory|Out of memory", small.Log);
    }

    [Fact]
    public async Task A_follower_that_cannot_hold_the_leaders_snapshot_beside_its_state_drops_the_state_and_catches_up()
    {
        AgentProcess leader = Start(
            "leader", 1024, "-server", "-bootstrap", """-hcl=raft_snapshot_interval = "1s" raft_snapshot_threshold = 20 raft_trailing_logs = 10""");
        await WaitUntilWritableAsync(leader);
        AgentProcess follower = Start("follower", 128, "-server", "-non-voting-server", "-retry-join=" + leader.LanAddress);
        await WaitUntilCaughtUpAsync(leader, follower, "joined");
        Assert.Equal([200], (await PutValuesAsync([leader], "many", count: 800, bytes: 64 * 1024, workers: 1)).Keys);
        await WaitUntilCaughtUpAsync(leader, follower, "filled");
        await follower.KillAsync();

        // The first snapshot may have begun before the follower stopped.
        int snapshots = Snapshots();
        await Eventually.TrueAsync("the leader drops the log that the follower lacks", async () =>
        {
            await PutValuesAsync([leader], "small", count: 30, bytes: 1, workers: 1);
            return Snapshots() >= snapshots + 2;
        });
        follower.Start();

        await WaitUntilCaughtUpAsync(leader, follower, "restarted");
        Assert.Contains("does not fit beside the present state", follower.Log, StringComparison.Ordinal);
        Assert.Equal(800, await CountAsync(follower, "/v1/kv/many/?keys&stale"));

        int Snapshots() => leader.Log.AsSpan().Count("snapshot complete");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in _agents)
        {
            if (TestContext.Current.TestState?.Result == TestResult.Failed)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"The log of {agent.Name}:\n{agent.Log[^Math.Min(agent.Log.Length, 3000)..]}");
            }

            await agent.DisposeAsync();
        }

        _resources.ForEach(resource => resource.Dispose());
        Directory.Delete(_directory, recursive: true);
    }

    private static ParallelOptions Workers(int count) => new() { MaxDegreeOfParallelism = count, CancellationToken = Stop };

    private static Task WaitUntilWritableAsync(AgentProcess agent) => Eventually.TrueAsync(
        $"{agent.Name} takes a write",
        async () => (await PutValuesAsync([agent], "probe", count: 1, bytes: 1, workers: 1)).ContainsKey(200),
        () => agent.Log);

    private static async Task WaitUntilCaughtUpAsync(AgentProcess leader, AgentProcess follower, string key)
    {
        await leader.PutKeyAsync(key, "x");
        await Eventually.TrueAsync(
            $"{follower.Name} has the key {key}",
            async () => await follower.Http.GetStringAsync($"/v1/kv/{key}?stale&raw", Stop) == "x",
            () => follower.Log);
    }

    /// <summary>Instances of 1,000 services, each with two tags and one check.</summary>
    private static string Registrations(int firstNode)
    {
        var operations = new List<object>();
        for (int n = firstNode; n < firstNode + NodesPerTransaction; n++)
        {
            string node = $"node-{n}";
            operations.Add(new { Node = new { Verb = "set", Node = new { Node = node, Address = $"10.0.{n / 256}.{n % 256}" } } });
            for (int i = n * InstancesPerNode; i < (n + 1) * InstancesPerNode; i++)
            {
                var service = new { ID = $"i{i}", Service = $"app-{i % 1000}", Tags = (string[])["http", "v1"], Port = 8080 };
                var check = new { Node = node, CheckID = $"c{i}", Name = "http", ServiceID = service.ID, Status = "passing", Output = "HTTP GET /health: 200 OK" };
                operations.Add(new { Service = new { Verb = "set", Node = node, Service = service } });
                operations.Add(new { Check = new { Verb = "set", Check = check } });
            }
        }

        return JsonSerializer.Serialize(operations);
    }

    /// <returns>How often each status came.</returns>
    private static async Task<ConcurrentDictionary<int, int>> PutValuesAsync(AgentProcess[] agents, string prefix, int count, int bytes, int workers)
    {
        byte[] value = RandomNumberGenerator.GetBytes(bytes);
        var statuses = new ConcurrentDictionary<int, int>();
        await Parallel.ForAsync(0, count, Workers(workers), async (i, stop) =>
        {
            using var content = new ByteArrayContent(value);
            using HttpResponseMessage response = await agents[i % agents.Length].Http.PutAsync($"/v1/kv/{prefix}/{i}", content, stop);
            statuses.AddOrUpdate((int)response.StatusCode, 1, static (_, seen) => seen + 1);
        });
        return statuses;
    }

    /// <summary>Writes new keys, one after the other, and fails at the first that is not taken.</summary>
    private static async Task<int> WriteSmallKeysAsync(AgentProcess agent, CancellationToken ended)
    {
        int written = 0;
        while (!ended.IsCancellationRequested)
        {
            await agent.PutKeyAsync($"small/{written++}", "x");
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"{written} small writes");
        return written;
    }

    private static async Task<int> CountAsync(AgentProcess agent, string path) =>
        await agent.Http.GetFromJsonAsAsyncEnumerable<JsonElement>(path, Stop).CountAsync(Stop);

    /// <returns>False if the restore was refused, with the limit that it needs.</returns>
    private static async Task<bool> RestoreAsync(AgentProcess agent, byte[] snapshot)
    {
        using var content = new ByteArrayContent(snapshot);
        using HttpResponseMessage response = await agent.Http.PutAsync("/v1/snapshot", content, Stop);
        string text = await response.Content.ReadAsStringAsync(Stop);
        TestContext.Current.TestOutputHelper!.WriteLine($"restore: {(int)response.StatusCode} {text}");
        if (!response.IsSuccessStatusCode)
        {
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
            Assert.Matches(@"^Not enough memory: the restore needs a memory limit of \d+ MiB", text);
        }

        return response.IsSuccessStatusCode;
    }

    private static async Task<double> GaugeAsync(AgentProcess agent, string name)
    {
        string[] lines = (await agent.Http.GetStringAsync("/v1/agent/metrics?format=prometheus", Stop)).Split('\n');
        return float.Parse(lines.Single(line => line.StartsWith(name, StringComparison.Ordinal)).Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    private static long PrivateBytes(AgentProcess agent)
    {
        string line = File.ReadLines($"/proc/{agent.ProcessId}/status").Single(line => line.StartsWith("RssAnon:", StringComparison.Ordinal));
        return 1024 * long.Parse(line["RssAnon:".Length..^"kB".Length], CultureInfo.InvariantCulture);
    }

    private AgentProcess Start(string name, int mebibytes, params string[] arguments)
    {
        var cgroup = new MemoryCgroup(mebibytes * MiB);
        _resources.Add(cgroup);

        // Consul's default timing, because all agents and the load share the cores of one machine.
        const string Settings = """
            -hcl=telemetry { prometheus_retention_time = "1h" disable_hostname = true }
            """;
        var agent = new AgentProcess(name, _directory, [Settings, .. arguments]) { Launcher = cgroup.Launcher };
        agent.Http.Timeout = TimeSpan.FromMinutes(5);
        _agents.Add(agent);
        agent.Start();
        return agent;
    }

    /// <summary>Opens connections that ask for a response, and read only its first bytes.</summary>
    private async Task StallAsync(AgentProcess agent, string path, int readers)
    {
        await Task.WhenAll(Enumerable.Range(0, readers).Select(async _ =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };
            _resources.Add(socket);
            await socket.ConnectAsync(IPAddress.Loopback, agent.HttpPort, Stop);
            await socket.SendAsync(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: agent\r\n\r\n"), Stop);
            await socket.ReceiveAsync(new byte[12], Stop);
        })).InTimeAsync();
    }

    private async Task ReportAsync(string moment)
    {
        foreach (AgentProcess agent in _agents)
        {
            Assert.True(agent.IsRunning, agent.Log);
            double data = await GaugeAsync(agent, """consul_memory_used_bytes{share="data"}""");
            TestContext.Current.TestOutputHelper!.WriteLine($"{moment}: {agent.Name} has {data / MiB:0} MiB of data in {PrivateBytes(agent) / MiB} MiB");
        }
    }
}
