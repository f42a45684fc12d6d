using System.Text.Json;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;
using K8sConsul.State;

using static K8sConsul.Agent.Tests.Server.Assessments.Samples;

namespace K8sConsul.Agent.Tests.Server.Assessments;

/// <summary>
/// What the reports of 5,000 agents with ten proxies each cost the leader, from the body of the request on. The test bounds the memory,
/// and only prints the CPU time, which varies with the machine and its load.
/// </summary>
[FullTier(Part.Integrations)]
public sealed class LeaderCostTests(ITestOutputHelper output)
{
    private const int Agents = 5000;
    private const int ProxiesPerAgent = 10;
    private const int Services = 2000;
    private const int Rounds = 4;

    /// <summary>The jitter shortens the interval by an eighth on average.</summary>
    private static readonly TimeSpan _round = ReportSchedule.IntervalFor(Agents) * 7 / 8;

    [Fact]
    public Task The_leader_keeps_less_than_64_MB_and_allocates_in_proportion_to_the_reports() => OwnProcess.RunAsync(async process =>
    {
        int[] nodes = [.. Enumerable.Range(0, Agents)];
        MemberList members = MemberList.From(1, nodes.Select(node => MemberNamed(NodeName(node))));
        StateStore catalog = CatalogOf(
            nodes.SelectMany(node => ProxiesOf(node).Select(proxy => SidecarRecord(NodeName(node), proxy.Service, proxy.ProxyId))));
        ApiRequest[] reports = [.. nodes.Select(RequestOf)];
        var time = new ManualTime();
        var leader = new FindingEndpoints(catalog, () => members, time);
        using var term = new CancellationTokenSource();
        long heapBefore = process.MeasureLiveBytes();
        Task leading = leader.RunAsync(term.Token);

        // The first round also compiles the code.
        await RunRoundAsync(leader, reports, time, hasReaders: true);
        Cost cost = await MeasureAsync(process, () => RunRoundAsync(leader, reports, time, hasReaders: false));
        Cost withReaders = await MeasureAsync(process, () => RunRoundAsync(leader, reports, time, hasReaders: true));
        double allocatedPerByte = cost.AllocatedPerRound / reports.Sum(static report => (double)report.Body.Length);
        long bytes = process.MeasureLiveBytes() - heapBefore;
        output.WriteLine($"{cost.ShareOfCore:P2} of a core, {withReaders.ShareOfCore:P2} with readers, {bytes / 1e6:F1} MB");
        output.WriteLine($"{allocatedPerByte:F2} bytes allocated for each byte of a report");
        using ApiResponse findings = await leader.FindingsAsync(Read(), default);
        Assessment assessment = JsonSerializer.Deserialize(findings.Body.Span, OutcomeJson.Default.Assessment)!;
        await term.CancelAsync();
        await leading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Equal((Agents, Agents * ProxiesPerAgent), (assessment.Agents, assessment.Proxies));
        Assert.InRange(allocatedPerByte, 0, 8);
        Assert.InRange(bytes, 0, 64_000_000);
    });

    private static async Task<Cost> MeasureAsync(OwnProcess process, Func<Task> runRound)
    {
        TimeSpan cpuBefore = process.CpuTime;
        long allocatedBefore = process.AllocatedBytes;
        for (int round = 0; round < Rounds; round++)
        {
            await runRound();
        }

        return new Cost(
            ShareOfCore: (process.CpuTime - cpuBefore) / (Rounds * _round),
            AllocatedPerRound: (process.AllocatedBytes - allocatedBefore) / Rounds);
    }

    /// <summary>Every agent reports once. Readers get the findings and the traffic of all services every five seconds.</summary>
    private static async Task RunRoundAsync(FindingEndpoints leader, ApiRequest[] reports, ManualTime time, bool hasReaders)
    {
        TimeSpan step = TimeSpan.FromSeconds(5);
        foreach (ApiRequest[] batch in reports.Chunk((int)Math.Ceiling(Agents * (step / _round))))
        {
            foreach (ApiRequest report in batch)
            {
                Consume(await leader.ReceiveAsync(report, default));
            }

            if (hasReaders)
            {
                Consume(await leader.FindingsAsync(Read(), default));
                Consume(await leader.TrafficAsync(Read(), default));
            }

            time.Advance(step);
        }
    }

    private static void Consume(ApiResponse response)
    {
        using (response)
        {
            Assert.False(response.Body.IsEmpty);
        }
    }

    private static ApiRequest Read() =>
        new() { Method = "GET", Path = "/", Source = new ApiSource("n", "dc1", ""), Authorizer = Authorizer.Unlimited };

    private static ApiRequest RequestOf(int node)
    {
        string name = NodeName(node);
        var report = new NodeReport(name, "id-" + name, ClockUnixMs: 0, AgentWith()) { Proxies = [.. ProxiesOf(node)] };
        return new ApiRequest
        {
            Method = "PUT",
            Path = ReportSchedule.Path + name,
            Argument = name,
            Body = JsonSerializer.SerializeToUtf8Bytes(report, OutcomeJson.Default.NodeReport),
            Source = new ApiSource(name, "dc1", ""),
            Authorizer = TokenWith(AclRule.One(AclResource.Node, name, AclAccess.Write)),
        };
    }

    /// <summary>Each proxy has two callers and three upstreams. One in ten has errors of its application and a failing job.</summary>
    private static IEnumerable<PartReport> ProxiesOf(int node)
    {
        for (int n = node * ProxiesPerAgent; n < (node + 1) * ProxiesPerAgent; n++)
        {
            string service = ServiceName(n);
            bool hasTrouble = n % 10 == 0;
            TrafficRow[] rows =
            [
                Received(ServiceName(n + 1), service, 6000, errors: hasTrouble ? 20 : 0), Received(ServiceName(n + 2), service, 6000),
                Sent(service, ServiceName(n + 3), 4000), Sent(service, ServiceName(n + 4), 4000), Sent(service, ServiceName(n + 5), 4000),
            ];
            yield return Sidecar(service, [.. rows.Select(row => row with { Latency = [900, 1500, 1000, 400, 150, 40, 8, 2] })]) with
            {
                ProxyId = $"default-{service}-7d9f8b6c5d-{n:x5}-sidecar-proxy",
                Jobs = hasTrouble ? [Failing(JobKinds.Upstream, "db", "db") with { Error = new string('x', 100) }] : [],
            };
        }
    }

    private static string NodeName(int node) => $"worker-{node:d4}.example.internal";

    private static string ServiceName(int n) => $"service-{n % Services:d4}";

    private sealed record Cost(double ShareOfCore, long AllocatedPerRound);
}
