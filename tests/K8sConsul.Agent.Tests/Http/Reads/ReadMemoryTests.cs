using System.Buffers;
using System.Collections;
using System.Net.Sockets;
using System.Reflection;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api.Memory;

namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>
/// Goal: what a read holds is admitted against a share, and nothing large outlives it. Method: generated reads are sent to every route,
/// and the live heap of the process is compared with what the budgets count.
/// </summary>
[FullTier(Part.Faults)]
public sealed class ReadMemoryTests
{
    private const string Blocking = "index=99999999&wait=10m&";

    /// <summary>For buffers that pools keep, for the connections, and for the caches' own limits on long URLs.</summary>
    private const long SlackBytes = 12 * 1024 * 1024;

    /// <summary>The same without the buffers of the shared pools.</summary>
    private const long KeptBytesMax = 6 * 1024 * 1024;

    [Fact]
    public Task What_waiting_reads_hold_at_a_client_agent_and_its_server_is_counted() => CheckWaitingAsync(usesClient: true);

    [Fact]
    public Task What_waiting_reads_hold_at_a_server_is_counted() => CheckWaitingAsync(usesClient: false);

    [Fact]
    public Task No_long_URL_outlives_its_read_at_a_client_agent_or_its_server() => CheckEndedAsync(usesClient: true);

    [Fact]
    public Task No_long_URL_outlives_its_read_at_a_server() => CheckEndedAsync(usesClient: false);

    private static Task CheckWaitingAsync(bool usesClient) => OwnProcess.RunAsync(async process =>
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        await using ReadAgent client = await server.StartClientAsync();
        ReadAgent agent = usesClient ? client : server;
        var data = new ReadData(server);
        await data.GrowAsync(3);
        ReadTarget[] targets = [.. ReadTargets.Of(agent, data).Where(target => !ReadTargets.IsEndless(target.ToString()))];
        string header = $"X-Long: {new string('a', 200_000)}\r\n";
        (string Name, Func<ReadTarget, string> UrlOf, string Headers)[] kinds =
        [
            ("a long value", target => Shape(target, "a long tag").UrlOf(10_000), ""),
            ("many tags", target => Shape(target, "many tag").UrlOf(5_000), ""),
            ("a long header", target => target.With(Blocking), header),
            ("a long filter", target => ReadShapes.Filters(target, "==", Blocking).First().UrlOf(30_000), ""),
            ("many patterns", target => ReadShapes.Filters(target, "matches", Blocking).First().UrlOf(20_000), ""),
        ];

        foreach ((string name, Func<ReadTarget, string> urlOf, string headers) in kinds)
        {
            long before = process.MeasureLiveBytes();
            List<(Socket Socket, long BytesMin)> reads = [];
            foreach (ReadTarget target in targets)
            {
                string url = urlOf(target);
                long bytesMin = HeadSize.OfUrl(url) + HeadSize.OfHeaders(count: 0, headers.Length) - HeadMemory.FreeBytes;
                reads.Add((await agent.BeginAsync(url, headers), bytesMin));
                await Eventually.TrueAsync(
                    () => CountedBytes(agent) >= reads.Where(read => read.Socket.Available == 0).Sum(read => read.BytesMin),
                    $"{target} with {name} is answered or counted");
            }

            // This read follows the others on their way to the server.
            await agent.GetAsync("/v1/catalog/nodes");

            // Reads may still begin or end during the collection.
            long admitted = CountedBytes(server) + CountedBytes(client);
            long held = process.MeasureLiveBytes() - before;
            admitted = Math.Max(admitted, CountedBytes(server) + CountedBytes(client));
            int waiting = reads.Count(read => read.Socket.Available == 0);
            TestContext.Current.TestOutputHelper?.WriteLine($"{name}: {waiting} reads hold {held >> 10} KiB of {admitted >> 10} KiB");
            Assert.True(waiting >= 30, $"only {waiting} reads with {name} are waiting");
            Assert.True(held <= admitted + SlackBytes, $"reads with {name} hold {held} bytes, and {admitted} are counted");
            reads.ForEach(read => read.Socket.Dispose());
            await Eventually.TrueAsync(() => CountedBytes(client) == 0 && CountedBytes(server) < SlackBytes, "the memory is given back");
        }

        static ReadShape Shape(ReadTarget target, string end) =>
            ReadShapes.Usual(target, Blocking).Single(shape => shape.Name.EndsWith(end, StringComparison.Ordinal));
    });

    /// <summary>Caches, metrics and idle connections could keep a URL. All URLs differ, so each would be kept separately.</summary>
    private static Task CheckEndedAsync(bool usesClient) => OwnProcess.RunAsync(async process =>
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        await using ReadAgent client = await server.StartClientAsync();
        ReadAgent agent = usesClient ? client : server;
        var data = new ReadData(server);
        await data.GrowAsync(3);
        string text = new('a', 250_000);

        long before = process.MeasureLiveBytes() - PooledBytes();
        foreach (ReadTarget target in ReadTargets.Of(agent, data))
        {
            // The routes that look up a service have most of the caches and metrics.
            int count = target.Route.Path.Contains("/service/", StringComparison.Ordinal) ? 30 : 1;
            for (int i = 0; i < count; i++)
            {
                await GetAdmittedAsync(agent, target.With($"tag={i}{text}"));
                await GetAdmittedAsync(agent, (target.HasArgument ? target with { Argument = i + text } : target).ToString());
            }
        }

        long kept = process.MeasureLiveBytes() - PooledBytes() - before;
        TestContext.Current.TestOutputHelper?.WriteLine($"{kept >> 10} KiB are kept, and {PooledBytes() >> 10} KiB are in shared pools");
        Assert.InRange(kept, long.MinValue, KeptBytesMax);
    });

    /// <summary>A read that is refused for lack of memory has not reached its handler, so it would prove nothing.</summary>
    private static async Task GetAdmittedAsync(ReadAgent agent, string url)
    {
        Reply reply = await agent.GetAsync(url);
        GeneratedReadTests.AssertExpected(url, reply);
        Assert.False(reply.Text.StartsWith("Not enough memory", StringComparison.Ordinal), $"{Reply.Shorten(url)} gets {reply}");
    }

    /// <summary>The free buffers in the shared array pools. Each thread keeps its own, so their size depends on the machine.</summary>
    private static long PooledBytes()
    {
        object[] pools = [ArrayPool<byte>.Shared, ArrayPool<char>.Shared];
        return ObjectGraph.Empty.With([.. pools, .. pools.SelectMany(BuffersOfThreads)]).AddedBytes;

        // They are in a weak table, which the graph does not enter.
        static IEnumerable<object> BuffersOfThreads(object pool)
        {
            FieldInfo? table = pool.GetType().GetField("_allTlsBuckets", BindingFlags.Instance | BindingFlags.NonPublic);
            Assert.True(table is not null, "the runtime's array pool has changed");
            return ((IEnumerable)table.GetValue(pool)!).Cast<object>();
        }
    }

    private static long CountedBytes(ReadAgent agent)
    {
        MemoryBudget budget = agent.Budget;
        return budget.Heads.Pool.UsedBytes + budget.Reads.UsedBytes + budget.ProxyWatches.UsedBytes + budget.OtherWatches.UsedBytes;
    }
}
