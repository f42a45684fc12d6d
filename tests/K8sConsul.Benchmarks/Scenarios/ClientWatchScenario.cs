using K8sConsul.Benchmarks.Contestants;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>What one changed check among 1,000 instances costs the server, with 5 stale watchers on each of 4 client agents.</summary>
internal sealed class ClientWatchScenario(BenchmarkOptions options) : Scenario
{
    private const int WatchersPerAgent = 5;

    /// <summary>For the watchers' requests to arrive before the write.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(20);

    private static readonly Row Bytes = new("client-watch-server-bytes", "kB/change", MoreIsBetter: false);
    private static readonly Row Cpu = new("client-watch-server-cpu", "CPU ms/change", MoreIsBetter: false);

    public override string Name => "client watchers";

    public override IReadOnlyList<Row> Rows => [Bytes, Cpu];

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        using Cluster cluster = Cluster.Start(contestant, directory, servers: 1, clients: 4);
        AgentProcess server = cluster.Servers[0];
        Fleet.Register(server, "web", instances: 1000);
        string index = WatchAllAsync(cluster, "1").GetAwaiter().GetResult();
        long bytesBefore = SocketCounters.BytesSentFrom(server.ServerAddress);
        double cpuBefore = server.Usage.CpuMs;
        int changes = 0;
        while (changes < (options.IsQuick ? 5 : 100))
        {
            Task<string> watching = WatchAllAsync(cluster, index);
            Thread.Sleep(SettleTime);
            Fleet.SetAsync(server, "web", ++changes, "critical").GetAwaiter().GetResult();
            index = watching.GetAwaiter().GetResult();
        }

        sink.Add(Cpu, (server.Usage.CpuMs - cpuBefore) / changes);
        sink.Add(Bytes, (SocketCounters.BytesSentFrom(server.ServerAddress) - bytesBefore) / 1000.0 / changes);
    }

    /// <returns>The new index, which all watchers must have got.</returns>
    private static async Task<string> WatchAllAsync(Cluster cluster, string index)
    {
        string[] indexes = await Task.WhenAll(
            cluster.Clients.SelectMany(client => Enumerable.Range(0, WatchersPerAgent).Select(_ => WatchAsync(client, index))));
        return Array.TrueForAll(indexes, got => got == indexes[0] && got != index)
            ? indexes[0]
            : throw new BenchmarkException($"watchers of index {index} got {string.Join(", ", indexes)}");
    }

    private static async Task<string> WatchAsync(AgentProcess client, string index)
    {
        using HttpResponseMessage response = await client.Http.GetAsync(
            "/v1/health/service/web?stale&index=" + index, HttpCompletionOption.ResponseHeadersRead, CancellationToken.None);
        await response.EnsureSuccessStatusCode().Content.CopyToAsync(Stream.Null, CancellationToken.None);
        return response.Headers.GetValues("X-Consul-Index").Single();
    }
}
