using System.Diagnostics;
using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;

namespace K8sConsul.Benchmarks.Scenarios.Balancing;

/// <summary>
/// Calls at a fixed rate to a few instances, of which some become faulty. Callers give up after a second. Ours go through sidecars
/// with one of the policies, and the other column is always one haproxy with <c>leastconn</c>. Neither has health checks.
/// </summary>
internal sealed class BalancingScenario(BenchmarkOptions options, InstanceFault fault, string policy) : Scenario
{
    private const int CallsPerSecond = 100;

    private static readonly TimeSpan _usualDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(1);

    private readonly Row _failed = new($"balancing-{fault.Name}-{policy}-failed", "% of calls", MoreIsBetter: false);
    private readonly Row _p99 = Row.Time($"balancing-{fault.Name}-{policy}-p99");

    public override string Name => $"{policy} with the fault {fault.Name}";

    public override IReadOnlyList<Row> Rows => [_failed, _p99];

    public override bool IsOnDemand => true;

    public static IEnumerable<Scenario> All(BenchmarkOptions options) =>
    [
        .. from fault in (InstanceFault[])[InstanceFault.Slow, InstanceFault.Hanging]
           from policy in (string[])["round_robin", "random", "least_request", "peak_ewma"]
           select new BalancingScenario(options, fault, policy),
        new BalancingScenario(options, InstanceFault.AfterBrokenPage, "round_robin"),
        new BalancingScenario(options, InstanceFault.TwoHanging, "round_robin"),
        new BalancingScenario(options, InstanceFault.PartlyBroken, "round_robin"),
        new BalancingScenario(options, InstanceFault.Refusing, "peak_ewma"),
    ];

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        DelayingInstance[] instances = [.. Enumerable.Range(0, fault.Instances).Select(static _ => new DelayingInstance(_usualDelay))];
        List<IDisposable> started = [.. instances];
        try
        {
            int port = Ports.Take();
            if (contestant.IsPeer)
            {
                started.Add(StartHaproxy(directory, port, instances));
            }
            else
            {
                StartMesh(contestant, directory, port, instances, started);
            }

            using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = _patience };
            client.BaseAddress = new Uri($"http://127.0.0.1:{port}/items/1");
            AwaitAllInstances(client, instances.Length);
            BeginFault(client, instances);
            int ignored = options.IsQuick ? 0 : (int)(fault.Ignored.TotalSeconds * CallsPerSecond);
            Report(Call(client, TimeSpan.FromSeconds(options.IsQuick ? 3 : 20))[ignored..], sink);
        }
        finally
        {
            started.Reverse();
            started.ForEach(static part => part.Dispose());
        }
    }

    private static ChildProcess StartHaproxy(string directory, int port, DelayingInstance[] instances) =>
        new("haproxy", "-db", "-f", Fixtures.Write(directory, "haproxy.cfg", $"""
            global
              maxconn 2000
            listen db
              mode http
              balance leastconn
              timeout connect 5s
              timeout client 1m
              timeout server 1m
              bind 127.0.0.1:{port}
            {string.Join('\n', instances.Select(static it => $"  server db-{it.Port} 127.0.0.1:{it.Port}"))}
            """));

    private static ChildProcess StartSidecar(Contestant contestant, AgentProcess agent, string name, int port, string upstreams = "")
    {
        agent.Put("/v1/agent/service/register", $$"""
            {"Name": "{{name}}", "ID": "{{name}}-{{port}}", "Port": {{port}}, "Connect": {"SidecarService": {
              "Address": "127.0.0.1", "Port": {{Ports.Take()}},
              "Check": {"TTL": "1h", "Status": "passing"}, "Proxy": {"Upstreams": [{{upstreams}}]} } } }
            """);
        return new ChildProcess(
            contestant.Program, "connect", "proxy", $"-sidecar-for={name}-{port}", "-http-addr=" + agent.HttpAddress, "-log-level=err");
    }

    /// <summary>Ends with a second in which no call fails and each instance responds.</summary>
    private static void AwaitAllInstances(HttpClient client, int instances)
    {
        for (int attempt = 0; attempt < 90; attempt++)
        {
            string?[] ports = [.. Call(client, TimeSpan.FromSeconds(1)).Select(static call => call.Instance)];
            if (!ports.Contains(null, StringComparer.Ordinal) && ports.Distinct(StringComparer.Ordinal).Count() == instances)
            {
                return;
            }
        }

        throw new BenchmarkException("the calls do not reach all instances");
    }

    /// <summary>Each call begins at its time, whatever has become of the earlier ones.</summary>
    private static (string? Instance, TimeSpan Elapsed)[] Call(HttpClient client, TimeSpan duration, string path = "")
    {
        long start = Stopwatch.GetTimestamp();
        List<Task<(string?, TimeSpan)>> calls = [];
        while (calls.Count < duration.TotalSeconds * CallsPerSecond)
        {
            TimeSpan early = TimeSpan.FromSeconds((double)calls.Count / CallsPerSecond) - Stopwatch.GetElapsedTime(start);
            Thread.Sleep(early > TimeSpan.Zero ? early : TimeSpan.Zero);
            calls.Add(CallAsync(client, path));
        }

        return Task.WhenAll(calls).GetAwaiter().GetResult();
    }

    /// <returns>No instance if the call has failed.</returns>
    private static async Task<(string? Instance, TimeSpan Elapsed)> CallAsync(HttpClient client, string path)
    {
        long start = Stopwatch.GetTimestamp();
        try
        {
            string instance = await client.GetStringAsync(new Uri(client.BaseAddress!, path), CancellationToken.None);
            return (instance, Stopwatch.GetElapsedTime(start));
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            return (null, Stopwatch.GetElapsedTime(start));
        }
    }

    /// <summary>The fault goes to instances that get calls, and not to one that the broken page has had ejected.</summary>
    private void BeginFault(HttpClient client, DelayingInstance[] instances)
    {
        if (fault.FollowsBrokenPage)
        {
            _ = Call(client, TimeSpan.FromSeconds(0.3), DelayingInstance.BrokenPage);
        }

        HashSet<string?> called = [.. Call(client, TimeSpan.FromSeconds(1)).Select(static call => call.Instance)];
        foreach (DelayingInstance instance in instances.Where(it => called.Contains($"{it.Port}")).Take(fault.Faulty))
        {
            fault.Begin(instance);
        }
    }

    private void StartMesh(Contestant contestant, string directory, int port, DelayingInstance[] instances, List<IDisposable> started)
    {
        var agent = new AgentProcess(contestant, directory, "agent", "-dev", "-grpc-port=-1", "-log-level=warn");
        started.Add(agent);
        agent.Start();
        agent.WaitForWrite();
        agent.Put("/v1/config", """{"Kind": "service-defaults", "Name": "db", "Protocol": "http"}""");
        agent.Put("/v1/config", $$"""{"Kind": "service-resolver", "Name": "db", "LoadBalancer": {"Policy": "{{policy}}"} }""");
        started.AddRange(instances.Select(instance => StartSidecar(contestant, agent, "db", instance.Port)));
        started.Add(StartSidecar(contestant, agent, "web", Ports.Take(), $$"""{"DestinationName": "db", "LocalBindPort": {{port}}}"""));
    }

    /// <summary>A failed call counts in the percentile with the time that its caller has waited.</summary>
    private void Report((string? Instance, TimeSpan Elapsed)[] calls, Sink sink)
    {
        var latency = new LatencyHistogram();
        Array.ForEach(calls, call => latency.Add(call.Elapsed));
        sink.Add(_failed, 100.0 * calls.Count(static call => call.Instance is null) / calls.Length);
        sink.Add(_p99, latency.AtMs(0.99));
    }
}
