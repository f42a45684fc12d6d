using K8sConsul.Agent.Checks;
using K8sConsul.Clustering.Sync;
using K8sConsul.Outcomes;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Checks;

public sealed class ProxyReadinessTests
{
    private const string Sidecar = "connect-proxy";

    private readonly ManualTime _time = new();
    private readonly List<string> _runs = [];
    private readonly ProxyReadiness _readiness;
    private LocalSnapshot _local = LocalSnapshot.Empty;

    public ProxyReadinessTests()
    {
        _readiness = new ProxyReadiness(() => _local, _runs.Add, _time);
        Register("proxy", Sidecar, CheckStatus.Critical);
        Register("web", kind: string.Empty, CheckStatus.Passing);
    }

    [Fact]
    public void A_proxy_that_becomes_ready_has_its_failing_checks_run_once()
    {
        Report("a", "waiting");
        Assert.Empty(_runs);

        Report("a");
        _time.Advance(ReportLimits.ProxyInterval);
        Report("a");

        Assert.Equal(["proxy-check"], _runs);
        Assert.Null(_readiness.WhyCheckFails("proxy-check"));
    }

    [Fact]
    public void A_proxy_that_has_missed_a_report_has_its_failing_checks_run_again()
    {
        Report("a");
        _time.Advance(ReportLimits.ProxyInterval * 2);
        Report("a");

        Assert.Equal(2, _runs.Count);
    }

    [Fact]
    public void A_proxy_that_is_not_ready_fails_its_own_checks_until_it_falls_silent()
    {
        Register("proxy", Sidecar, CheckStatus.Passing);

        Report("a", "listen :21000: in use");

        Assert.Equal(["proxy-check"], _runs);
        Assert.Equal("The proxy is not ready: listen :21000: in use", _readiness.WhyCheckFails("proxy-check"));
        Assert.Null(_readiness.WhyCheckFails("web-check"));
        _time.Advance(ReportLimits.ProxyInterval * 4);
        Assert.Null(_readiness.WhyCheckFails("proxy-check"));
    }

    [Fact]
    public void A_check_that_shows_an_earlier_reason_runs_again()
    {
        Register("proxy", Sidecar, CheckStatus.Critical, "The proxy is not ready: waiting");
        Report("a", "waiting");
        Assert.Empty(_runs);

        Report("a", "listen :21000: in use");
        Report("a", "listen :21000: in use");

        Assert.Equal(["proxy-check"], _runs);
    }

    [Fact]
    public void One_ready_process_suffices_until_it_leaves()
    {
        Report("working");
        Report("started twice", "in use");
        Assert.Null(_readiness.WhyCheckFails("proxy-check"));

        _readiness.Take(new PartReport(Sidecar, "web", "proxy", "working", Leaving: true));

        Assert.NotNull(_readiness.WhyCheckFails("proxy-check"));
    }

    [Fact]
    public void A_report_cannot_fail_the_checks_of_an_ordinary_service_or_of_the_node()
    {
        var disk = new CheckRecord { Node = "n1", CheckId = "disk" };
        _local = _local.WithCheck(new LocalCheck { Record = disk, Source = RegistrationSource.Api });

        _readiness.Take(new PartReport(Sidecar, "other", "web", "a", NotReady: "no"));
        _readiness.Take(new PartReport(Sidecar, "other", string.Empty, "a", NotReady: "no"));

        Assert.Null(_readiness.WhyCheckFails("web-check"));
        Assert.Null(_readiness.WhyCheckFails("disk"));
        Assert.Empty(_runs);
    }

    private void Report(string instance, string notReady = "") =>
        _readiness.Take(new PartReport(Sidecar, "web", "proxy", instance, NotReady: notReady));

    private void Register(string id, string kind, string status, string output = "")
    {
        var check = new CheckRecord { Node = "n1", CheckId = id + "-check", ServiceId = id, Status = status, Output = output };
        _local = _local
            .WithService(new LocalService { Record = ServiceRecord.Empty with { Id = id, Kind = kind }, Source = RegistrationSource.Api })
            .WithCheck(new LocalCheck { Record = check, Source = RegistrationSource.Api });
    }
}
