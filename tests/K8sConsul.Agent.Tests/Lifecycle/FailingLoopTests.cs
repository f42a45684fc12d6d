using System.Text.Json;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Loops;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Tests.Lifecycle;

/// <summary>Makes every loop of a real server and a real client fail, and checks that each is reported, and restarted or fatal.</summary>
public sealed class FailingLoopTests
{
    private const string Settings = """
        connect { enabled = true }
        telemetry { prometheus_retention_time = "1m" }
        watches = [{ type = "key", key = "k", args = ["true"] }]
        """;

    private static readonly string[] _ofAllAgents =
    [
        "anti-entropy", "CA roots", "cache contact", "check scheduler", "DNS over TCP", "LAN events", "lan gossip packets",
        "lan gossip streams", "reaper", "reports", "status metrics", "watch 1 (key)",
    ];

    private readonly int[] _ports = Ports.Take(5);

    [Fact]
    public async Task Every_loop_of_a_server_is_reported_and_restarted()
    {
        await using OurAgent server = await StartServerAsync();

        await FailAllAsync(server, "format exchange", "quarantine keeper", "session timers", "member reconciler", "WAN events");

        await AssertWorksAsync(server, server);
    }

    [Fact]
    public async Task Every_loop_of_a_client_is_reported_and_restarted()
    {
        await using OurAgent server = await StartServerAsync();
        await using OurAgent client = await OurAgent.StartAsync(
            [Settings, $"""server = false node_name = "c1" retry_join = ["127.0.0.1:{_ports[3]}"]"""]);

        await FailAllAsync(client, "cluster choice", "rebalancing", "silent servers", "views", "joins");

        await AssertWorksAsync(client, server);
        await server.UntilAsync("the leader has the client's finding", async () =>
            (await FailingLoopsAsync(server, "/v1/operator/findings")).Any(static found => found.Node == "c1"));
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("leader")]
    [InlineData("DNS over UDP")]
    public async Task A_loop_that_cannot_be_restarted_ends_the_agent(string name)
    {
        await using OurAgent server = await StartServerAsync();
        IEnumerable<string> fatal = server.Loops.Running.Where(static loop => loop.EndsProcess).Select(static loop => loop.Name);
        Assert.Equal(["DNS over UDP", "leader", "raft"], fatal.Distinct().Order(StringComparer.Ordinal));

        Assert.True(server.Loops.Fail(name, new InvalidDataException()));

        Assert.Equal(AgentEnd.Failed, await server.Completed.InTimeAsync());
        await server.StopAsync().InTimeAsync();
        Assert.Empty(server.Loops.Running);
    }

    /// <param name="ofRole">Some of the loops that must be running, so that the test does not pass with none.</param>
    private static async Task FailAllAsync(OurAgent agent, params string[] ofRole)
    {
        LoopOwner owner = agent.Loops;
        await Eventually.TrueAsync(() => !_ofAllAgents.Concat(ofRole).Except(Names(owner.Running)).Any(), "the loops run");
        Assert.Equal(0, owner.FailureCount);
        Loop[] loops = [.. owner.Running.Where(static loop => !loop.EndsProcess)];

        int failed = Names(loops).Count(name => owner.Fail(name, new InvalidDataException("a secret")));

        string[] lasting = Names(loops.Where(static loop => !loop.MayFinish));
        await Eventually.TrueAsync(
            "each loop is reported, and runs again",
            () => Task.FromResult(owner.FailureCount >= failed && !Missing().Any()),
            () => $"{owner.FailureCount} of {failed} have failed; missing: {string.Join(", ", Missing())}");
        Assert.All(owner.Failures, static failure => Assert.Equal(("InvalidDataException", 1), (failure.Error, failure.Streak)));
        IReadOnlyList<FindingCase> cases = await FailingLoopsAsync(agent, "/v1/agent/findings");
        Assert.NotEmpty(cases);
        Assert.All(cases, found => Assert.Equal((true, "InvalidDataException"), (Names(loops).Contains(found.Subject), found.Error)));

        IEnumerable<string> Missing() =>
            lasting.Except(owner.Failures.Select(static failure => failure.Name).Intersect(Names(owner.Running)));
    }

    /// <summary>It takes the check scheduler and anti-entropy to bring an expired TTL into the catalog.</summary>
    private static async Task AssertWorksAsync(OurAgent agent, OurAgent server)
    {
        using var check = new StringContent("""{"Name":"expiring","TTL":"100ms","Status":"passing"}""");
        using HttpResponseMessage registered = await agent.Http.PutAsync("/v1/agent/check/register", check);
        registered.EnsureSuccessStatusCode();
        await server.UntilAsync("the check is critical in the catalog", async () =>
            (await server.Http.GetStringAsync("/v1/health/state/critical")).Contains("expiring", StringComparison.Ordinal));
    }

    private static async Task<IReadOnlyList<FindingCase>> FailingLoopsAsync(OurAgent agent, string path)
    {
        Assessment assessment = JsonSerializer.Deserialize(await agent.Http.GetStringAsync(path), OutcomeJson.Default.Assessment)!;
        return [.. assessment.Findings.Where(static it => it.Name == JobKinds.AgentTask.Name).SelectMany(static it => it.Cases)];
    }

    private static string[] Names(IEnumerable<Loop> loops) => [.. loops.Select(static loop => loop.Name).Distinct()];

    private Task<OurAgent> StartServerAsync() => OurAgent.StartAsync([Settings, $"ports {{ serf_wan = {_ports[4]} }}"], ports: _ports);
}
