using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>One write at a time to the leader of three servers. The column "real" is etcd, with the same keys and values.</summary>
internal sealed class EtcdScenario(BenchmarkOptions options) : Scenario
{
    private const string Prefix = "alone";
    private const int ValueBytes = 100;

    private static readonly Row _write = Row.Rate("etcd-write-3-servers-1-connection");

    public override string Name => "single writes against etcd";

    public override IReadOnlyList<Row> Rows => [_write];

    public override bool IsOnDemand => true;

    public override void Measure(Contestant contestant, string directory, Sink sink) =>
        sink.Add(_write, contestant.IsPeer ? MeasureEtcd(directory) : MeasureOurs(contestant, directory));

    private LoadResult MeasureOurs(Contestant contestant, string directory)
    {
        using Cluster cluster = Cluster.Start(contestant, directory, servers: 3);
        using ClosedLoop load = ClosedLoop.Http(cluster.Leader().HttpPort, connections: 1);
        return load.RunFor(Requests.PutKeys(Prefix, ValueBytes), options.WarmUpTime, options.LoadTime);
    }

    private LoadResult MeasureEtcd(string directory)
    {
        using var cluster = new EtcdCluster(options.EtcdPath, directory);
        using var load = new EtcdWriter(cluster.LeaderPort(), Prefix, ValueBytes);
        load.RunFor(options.WarmUpTime);
        return load.RunFor(options.LoadTime);
    }
}
