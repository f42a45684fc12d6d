using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>
/// One server's CPU time for the write of a key: plain, with history, and with ACLs with and without the audit log. The rows with history
/// and the audit log have only the column "ours".
/// </summary>
internal sealed class WriteCostScenario(BenchmarkOptions options) : Scenario
{
    private const int Connections = 64;
    private const int ValueBytes = 100;
    private const int Keys = 10_000;
    private const string Prefix = "write";
    private const string Token = "5d1c7e0a-93b4-4f6e-8a27-c1e04b9d3f58";

    /// <summary>The load sends no token, so its requests get the agent's default one.</summary>
    private const string Acls =
        $$"""acl { enabled = true default_policy = "deny" tokens { master = "{{Token}}" default = "{{Token}}" } }""";

    private static readonly Row _plain = RowOf("plain");
    private static readonly Row _history = RowOf("history");
    private static readonly Row _acls = RowOf("acls");
    private static readonly Row _audit = RowOf("acls-audit");

    public override string Name => "the cost of a write";

    public override IReadOnlyList<Row> Rows => [_plain, _history, _acls, _audit];

    public override bool IsOnDemand => true;

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        string audit = $$"""
            audit {
              enabled = true
              sink "file" { type = "file" format = "json" path = "{{directory}}/audit.json" delivery_guarantee = "best-effort" }
            }
            """;
        MeasureRow(_plain, configuration: null);
        MeasureRow(_acls, Acls);
        if (contestant.Name == Contestant.OursName)
        {
            MeasureRow(_history, configuration: null);
            MeasureRow(_audit, $"{Acls}\n{audit}");
        }

        void MeasureRow(Row row, string? configuration)
        {
            if (!sink.Wants(row))
            {
                return;
            }

            using Cluster cluster = Cluster.Start(contestant, Path.Combine(directory, row.Name), servers: 1, configuration: configuration);
            if (row == _history)
            {
                cluster.Servers[0].Put($"/v1/kv-retention/{Prefix}/", "{}");
            }

            double cost = MicrosecondsPerWrite(cluster.Servers[0]);

            // An agent also runs with a sink that it cannot use.
            if (row == _audit && !new DirectoryInfo(directory).EnumerateFiles("audit*.json").Any(static file => file.Length > 0))
            {
                throw new BenchmarkException("the server has written no audit log");
            }

            sink.Add(row, cost);
        }
    }

    private static Row RowOf(string name) => new("write-cpu-" + name, "CPU µs/write", MoreIsBetter: false);

    private double MicrosecondsPerWrite(AgentProcess server)
    {
        using ClosedLoop load = ClosedLoop.Http(server.HttpPort, Connections);
        IRequests writes = Requests.PutRandomKeys(Prefix, ValueBytes, Keys);
        load.RunCount(writes, options.Keys / 2);
        double before = server.Usage.CpuMs;
        load.RunCount(writes, 2 * options.Keys);
        return (server.Usage.CpuMs - before) * 1000 / (2 * options.Keys);
    }
}
