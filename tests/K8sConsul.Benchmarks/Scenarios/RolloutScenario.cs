using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>
/// A catalog of 300 services with 100 instances each. Every subscriber has a connection of its own and follows five services. All follow
/// the one whose instances are replaced, 20 a second. Consul 1.8.7 has no subscriptions, and is not measured.
/// </summary>
internal sealed class RolloutScenario(BenchmarkOptions options, int subscribers) : Scenario
{
    private const int Instances = 100;
    private const int ServicesPerSubscriber = 5;
    private static readonly TimeSpan ReplacementInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(2);

    public override string Name => string.Create(CultureInfo.InvariantCulture, $"rollout-{subscribers}-subscribers");

    public override IReadOnlyList<Row> Rows => [Snapshots, Cpu, Memory, Median, P99];

    private Row Snapshots => Row.Time(Name + "-all-snapshots");

    private Row Cpu => new(Name + "-server-cpu", "CPU ms/s", MoreIsBetter: false);

    private Row Memory => Row.Memory(Name + "-server-memory");

    private Row Median => Row.Time(Name + "-visible-p50");

    private Row P99 => Row.Time(Name + "-visible-p99");

    private int Services => options.IsQuick ? 10 : 300;

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        if (!contestant.IsK8sConsul)
        {
            return;
        }

        using Cluster cluster = Cluster.Start(
            contestant, directory, servers: 1, configuration: "limits { rpc_max_conns_per_client = 10000 }");
        for (int service = 0; service < Services; service++)
        {
            Fleet.Register(cluster.Servers[0], Fleet.Name(service), Instances);
        }

        RpcPool[] connections = [.. Enumerable.Range(0, subscribers).Select(_ => new RpcPool(TimeProvider.System))];
        try
        {
            MeasureAsync(cluster.Servers[0], connections, sink).GetAwaiter().GetResult();
        }
        catch (RpcException failure)
        {
            throw new BenchmarkException("a subscription failed: " + failure.Message);
        }
        finally
        {
            Array.ForEach(connections, connection => connection.Dispose());
        }
    }

    private async Task MeasureAsync(AgentProcess server, RpcPool[] connections, Sink sink)
    {
        using var limit = new CancellationTokenSource(TimeLimit);
        var streams = new IAsyncStreamReader<SubscribeResponse>[subscribers];
        long started = Stopwatch.GetTimestamp();
        await Parallel.ForAsync(0, subscribers, new ParallelOptions { MaxDegreeOfParallelism = 50 }, async (i, _) =>
            streams[i] = await SubscribeAsync(connections[i].Channel(server.ServerAddress), i, limit.Token));
        sink.Add(Snapshots, Stopwatch.GetElapsedTime(started).TotalMilliseconds);

        long[] written = new long[Instances];
        Task<List<double>[]> receiving = Task.WhenAll(streams.Select(stream => ReceiveAsync(stream, written, limit.Token)));
        double cpuBefore = server.Usage.CpuMs;
        started = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(ReplacementInterval);
        for (int i = 0; i < Instances && await timer.WaitForNextTickAsync(limit.Token); i++)
        {
            written[i] = Stopwatch.GetTimestamp();
            await Task.WhenAll(Fleet.SetAsync(server, Fleet.Name(0), Instances + i + 1), Fleet.RemoveAsync(server, Fleet.Name(0), i + 1));
        }

        List<double>[] received = await receiving;
        ProcessUsage usage = server.Usage;
        sink.Add(Cpu, (usage.CpuMs - cpuBefore) / Stopwatch.GetElapsedTime(started).TotalSeconds);
        sink.Add(Memory, usage.ResidentMegabytes);
        double[] delays = [.. received.SelectMany(delay => delay).Order()];
        sink.Add(Median, delays[delays.Length / 2]);
        sink.Add(P99, delays[delays.Length * 99 / 100]);
    }

    /// <summary>Returns when all snapshots have arrived. The call ends with its channel.</summary>
    private async Task<IAsyncStreamReader<SubscribeResponse>> SubscribeAsync(ChannelBase channel, int subscriber, CancellationToken stop)
    {
        AsyncDuplexStreamingCall<SubscribeRequest, SubscribeResponse> call =
            new Subscriber.SubscriberClient(channel).Subscribe(cancellationToken: stop);
        var request = new SubscribeRequest();
        for (int i = 0; i < ServicesPerSubscriber; i++)
        {
            int service = i == 0 ? 0 : 1 + (((subscriber * ServicesPerSubscriber) + i) % (Services - 1));
            request.Add.Add(new Subscription { Id = (ulong)i, Topic = Topics.ServiceHealth.Name, Subject = Fleet.Name(service) });
        }

        await call.RequestStream.WriteAsync(request, stop);
        int complete = 0;
        while (complete < ServicesPerSubscriber)
        {
            complete += (await NextAsync(call.ResponseStream, stop)).Updates.Count(update => update.Commit is not null);
        }

        return call.ResponseStream;
    }

    /// <returns>For each new instance, the milliseconds from the start of its write to its arrival.</returns>
    private static async Task<List<double>> ReceiveAsync(
        IAsyncStreamReader<SubscribeResponse> stream, long[] written, CancellationToken stop)
    {
        var delays = new List<double>(Instances);
        while (delays.Count < Instances)
        {
            foreach (Entry entry in (await NextAsync(stream, stop)).Updates.SelectMany(update => update.Entries))
            {
                // A key ends with the instance's number. New instances arrive in order; a snapshot repeats earlier ones.
                ReadOnlySpan<byte> key = entry.Key.Span;
                if (int.Parse(key[(key.LastIndexOf((byte)'-') + 1)..], CultureInfo.InvariantCulture) == Instances + delays.Count + 1)
                {
                    delays.Add(Stopwatch.GetElapsedTime(written[delays.Count]).TotalMilliseconds);
                }
            }
        }

        return delays;
    }

    private static async Task<SubscribeResponse> NextAsync(IAsyncStreamReader<SubscribeResponse> stream, CancellationToken stop) =>
        await stream.MoveNext(stop) ? stream.Current : throw new BenchmarkException("the server closed a subscription stream");
}
