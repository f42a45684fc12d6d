using K8sConsul.Benchmarks.Contestants;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>CPU time of a single server while nothing happens.</summary>
internal sealed class IdleServerScenario(BenchmarkOptions options) : Scenario
{
    private static readonly Row Cpu = new("idle-single-server-cpu", "CPU ms/s", MoreIsBetter: false);

    public override string Name => "idle single server";

    public override IReadOnlyList<Row> Rows => [Cpu];

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        using Cluster cluster = Cluster.Start(contestant, directory, servers: 1);
        Thread.Sleep(options.WarmUpTime);
        double before = cluster.Servers[0].Usage.CpuMs;
        Thread.Sleep(options.IdleTime);
        sink.Add(Cpu, (cluster.Servers[0].Usage.CpuMs - before) / options.IdleTime.TotalSeconds);
    }
}
