using System.Text;
using K8sConsul.Agent.Tests.Http.Reads;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api;
using K8sConsul.Server.Tests.Writes;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Agent.Tests.Costs;

/// <summary>
/// Goal: the cost of a request follows its result. Method: each generated read and write runs beside some <see cref="UnrelatedData"/>, and
/// beside ten times as much. It may allocate more only if its result has grown. A search that allocates nothing is not found.
/// </summary>
public sealed class ResultCostTests
{
    private const int SmallSize = 25;

    private const string Caller = "spiffe://a.consul/ns/default/dc/dc1/svc/s0";

    /// <summary>Static constructors and empty pools only add to a sample, so the least of several counts.</summary>
    private const int SamplesMax = 8;

    /// <summary>The beginnings of the reads that are known to cost more. <c>performance.md</c> lists them for users.</summary>
    private static readonly string[] _costlyReads = ["GET /v1/internal/ui/service-search"];

    /// <summary>The same for writes. The example of <c>exported-services</c> replaces the long entry.</summary>
    private static readonly string[] _costlyWrites =
        ["""PUT /v1/config {"Kind": "proxy-defaults",""", """PUT /v1/config {"Kind": "exported-services","""];

    /// <summary>What these allocate depends on the time: they report measurements, or wait with a short timeout.</summary>
    private static readonly string[] _timedRoutes =
    [
        "/v1/agent/diagnosis", "/v1/agent/findings", "/v1/agent/host", "/v1/agent/metrics", "/v1/internal/ui/traffic",
        "/v1/operator/cluster", "/v1/operator/findings", "/v1/operator/keyring",
    ];

    /// <summary>The reads that have a body, and those whose target in <see cref="ReadTargets"/> has a result that grows.</summary>
    private static readonly GeneratedRequest[] _furtherReads =
    [
        Request("POST", "/v1/agent/connect/authorize", $$"""{"Target": "web", "ClientCertURI": "{{Caller}}"}"""),
        Request("POST", "/v1/discovery-chain/web", "{}"),
        Request("PUT", "/v1/txn", """[{"KV": {"Verb": "get", "Key": "web"} }]"""),
        Request("GET", "/v1/internal/ui/service-topology/s0?kind="),
    ];

    [Fact]
    public async Task Ten_times_the_unrelated_data_makes_no_read_allocate_more()
    {
        await using ReadAgent agent = await ReadAgent.StartServerAsync();
        var data = new ReadData(agent);
        await data.GrowAsync(3);
        await Eventually.TrueAsync(
            "the agent has synchronized its services",
            async () => (await agent.WriteAsync("/v1/catalog/connect/web", string.Empty, "GET")).Contains("web-sidecar-proxy"));
        var unrelated = new UnrelatedData((method, path, body) => agent.WriteAsync(path, body, method));
        int changes = 0;

        await CompareAsync(GrowAsync, _costlyReads);

        async Task<Probe[]> GrowAsync(int size)
        {
            await unrelated.GrowAsync(size);

            // The unrelated sources have replaced the intention with an ID.
            await data.WriteIntentionAsync();
            IEnumerable<GeneratedRequest> reads = ReadTargets.Of(agent, data)
                .Where(target => !ReadTargets.IsEndless(target.Route.Path) && !_timedRoutes.Contains(target.Route.Path))
                .Select(target => Request("GET", target.ToString()));
            return [.. reads.Concat(_furtherReads).Select(read => new Probe($"{read.Method} {read.Target}", () => MeasureAsync(read)))];
        }

        async Task<RequestCost> MeasureAsync(GeneratedRequest read)
        {
            // A response that is reused for an unchanged state would hide its cost.
            await agent.WriteAsync("/v1/catalog/register", $$"""{"Node": "other0", "Address": "127.0.0.{{3 + (++changes % 2)}}"}""");
            (long length, long bytes) = await FlowAllocations.MeasureAsync(() => agent.InvokeAsync(read));
            return new RequestCost(bytes, length);
        }
    }

