using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;

namespace K8sConsul.Agent.Tests.Server.Assessments;

public sealed class ControllerReportsTests
{
    private static readonly PartReport _registrator = new(ControllerKinds.Registrator, Instance: "1");
    private static readonly PartReport _sync = new(ControllerKinds.ServiceSync, "sync", Instance: "1");

    private ControllerReports _reports = new();

    private IEnumerable<string> Shown => _reports.Read().Select(static job => job.Name);

    [Fact]
    public void A_failure_is_shown_after_its_grace_although_each_process_is_young_and_ends_with_a_success()
    {
        for (int start = 0; start < 4; start++)
        {
            Put(Failing(_registrator with { Instance = $"{start}" }, JobKinds.RegistratorSource));
            Assert.Empty(Shown);
            Pass(5);
        }

        Put(Failing(_registrator, JobKinds.RegistratorSource));
        Assert.Equal(["registrator-source"], Shown);

        Put(_registrator);
        Assert.Empty(Shown);
    }

    [Fact]
    public void A_registrator_that_was_killed_is_silent_until_its_successor_reports()
    {
        Put(_registrator);
        Pass(30);
        Assert.Empty(Shown);

        Pass(24 * 3600);
        Assert.Equal(["registrator-silent"], Shown);

        Put(_registrator with { Instance = "2" });
        Assert.Empty(Shown);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_registrator_that_has_stopped_is_missed_only_if_it_is_expected(bool isExpected)
    {
        _reports = new ControllerReports { ExpectsRegistrator = isExpected };
        Put(_registrator);
        Put(_registrator with { Leaving = true });
        Pass(31);

        Assert.Equal(isExpected, Shown.Contains("registrator-silent"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_expected_registrator_that_never_reports_is_silent_unless_it_has_synced_as_one_of_2_2_does(bool hasSynced)
    {
        _reports = new ControllerReports { ExpectsRegistrator = true, HasSynced = () => hasSynced };
        Pass(60);
        Assert.Empty(Shown);

        Pass(1);
        Assert.Equal(!hasSynced, Shown.Contains("registrator-silent"));
    }

    [Fact]
    public void The_exit_of_sync_is_shown_with_its_error_unless_another_process_works_and_is_forgotten_at_last()
    {
        Put(_sync);
        Pass(25);
        Put(Failing(_sync with { Instance = "2", Leaving = true }, JobKinds.ServiceSyncSource));
        Assert.Empty(Shown);

        Pass(10);
        JobReport silent = Assert.Single(_reports.Read());
        Assert.Equal(("service-sync-silent", "sync", "its last error was: broken"), (silent.Name, silent.Subject, silent.Error));

        Pass(600);
        Assert.Empty(Shown);
    }

    [Fact]
    public void A_notice_is_shown_at_once_and_leaves_a_later_failure_its_grace()
    {
        PartReport warning = Failing(new PartReport(ControllerKinds.Operator), JobKinds.GatewayApiRule);
        Put(warning);
        Assert.Equal(["gateway-api-rule"], Shown);

        Pass(300);
        Put(warning);
        Put(warning with { Jobs = [.. warning.Jobs, .. Failing(warning, JobKinds.DnsForwarding).Jobs] });
        Assert.Equal(["gateway-api-rule"], Shown);
    }

    [Fact]
    public void The_operator_is_never_silent_and_its_last_failure_holds()
    {
        PartReport failing = Failing(new PartReport(ControllerKinds.Operator), JobKinds.DnsForwarding);
        Put(failing);
        Pass(20);
        Put(failing);
        Pass(300);
        Assert.Equal(["dns-forwarding"], Shown);

        Put(failing with { Jobs = [] });
        Pass(300);
        Assert.Empty(Shown);
    }

    [Fact]
    public void Read_only_tokens_give_a_bounded_number_of_notices_and_hide_no_failure()
    {
        Put(_sync);
        Pass(40);
        _reports.Put(_sync with { Leaving = true }, mayDegrade: false);
        for (int name = 0; name < 100; name++)
        {
            _reports.Put(_sync with { Service = $"{name}", Jobs = [Samples.Failing(JobKinds.ServiceSync)] }, mayDegrade: false);
        }

        Assert.Equal("service-sync-silent", Assert.Single(_reports.Read(), static job => !job.Minor).Name);
        Assert.Equal(17, _reports.Read().Count);
    }

    [Fact]
    public void The_silence_of_a_registrator_with_a_weak_token_is_a_notice_and_is_forgotten()
    {
        _reports.Put(_registrator, mayDegrade: false);
        Pass(31);
        Assert.True(Assert.Single(_reports.Read()).Minor);

        Pass(600);
        Assert.Empty(Shown);
    }

    [Fact]
    public void Refused_reports_of_sync_give_a_notice_while_they_go_on()
    {
        for (int report = 0; report < 4; report++)
        {
            _reports.NoteRefusedSync();
            Pass(5);
            Assert.Empty(Shown);
        }

        _reports.NoteRefusedSync();
        Assert.True(Assert.Single(_reports.Read()).Minor);

        Pass(31);
        _reports.NoteRefusedSync();
        Assert.Empty(Shown);
    }

    [Fact]
    public void A_controller_cannot_report_the_jobs_of_others()
    {
        Put(_registrator with { Jobs = [Samples.Failing(JobKinds.Disk), Samples.Failing(JobKinds.DnsForwarding)] });

        Assert.Empty(Shown);
    }

    private static PartReport Failing(PartReport sender, JobKind kind) =>
        sender with { Jobs = [Samples.Failing(kind) with { Seconds = 0 }] };

    private void Put(PartReport report) => _reports.Put(report, mayDegrade: true);

    private void Pass(int seconds) => _reports.Tick(TimeSpan.FromSeconds(seconds));
}
