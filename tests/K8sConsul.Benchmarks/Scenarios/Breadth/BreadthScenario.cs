using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Scenarios.Breadth.Samples;
using K8sConsul.Benchmarks.Scenarios.Cost;
using K8sConsul.Benchmarks.Scenarios.Gateways;

namespace K8sConsul.Benchmarks.Scenarios.Breadth;

/// <summary>The CPU time of one server with ACLs for each sample of a group. The requests follow each other on one connection.</summary>
internal sealed class BreadthScenario(BenchmarkOptions options, SampleGroup group) : Scenario
{
    public const string Prefix = "breadth-";

    private const string Secret = "6d1a3ac3-5e38-4a4e-9d4b-2f9c6c1f6f0e";
    private const int RetryIntervalMs = 100;

    private const string Configuration = $$"""
        acl { enabled = true default_policy = "deny" tokens { master = "{{Secret}}" default = "{{Secret}}" } }
        connect { enabled = true }
        encrypt = "{{WriteSamples.GossipKey}}"
        node_meta { rack = "a" }
        performance { raft_multiplier = 1 }
        telemetry { prometheus_retention_time = "1h" }
        """;

    public override string Name => "breadth, " + group.Name;

    public override IReadOnlyList<Row> Rows => [.. group.Samples.Select(RowOf)];

    public override bool IsOnDemand => true;

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        using Cluster cluster = Cluster.Start(contestant, directory, servers: 1, configuration: Configuration, token: Secret);
        AgentProcess server = cluster.Servers[0];

        // A session needs this check. The leader registers it after it has set up the ACLs and the CA.
        server.WaitFor("is in the catalog", () => server.TryGet("/v1/health/node/server1") is { Length: > 2 }, RetryIntervalMs);
        using var session = new SampleSession(server, VariablesOf(server));
        foreach (HttpCall call in group.Data)
        {
            session.Prepare(call, repetition: 0)();
        }

        foreach (Sample sample in group.Samples.Where(sample => sink.Wants(RowOf(sample))))
        {
            try
            {
                sink.Add(RowOf(sample), MicrosecondsOf(sample, server, session));
            }
            catch (BenchmarkException failure) when (server.IsRunning)
            {
                sink.Fail(RowOf(sample), failure.Message);
            }
        }
    }

    private static Row RowOf(Sample sample) => new(Prefix + sample.Name, "CPU µs", MoreIsBetter: false);

    private static Dictionary<string, string> VariablesOf(AgentProcess server)
    {
        var issuer = TokenIssuer.Create();
        return new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["management"] = Secret,
            ["gossip-address"] = server.LanAddress,
            ["jwt"] = issuer.Token,
            ["jwt-key"] = issuer.PublicKeyPem.ReplaceLineEndings("\\n"),
        };
    }

    private static Action Prepare(Sample sample, int repetition, SampleSession session)
    {
        if (sample.Before is { } before)
        {
            session.Prepare(before, repetition)();
        }

        return session.Prepare(sample.Call, repetition);
    }

    /// <summary>Sends the first request, which is not measured. A read may have to wait for data that a server stores later.</summary>
    /// <remarks>Consul stores coordinates every five seconds, and gives a legacy token its accessor in the background.</remarks>
    private static void WarmUp(Sample sample, AgentProcess server, SampleSession session)
    {
        const int Attempts = 70;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                Prepare(sample, repetition: 0, session)();
                return;
            }
            catch (BenchmarkException) when (sample.Call is HttpCall { Method: "GET" } && attempt < Attempts && server.IsRunning)
            {
                Thread.Sleep(RetryIntervalMs);
            }
        }
    }

    private double MicrosecondsOf(Sample sample, AgentProcess server, SampleSession session)
    {
        WarmUp(sample, server, session);
        int repetitions = options.IsQuick ? 2 : sample.Repetitions;
        Action[] batch = [.. Enumerable.Range(1, repetitions).Select(repetition => Prepare(sample, repetition, session))];
        return CpuMeter.MeasureBatch(server, batch) * 1000 / repetitions;
    }
}