    [Fact]
    public async Task Ten_times_the_unrelated_data_makes_no_write_allocate_more()
    {
        await using LoneServer server = await LoneServer.StartAsync((await StartingState.SmallAsync()).State);
        var unrelated = new UnrelatedData(async (method, path, body) =>
        {
            Reply reply = await server.SendAsync(Request(method, path, body));
            Assert.True(reply.IsAccepted, $"{method} {path} gets {reply}");
        });

        await CompareAsync(GrowAsync, _costlyWrites);

        async Task<Probe[]> GrowAsync(int size)
        {
            await unrelated.GrowAsync(size);
            StateSnapshot state = server.State;
            return
            [
                .. from declared in DeclaredExample.OfWrites
                   where !declared.Example.IsStoredLater
                   let name = $"{declared} {declared.Example.Body.ReplaceLineEndings(" ")}"
                   select new Probe(name, () => MeasureWriteAsync(state, declared)),
            ];
        }
    }

    private static GeneratedRequest Request(string method, string target, string body = "") =>
        new(method, target, Encoding.UTF8.GetBytes(body));

    /// <param name="grow">Grows the data to a size, and returns the same requests each time.</param>
    private static async Task CompareAsync(Func<int, Task<Probe[]>> grow, string[] costly)
    {
        List<RequestCost> baselines = [];
        foreach (Probe probe in await grow(SmallSize))
        {
            baselines.Add((await probe.MeasureAsync()).OrLess(await probe.MeasureAsync()));
        }

        List<string> findings = [];
        foreach ((RequestCost small, Probe probe) in baselines.Zip(await grow(10 * SmallSize)))
        {
            RequestCost large = await probe.MeasureAsync();
            for (int samples = 1; samples < SamplesMax && !small.Explains(large); samples++)
            {
                large = large.OrLess(await probe.MeasureAsync());
            }

            string line = $"{Reply.Shorten(probe.Name)} allocates {small}, and with ten times the data {large}";
            TestContext.Current.TestOutputHelper?.WriteLine(line);
            if (!small.Explains(large))
            {
                findings.Add(line);
            }
        }

        string[] unknown = [.. findings.Where(line => !costly.Any(start => line.StartsWith(start, StringComparison.Ordinal)))];
        Assert.True(unknown.Length == 0, $"{unknown.Length} requests cost more than their results explain:\n{string.Join('\n', unknown)}");

        // An exception that is no longer needed must go. This also shows that the measurement works.
        Assert.All(costly, start => Assert.Contains(findings, line => line.StartsWith(start, StringComparison.Ordinal)));
    }

    /// <summary>The script first sends the examples that this one refers to. Only its last request counts.</summary>
    private static async Task<RequestCost> MeasureWriteAsync(StateSnapshot state, DeclaredExample declared)
    {
        await using LoneServer server = await LoneServer.StartAsync(state);
        RequestCost cost = default;
        Exchange exchange = await new RequestScript(number: 1, StartingState.Holder, SendAsync).RunAsync(new RequestCase(declared, []));
        Assert.True(exchange.Reply.IsAccepted, $"{declared} gets {exchange.Reply}");
        return cost;

        async Task<Reply> SendAsync(RequestExample example, GeneratedRequest request)
        {
            StateSnapshot before = server.State;
            ulong index = server.LastIndex;
            (Reply reply, long bytes) = await FlowAllocations.MeasureAsync(() => server.SendAsync(request));
            RequestCost applying = MeasureApplying(before, server.CommandsAfter(index));
            cost = new RequestCost(bytes + applying.AllocatedBytes, reply.Text.Length + applying.ResultBytes);
            return reply;
        }
    }

    /// <summary>A server applies entries outside of the request's flow, so they are applied once more, to a store of their own.</summary>
    private static RequestCost MeasureApplying(StateSnapshot state, byte[][] entries)
    {
        var store = new StateStore();
        store.Replace(state, state.AppliedIndex);
        long before = GC.GetAllocatedBytesForCurrentThread();
        foreach (byte[] entry in entries)
        {
            store.Apply(store.Current.AppliedIndex + 1, StateCommand.Decode(entry));
            store.Publish();
        }

        return new RequestCost(GC.GetAllocatedBytesForCurrentThread() - before, entries.Sum(entry => entry.Length) + store.SupersededBytes);
    }

    private sealed record Probe(string Name, Func<Task<RequestCost>> MeasureAsync);
}
