using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>Reads of one key through a client agent, which forwards each to the server.</summary>
internal sealed class ClientReadScenario(BenchmarkOptions options) : Scenario
{
    private const int Connections = 64;
    private const string ReadPath = "/v1/kv/read/00000000";

    private static readonly Row Rate = Row.Rate("client-kv-read");
    private static readonly Row Cpu = new("client-kv-read-cpu", "CPU µs", MoreIsBetter: false);
    private static readonly Row Alone = Row.Rate("client-kv-read-1-connection");

    public override string Name => "client reads";

    public override IReadOnlyList<Row> Rows => [Rate, Cpu, Alone];

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        using Cluster cluster = Cluster.Start(contestant, directory, servers: 1, clients: 1);
        AgentProcess client = cluster.Clients[0];
        client.Put(ReadPath, new string('v', 100));
        IRequests reads = Requests.Get(ReadPath);
        using (ClosedLoop load = ClosedLoop.Http(client.HttpPort, Connections))
        {
            sink.Add(Rate, load.RunFor(reads, options.WarmUpTime, options.LoadTime));
            double before = CpuMs();
            long responses = load.RunCount(reads, options.IsQuick ? 1000 : 20_000).Answers;
            sink.Add(Cpu, (CpuMs() - before) * 1000 / responses);
        }

        using ClosedLoop single = ClosedLoop.Http(client.HttpPort, connections: 1);
        sink.Add(Alone, single.RunFor(reads, options.WarmUpTime / 4, options.LoadTime));

        double CpuMs() => client.Usage.CpuMs + cluster.Servers[0].Usage.CpuMs;
    }
}
