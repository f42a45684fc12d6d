using System.Text.Json;
using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Reconcilers;
using K8sConsul.Outcomes;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Operator.Tests.Reconciliation;

public sealed class OutcomeExchangeTests : IAsyncLifetime
{
    private const string Failing = "RegistratorFailing";

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    private readonly FakeTimeProvider _time = new();
    private ScriptedAgent _server = null!;
    private OutcomeExchange _exchange = null!;

    public async ValueTask InitializeAsync()
    {
        var assessment = new Assessment { Findings = [new PartFinding(JobKinds.Registration.Name, Degrades: true)] };
        _server = await ScriptedAgent.StartAsync();
        _server.Findings = JsonSerializer.Serialize(assessment, OutcomeJson.Default.Assessment);
        _exchange = new OutcomeExchange(new ScriptedConsul { Server = _server.Client }, _time, NullLogger.Instance);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(null, 0)]
    [InlineData("CoreDNS does not forward", 1)]
    public async Task Only_failures_are_reported(string? error, int jobs)
    {
        ReconcileContext context = Context();
        context.Outcomes[JobKinds.DnsForwarding] = error;

        await RunAsync(context);

        PartReport report = Assert.Single(_server.Reports);
        Assert.Equal((ControllerKinds.Operator, jobs), (report.Kind, report.Jobs.Count));
        Assert.All(report.Jobs, job => Assert.Equal((JobKinds.DnsForwarding.Name, error), (job.Name, job.Error)));
    }

    [Fact]
    public async Task Some_warnings_about_Gateways_are_reported_as_notices()
    {
        _exchange = new OutcomeExchange(new ScriptedConsul { Server = _server.Client }, _time, NullLogger.Instance)
        {
            GatewayWarnings = _ => Enumerable.Range(0, 100).Select(index => ($"HTTPRoute shop/{index}", "it gets no requests")),
        };

        await RunAsync(Context());

        IReadOnlyList<JobReport> jobs = Assert.Single(_server.Reports).Jobs;
        Assert.Equal(6, jobs.Count);
        Assert.All(jobs, job => Assert.Equal((JobKinds.GatewayApiRule.Name, true, true), (job.Name, job.Minor, job.HasMore)));
    }

    [Fact]
    public async Task The_leader_is_asked_once_in_an_interval()
    {
        Assert.Equal(Failing, await RunAsync(Context()));
        _server.Findings = "{}";

        Assert.Equal(Failing, await RunAsync(Context()));
        Assert.Single(_server.Reports);

        _time.Advance(_interval);
        Assert.Null(await RunAsync(Context()));
        Assert.Equal(2, _server.Reports.Count);
    }

    [Theory]
    [InlineData(404, "{}")]
    [InlineData(500, "{}")]
    [InlineData(200, "no JSON")]
    public async Task Findings_that_cannot_be_read_again_hold_for_a_minute(int status, string findings)
    {
        await RunAsync(Context());
        _server.Status = status;
        _server.Findings = findings;

        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(Failing, await RunAsync(Context()));

        _time.Advance(_interval);
        Assert.Null(await RunAsync(Context()));
    }

    [Fact]
    public async Task A_cluster_without_a_leader_reports_nothing_and_gets_no_findings_of_another()
    {
        await RunAsync(Context());
        ReconcileContext other = Context("other");
        other = new ReconcileContext(other.State with { Consul = null }, "image");

        Assert.Null(await RunAsync(other));
        Assert.Single(_server.Reports);
    }

    [Fact]
    public async Task A_paused_cluster_reports_nothing_and_still_gets_its_findings()
    {
        ReconcileContext context = Context();
        context.Cluster.Spec.Paused = true;

        Assert.Equal(Failing, await RunAsync(context));
        Assert.Empty(_server.Reports);
    }

    private static ReconcileContext Context(string name = "consul")
    {
        var state = new ClusterState
        {
            Layout = new ClusterLayout(new ConsulCluster { Metadata = new V1ObjectMeta { Name = name, Uid = name } }, name),
            Now = DateTime.UnixEpoch,
            Consul = new ConsensusView("leader", new Consensus(), "2.3.0"),
        };
        return new ReconcileContext(state, "image");
    }

    private async Task<string?> RunAsync(ReconcileContext context) =>
        (await _exchange.RunAsync(context, TestContext.Current.CancellationToken))?.Reason;
}
