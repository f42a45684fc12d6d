using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>A queries over UDP through a client agent.</summary>
/// <param name="useCache">Sets <c>dns_config.use_cache</c> in both programs.</param>
internal sealed class ClientDnsScenario(BenchmarkOptions options, bool useCache) : Scenario
{
    private const int Sockets = 64;
    private const int Names = 100;
    private static readonly TimeSpan ChangeInterval = TimeSpan.FromMilliseconds(100);

    private static readonly Workload[] Workloads =
    [
        new("10-instances", ["few"]),
        new("500-instances", ["many"]),
        new("10-instances-edns", ["few"], HasEdns: true),
        new("500-instances-edns", ["many"], HasEdns: true),
        new("100-names-changing", [.. Enumerable.Range(0, Names).Select(Fleet.Name)], HasChanges: true),
    ];

    public override string Name => useCache ? "client DNS with use_cache" : "client DNS";

    public override IReadOnlyList<Row> Rows => Array.ConvertAll(Workloads, RowOf);

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        using Cluster cluster = Cluster.Start(
            contestant, directory, servers: 1, clients: 1, useCache ? "dns_config { use_cache = true }" : null);
        AgentProcess server = cluster.Servers[0];
        foreach (Workload workload in Workloads.Where(workload => sink.Wants(RowOf(workload))))
        {
            foreach (string service in workload.Services)
            {
                Fleet.Register(server, service, instances: service == "many" ? 500 : 10);
            }

            IRequests queries = Requests.Datagrams(
                workload.Services.Select(service => DnsQuery.Encode(service + ".service.consul", DnsQuery.TypeA, workload.HasEdns)));
            using ClosedLoop load = ClosedLoop.Dns(cluster.Clients[0].DnsPort, Sockets);
            Task changing;
            using (var timer = new PeriodicTimer(ChangeInterval))
            {
                changing = workload.HasChanges ? ChangeAsync(server, timer) : Task.CompletedTask;
                sink.Add(RowOf(workload), load.RunFor(queries, options.WarmUpTime / 2, options.LoadTime));
            }

            changing.GetAwaiter().GetResult();
        }
    }

    private static async Task ChangeAsync(AgentProcess server, PeriodicTimer timer)
    {
        for (int change = 0; await timer.WaitForNextTickAsync(CancellationToken.None); change++)
        {
            await Fleet.SetAsync(server, Fleet.Name(change % Names), 1, change / Names % 2 == 0 ? "critical" : "passing");
        }
    }

    private Row RowOf(Workload workload) => Row.Rate((useCache ? "client-use-cache-dns-a-" : "client-dns-a-") + workload.Name);

    private sealed record Workload(string Name, string[] Services, bool HasEdns = false, bool HasChanges = false);
}
