using K8sConsul.Acl;
using K8sConsul.Agent.Reporting;
using K8sConsul.Clustering.Sync;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;

using static K8sConsul.Agent.Tests.Server.Assessments.Samples;

namespace K8sConsul.Agent.Tests.Reporting;

public sealed class ProxyReportsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ProxyReports _reports;
    private LocalSnapshot _local = LocalSnapshot.Empty.WithService(
        new LocalService { Record = SidecarRecord("n1", "web"), Source = RegistrationSource.Api });

    public ProxyReportsTests() => _reports = new ProxyReports(() => _local, _time);

    [Fact]
    public void A_registered_proxy_that_stops_reporting_is_silent()
    {
        Put(Sidecar("web"));

        Assert.Equal("", After(20));
        Assert.Equal("silent!", After(2));
        Assert.Equal("silent!", After(600));
        Put(Sidecar("web"));
        Assert.Equal("", After(0));
    }

    [Fact]
    public void A_pause_of_the_agent_is_no_silence_of_the_proxy()
    {
        Put(Sidecar("web"));
        _time.Advance(TimeSpan.FromMinutes(10));

        Assert.Equal("", After(2));
    }

    [Fact]
    public void A_proxy_that_has_left_or_never_reported_is_only_a_notice()
    {
        Assert.Equal("", After(10));
        Assert.Equal("not-reporting", After(20));

        Put(Sidecar("web"));
        Put(Sidecar("web") with { Leaving = true });
        Assert.Equal("not-reporting", After(60));
    }

    [Fact]
    public void A_successor_outlives_its_predecessor_whether_that_leaves_or_dies()
    {
        Put(Sidecar("web"));
        Put(Sidecar("web") with { Instance = "2" });
        After(15);
        Put(Sidecar("web") with { Instance = "3" });
        Put(Sidecar("web") with { Leaving = true });

        Assert.Equal("", After(15));
        Assert.Single(_reports.Read());
    }

    [Fact]
    public void A_proxy_without_a_registration_counts_while_it_reports()
    {
        _local = LocalSnapshot.Empty;
        Put(Sidecar("web") with { ProxyId = "", Jobs = [Failing(JobKinds.Listener)] });

        Assert.Equal("listener!", After(2));
        Assert.Equal("", After(30));
    }

    [Fact]
    public void A_proxy_that_was_deregistered_does_not_degrade()
    {
        Put(Sidecar("web") with { Jobs = [Failing(JobKinds.ProxyConfig)] });
        _local = LocalSnapshot.Empty;

        Assert.Equal("proxy-config", After(2));
        Assert.Equal("", After(30));
    }

    [Fact]
    public void A_proxy_degrades_once_its_reports_show_that_it_stays_not_ready()
    {
        PartReport starting = Sidecar("web") with { NotReady = "no leaf" };
        Put(starting);
        Assert.Equal("proxy-ready", After(12));

        Put(starting);
        Assert.Equal("proxy-ready!", After(0));

        Put(Sidecar("web"));
        Assert.Equal("", After(0));
    }

    [Fact]
    public void Failures_from_before_the_start_of_the_agent_degrade_only_if_they_last()
    {
        PartReport cutOff = Sidecar("web") with { Jobs = [Failing(JobKinds.ProxyConfig), Failing(JobKinds.Listener)] };
        Put(cutOff);
        Assert.Equal("listener! proxy-config", After(16));
        Put(cutOff);
        Assert.Equal("listener! proxy-config!", After(16));
    }

    [Fact]
    public void One_token_cannot_fill_the_agent()
    {
        for (int n = 0; n < 1000; n++)
        {
            Assert.True(_reports.TryPut(Sidecar("api") with { ProxyId = $"id{n}", Instance = $"{n}" }, ReportLimits.PartBytesMax));
        }

        Assert.Equal(2, _reports.Read().Count);
    }

    [Fact]
    public void A_full_agent_drops_traffic_and_then_refuses()
    {
        PartReport busy = Sidecar("busy", Sent("busy", "api", 1));
        int accepted = Enumerable.Range(0, 63).Count(n => _reports.TryPut(Sidecar($"s{n}"), ReportLimits.PartBytesMax));

        Assert.True(_reports.TryPut(busy, ReportLimits.PartBytesMax));
        Assert.False(_reports.TryPut(Sidecar("more"), ReportLimits.PartBytesMax));
        Assert.Equal(63, accepted);
        Assert.Empty(_reports.Read().Single(part => part.Service == "busy").Traffic);
    }

    [Fact]
    public void Other_senders_cannot_silence_a_registered_proxy()
    {
        int accepted = Enumerable.Range(0, 99).Count(n => _reports.TryPut(Sidecar($"s{n}"), ReportLimits.PartBytesMax));
        Put(Sidecar("web") with { Jobs = [Failing(JobKinds.Handshake), Failing(JobKinds.AccessLog), Failing(JobKinds.Listener)] });

        Assert.Equal(64, accepted);
        Assert.Equal("listener! handshake", After(2));
    }

    private void Put(PartReport report) => Assert.True(_reports.TryPut(report, bodyBytes: 100));

    /// <returns>The names of the findings. Those that degrade have an exclamation mark.</returns>
    private string After(int seconds)
    {
        for (int passed = 0; passed < seconds; passed += 2)
        {
            _time.Advance(ProxyReports.TickInterval);
            _reports.Tick();
        }

        var evidence = new Evidence([new NodeEvidence("n1", _reports.Read())], LeaderAge: null);
        Assessment assessment = FindingRules.Assess(evidence, Authorizer.Unlimited);
        return string.Join(' ', assessment.Findings.Select(it => it.Name + (it.Degrades ? "!" : "")));
    }
}
