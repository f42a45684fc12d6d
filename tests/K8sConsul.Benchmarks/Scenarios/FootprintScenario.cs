using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;
using MemoryCgroup = K8sConsul.Testing.MemoryCgroup;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>The memory that a machine pays for each of its processes, counted in four ways. The cgroups need root.</summary>
internal sealed class FootprintScenario(BenchmarkOptions options) : Scenario
{
    private const int ChecksPerSecond = 50;
    private const int SidecarPairs = 10;
    private const int RequestsPerPair = 2_000;

    /// <summary>It is so high that no program adapts to it.</summary>
    private const long LimitBytes = 8L * 1024 * 1024 * 1024;

    private static readonly Footprint _server = new("server");
    private static readonly Footprint _client = new("client");
    private static readonly Footprint _checkingClient = new("checking-client");
    private static readonly Footprint _sidecar = new("sidecar");

    public override string Name => "footprint";

    public override IReadOnlyList<Row> Rows => [.. _server.Rows, .. _client.Rows, .. _checkingClient.Rows, .. _sidecar.Rows];

    public override bool IsOnDemand => true;

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new BenchmarkException("only root can create cgroups");
        }

        if (sink.Wants([.. _server.Rows, .. _client.Rows, .. _checkingClient.Rows]))
        {
            MeasureAgents(contestant, directory, sink);
        }

        if (sink.Wants(_sidecar.Rows))
        {
            MeasureSidecars(contestant, directory, sink);
        }
    }

    private static AgentProcess Agent(Contestant contestant, string directory, string name, MemoryCgroup cgroup, params string[] flags) =>
        new(contestant, directory, name, ["-data-dir=" + Path.Combine(directory, name), .. flags]) { Launcher = cgroup.Launcher };

    private void MeasureAgents(Contestant contestant, string directory, Sink sink)
    {
        using var serverGroup = new MemoryCgroup(LimitBytes);
        using var clientGroup = new MemoryCgroup(LimitBytes);
        using var checkingGroup = new MemoryCgroup(LimitBytes);
        using AgentProcess server = Agent(contestant, directory, "server", serverGroup, "-server", "-bootstrap-expect=1");
        using AgentProcess client = Agent(contestant, directory, "client", clientGroup, "-retry-join=" + server.LanAddress);
        using AgentProcess checking = Agent(contestant, directory, "checking", checkingGroup, "-retry-join=" + server.LanAddress);
        foreach (AgentProcess agent in new[] { server, client, checking })
        {
            agent.Start();
            agent.WaitForWrite();
        }

        int port = Ports.Take();
        using ChildProcess application = Fixtures.StartApplication(directory, port);
        for (int i = 0; i < ChecksPerSecond; i++)
        {
            string check = $$"""{"Name": "check-{{i}}", "HTTP": "http://127.0.0.1:{{port}}", "Interval": "1s"}""";
            checking.Put("/v1/agent/check/register", check);
        }

        Thread.Sleep(3 * options.IdleTime);
        _server.Add(sink, serverGroup, [server.Id]);
        _client.Add(sink, clientGroup, [client.Id]);
        _checkingClient.Add(sink, checkingGroup, [checking.Id]);
    }

    /// <summary>HTTP sidecars after a light load. The column "real" has haproxy.</summary>
    private static void MeasureSidecars(Contestant contestant, string directory, Sink sink)
    {
        using var agent = new AgentProcess(contestant, directory, "agent", "-dev", "-grpc-port=-1", "-log-level=warn");
        agent.Start();
        agent.WaitForWrite();
        int applicationPort = Ports.Take();
        using ChildProcess application = Fixtures.StartApplication(directory, applicationPort);
        using var cgroup = new MemoryCgroup(LimitBytes);
        var pairs = new List<ProxyPair>();
        try
        {
            for (int i = 0; i < SidecarPairs; i++)
            {
                int inbound = Ports.Take();
                var ports = new ProxyPorts(Outbound: Ports.Take(), Dialed: inbound, inbound, applicationPort);
                pairs.Add(new ProxyPair(contestant, agent, directory, layer: 7, ports, suffix: $"-{i}", launcher: cgroup.Launcher));
                string url = $"http://127.0.0.1:{ports.Outbound}/";
                agent.WaitFor("has proxies that forward", () => agent.TryGet(url)?.Length == Fixtures.ResponseBytes);
                using ClosedLoop loop = ClosedLoop.Http(ports.Outbound, 4);
                loop.RunCount(Requests.Get("/"), RequestsPerPair);
            }

            _sidecar.Add(sink, cgroup, [.. pairs.SelectMany(static pair => pair.Processes).Select(static proxy => proxy.Id)]);
        }
        finally
        {
            pairs.ForEach(static pair => pair.Dispose());
        }
    }

    /// <summary>The rows of one kind of process.</summary>
    private sealed class Footprint(string kind)
    {
        private readonly Row _resident = Row.Memory($"footprint-{kind}-resident");
        private readonly Row _proportional = Row.Memory($"footprint-{kind}-proportional");
        private readonly Row _anonymous = Row.Memory($"footprint-{kind}-anonymous");
        private readonly Row _charged = Row.Memory($"footprint-{kind}-cgroup");

        public Row[] Rows => [_resident, _proportional, _anonymous, _charged];

        /// <summary>Adds the averages of the processes, which are all that the cgroup has.</summary>
        public void Add(Sink sink, MemoryCgroup cgroup, int[] processIds)
        {
            sink.Add(_resident, processIds.Average(static id => ProcessUsage.Of(id).ResidentMegabytes));
            sink.Add(_proportional, processIds.Average(ProcessUsage.ProportionalMegabytesOf));
            sink.Add(_anonymous, processIds.Average(static id => ProcessUsage.Of(id).PrivateMegabytes));
            sink.Add(_charged, cgroup.ChargedBytes / (1024.0 * 1024) / processIds.Length);
        }
    }
}
