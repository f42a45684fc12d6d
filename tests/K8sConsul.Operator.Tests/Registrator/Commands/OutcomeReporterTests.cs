using K8sConsul.Contracts.Api;
using K8sConsul.Controllers.Tests.Support;
using K8sConsul.Operator.Tests;
using K8sConsul.Outcomes;
using K8sConsul.Registrator.Commands;

namespace K8sConsul.Registrator.Tests.Commands;

public sealed class OutcomeReporterTests : IAsyncLifetime
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _oldAgentInterval = TimeSpan.FromSeconds(20);

    private readonly TimerSpy _time = new();
    private readonly CollectingLogger<OutcomeReporter> _log = new();
    private readonly TaskCompletionSource _work = new();
    private ScriptedAgent _agent = null!;

    public async ValueTask InitializeAsync() => _agent = await ScriptedAgent.StartAsync();

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task It_reports_failures_and_says_that_it_leaves_only_if_it_was_told_to_stop(bool isStopped)
    {
        OutcomeReporter reporter = Reporter(SendAsync);
        Task running = reporter.RunBesideAsync(() => _work.Task, new CancellationToken(isStopped));
        reporter.Jobs.Job(JobKinds.RegistratorSource).Failed("no API server");

        await PassAsync(_interval, next: _interval);
        await EndAsync(running);

        PartReport[] reports = [.. _agent.Reports];
        bool[] leaving = isStopped ? [false, true] : [false];
        Assert.Equal(leaving, reports.Select(static report => report.Leaving));
        Assert.Equal("no API server", Assert.Single(reports[0].Jobs).Error);
        Assert.NotEmpty(Assert.Single(reports.DistinctBy(static report => report.Instance)).Instance);
    }

    [Fact]
    public async Task An_agent_that_takes_no_reports_is_asked_less_often_without_a_warning()
    {
        _agent.Status = 404;
        Task running = Reporter(SendAsync).RunBesideAsync(() => _work.Task, CancellationToken.None);

        await PassAsync(_interval, next: _oldAgentInterval);
        _agent.Status = 200;
        await PassAsync(_oldAgentInterval, next: _interval);
        await PassAsync(_interval, next: _interval);
        await EndAsync(running);

        Assert.Equal(2, _agent.Reports.Count);
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task A_failure_is_logged_once_for_as_long_as_it_lasts()
    {
        int[] statuses = [500, 500, 200, 500];
        Task running = Reporter(SendAsync).RunBesideAsync(() => _work.Task, CancellationToken.None);

        foreach (int status in statuses)
        {
            _agent.Status = status;
            await PassAsync(_interval, next: _interval);
        }

        await EndAsync(running);
        Assert.Equal((4, 2), (_agent.Reports.Count, _log.Lines.Count));
    }

    [Fact]
    public async Task A_report_without_a_response_holds_up_no_later_one()
    {
        OutcomeReporter reporter = Reporter(static (_, token) => new TaskCompletionSource().Task.WaitAsync(token));
        Task running = reporter.RunBesideAsync(() => _work.Task, CancellationToken.None);

        await PassAsync(_interval, next: _timeout);
        await PassAsync(_timeout, next: _interval);
        await EndAsync(running);

        Assert.EndsWith("no response in time", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_cause_of_an_exit_is_the_first_job_of_the_last_report()
    {
        OutcomeReporter reporter = Reporter(SendAsync);
        reporter.Jobs.Job(JobKinds.Registration, "web").Failed("refused");

        await reporter.ReportExitAsync(JobKinds.RegistratorSource, "forbidden");

        PartReport report = Assert.Single(_agent.Reports);
        Assert.True(report.Leaving);
        Assert.Equal(["forbidden", "refused"], report.Jobs.Select(static job => job.Error));
    }

    private OutcomeReporter Reporter(Func<byte[], CancellationToken, Task> send) =>
        new(new PartReport(ControllerKinds.Registrator), send, TestLoops.Owner(), _time, _log);

    private async Task SendAsync(byte[] json, CancellationToken cancellationToken) =>
        await _agent.Client.SendAsync(ControllerApi.ReportToAgent(json), cancellationToken);

    /// <summary>Ends the present wait of the reporter, and returns when it has begun the next one.</summary>
    private async Task PassAsync(TimeSpan wait, TimeSpan next)
    {
        await _time.UntilArmedAsync(wait);
        _time.Advance(wait);
        await _time.UntilArmedAsync(next);
    }

    private Task EndAsync(Task running)
    {
        _work.SetResult();
        return running.InTimeAsync();
    }
}
