using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Metrics;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Tests.Diagnostics;

public sealed class StatusMetricsTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly MetricsRegistry _registry;
    private readonly StatusMetrics _metrics;

    public StatusMetricsTests()
    {
        _registry = new MetricsRegistry(new MetricsOptions { Prefix = "", PrometheusRetention = TimeSpan.FromMinutes(1) }, _time);
        _metrics = new StatusMetrics(_registry);
    }

    public void Dispose() => _registry.Dispose();

    [Fact]
    public void A_problem_is_counted_and_returns_to_zero()
    {
        Publish(("a", Severity.Degraded), ("a", Severity.Degraded), ("b", Severity.Notice));
        const string A = "status.problems;part=dns;kind=a;severity=degraded";
        const string B = "status.problems;part=dns;kind=b;severity=notice";
        Assert.Equal([(A, 2), (B, 1), ("status.verdict", 1)], Gauges());

        Publish(("b", Severity.Notice));
        Assert.Equal([(A, 0), (B, 1), ("status.verdict", 0)], Gauges());
    }

    [Fact]
    public void Every_finding_of_a_report_has_a_series()
    {
        var gap = new Gap(GapKind.Disabled, "not read");
        var all = new Assessment { Findings = [.. FindingNames.All.Select(static name => new PartFinding(name, "dns", Degrades: true))] };
        var seen = new Observations
        {
            Now = _time.GetUtcNow(),
            LeaderFindings = new(all),
            AgentFindings = new(null, gap),
            Leader = new("s1:8300"),
            Agent = new(null, gap),
            Cluster = new(null, gap),
            AgentMembers = new(null, gap),
            BareNodes = new(null, gap),
            Services = new(null, gap),
            CriticalChecks = new(null, gap),
            Tokens = new(null, gap),
            Autopilot = new(null, gap),
        };

        _metrics.Publish(Diagnosis.Of(seen, skipped: []));

        Assert.All(FindingNames.All, name => Assert.Contains(($"status.problems;part=dns;kind={name};severity=degraded", 1), Gauges()));
    }

    [Fact]
    public void An_old_diagnosis_expires()
    {
        Publish(("a", Severity.Down));
        Assert.Contains(("status.verdict", 2), Gauges());
        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Empty(Gauges());
    }

    [Fact]
    public void The_series_are_bounded()
    {
        Publish([.. Enumerable.Range(0, 1000).Select(static i => ($"kind-{i}", Severity.Notice))]);
        Assert.Equal(512 + 1, Gauges().Length);
    }

    [Fact]
    public void Each_outcome_of_a_job_is_counted_once()
    {
        var board = new JobBoard(_time);
        JobMetrics.Register(_registry, board);
        board.Job(JobKinds.Dns).Failed("refused");
        Assert.Equal(1, Failures());
        board.Job(JobKinds.Dns).Failed("refused");
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal((2, 2), (Failures(), Failures()));

        int Failures() =>
            (int)_registry.Totals([]).Counters.Single(static one => one.Identity.Key == "jobs;kind=dns;outcome=failed").Value.Sum;
    }

    private (string Key, int Value)[] Gauges() => [.. _registry.Totals([]).Gauges.Select(static one => (one.Identity.Key, (int)one.Value))];

    private void Publish(params (string Kind, Severity Severity)[] problems)
    {
        var part = new PartStatus(
            Summary: "",
            [.. problems.Select(static one => new Problem(one.Kind, one.Severity, Symptom: "", Cause: "", NextStep: ""))],
            new Gap(GapKind.Disabled, "a server checks this"));
        _metrics.Publish(new Diagnosis(Observations: null!, [("dns", part)]));
    }
}
