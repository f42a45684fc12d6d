using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Tests.Reporting;

public sealed class JobBoardTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly JobBoard _board;

    public JobBoardTests() => _board = new JobBoard(_time);

    [Fact]
    public void Requests_are_reported_with_their_last_error_for_a_minute()
    {
        Job dns = _board.Job(JobKinds.Dns);
        dns.Failed("first");
        Pass(20);
        dns.Succeeded();
        dns.Failed("second");
        dns.Failed("third");
        Pass(5);

        var expected = new JobReport("dns", Succeeded: 1, Failed: 3, Streak: 2, Error: "third", Seconds: 25, QuietSeconds: 5);
        Assert.Equal(expected, Assert.Single(_board.Read().Jobs));
        Pass(45);
        Assert.Equal(2, Assert.Single(_board.Read().Jobs).Failed);
        Pass(15);
        Assert.Empty(_board.Read().Jobs);
    }

    [Fact]
    public void Rare_failures_of_requests_do_not_add_up()
    {
        Job dns = _board.Job(JobKinds.Dns);
        dns.Failed("x");
        Pass(120);
        dns.Failed("x");

        Assert.Equal([(1L, 0)], _board.Read().Jobs.Select(job => (job.Streak, job.Seconds)));
    }

    [Fact]
    public void A_lasting_job_fails_until_it_succeeds_or_is_removed()
    {
        _board.Job(JobKinds.Listener, ":80").Failed("in use");
        _board.Job(JobKinds.Listener, ":81").Failed("in use");
        _board.Job(JobKinds.Listener, ":82").Failed("in use");
        Pass(600);
        Assert.Equal([600, 600, 600], _board.Read().Jobs.Select(job => job.Seconds));

        _board.Job(JobKinds.Listener, ":80").Succeeded();
        _board.Retain(JobKinds.Listener, [":80", ":81"]);

        Assert.Equal(":81", Assert.Single(_board.Read().Jobs).Subject);
        Assert.Equal(new JobTotals(JobKinds.Listener, 1, 3), _board.Totals().Single(totals => totals.Kind == JobKinds.Listener));
    }

    [Fact]
    public void A_probe_is_polled_at_each_read()
    {
        string? error = "bad";
        _board.Probe(JobKinds.TlsFiles, () => error);
        Assert.Equal("bad", Assert.Single(_board.Read().Jobs).Error);

        error = null;
        Assert.Empty(_board.Read().Jobs);
    }

    [Fact]
    public void Many_jobs_of_one_kind_are_bounded_and_do_not_hide_another_kind()
    {
        for (int n = 0; n < ReportLimits.CountersMax + 10; n++)
        {
            _board.Job(JobKinds.Upstream, $"s{n}").Failed("x");
        }

        _board.Job(JobKinds.Inbound).Failed("x");
        IReadOnlyList<JobReport> jobs = _board.Read().Jobs;

        Assert.Equal(ReportLimits.JobsMax, jobs.Count);
        Assert.Equal([(ReportLimits.Other, 10L), ("", 1L)], jobs.Take(2).Select(job => (job.Subject, job.Failed)));
        Assert.Equal([true, false], jobs.Take(2).Select(job => job.HasMore));
    }

    [Fact]
    public void A_lasting_job_also_ends_on_a_full_board()
    {
        for (int n = 0; n < ReportLimits.CountersMax; n++)
        {
            _board.Job(JobKinds.Upstream, $"s{n}").Succeeded();
        }

        _board.Job(JobKinds.Listener, ":80").Failed("in use");
        _board.Remove(JobKinds.Listener, ":80");

        Assert.Empty(_board.Read().Jobs);
    }

    [Fact]
    public void Traffic_covers_the_last_minute()
    {
        TrafficCounter calls = _board.Traffic(new TrafficKey { Source = "web", Destination = "api" });
        calls.Count(CallOutcome.Failed, TimeSpan.FromSeconds(99));
        Pass(90);
        Assert.Empty(_board.Read().Traffic);

        calls.Count(CallOutcome.Succeeded, TimeSpan.FromMilliseconds(1));
        calls.Count(CallOutcome.ApplicationError, TimeSpan.FromMilliseconds(3));
        calls.Count(CallOutcome.Denied, duration: null);
        calls.Count(CallOutcome.Limited, duration: null);
        TrafficRow row = Assert.Single(_board.Read().Traffic);

        Assert.Equal((1, 1, 2, 1, 0, 60), (row.Succeeded, row.ApplicationErrors, row.Denied, row.Limited, row.Failed, row.Seconds));
        Assert.Equal([1, 0, 1], row.Latency);
    }

    [Fact]
    public void Traffic_beyond_the_limits_is_added_up()
    {
        const int Keys = ReportLimits.CountersMax + 10;
        for (int n = 0; n < Keys; n++)
        {
            _board.Traffic(new TrafficKey(Inbound: n % 2 == 0, n % 2 == 0 ? $"s{n}" : "web", n % 2 == 0 ? "web" : $"s{n}"))
                .Count(CallOutcome.Succeeded, duration: null);
        }

        IReadOnlyList<TrafficRow> rows = _board.Read().Traffic;

        Assert.InRange(rows.Count, ReportLimits.TrafficRowsMax - 2, ReportLimits.TrafficRowsMax);
        Assert.Equal(Keys, rows.Sum(row => row.Succeeded));
    }

    [Fact]
    public void Names_that_have_gone_make_room_for_new_ones()
    {
        TrafficCounter busy = _board.Traffic(new TrafficKey(Source: "busy"));
        for (int i = 0; i < ReportLimits.CountersMax; i++)
        {
            _board.Traffic(new TrafficKey(Source: $"gone-{i}")).Count(CallOutcome.Succeeded, duration: null);
            _board.Job(JobKinds.Upstream, $"gone-{i}").Succeeded();
        }

        for (int round = 0; round < 3; round++)
        {
            busy.Count(CallOutcome.Succeeded, duration: null);
            _time.Advance(JobBoard.IdleTime);
            _board.Read();
        }

        _board.Traffic(new TrafficKey(Source: "new")).Count(CallOutcome.Succeeded, duration: null);
        Assert.Equal("new", Assert.Single(_board.Read().Traffic).Key.Source);
        Assert.Equal("new", _board.Job(JobKinds.Upstream, "new").Subject);
        Assert.Same(busy, _board.Traffic(new TrafficKey(Source: "busy")));
        Assert.Equal(ReportLimits.CountersMax, _board.Totals().Single(totals => totals.Kind == JobKinds.Upstream).Succeeded);
    }

    [Fact]
    public void The_partner_of_a_job_that_was_just_forgotten_uses_the_successes_of_its_successor()
    {
        Job forgotten = _board.Job(JobKinds.Upstream, "db");
        Pass(900);

        _board.PartnerOf(forgotten, JobKinds.Delivery).Failed("refused");
        Job successor = _board.Job(JobKinds.Upstream, "db");
        successor.Succeeded();

        Assert.NotSame(forgotten, successor);
        Assert.Equal(1, Assert.Single(_board.Read().Jobs).Succeeded);
    }

    [Fact]
    public void Partners_are_forgotten_only_together()
    {
        Job job = _board.Job(JobKinds.Upstream, "db");
        Job partner = _board.PartnerOf(job, JobKinds.Delivery);
        for (int minute = 0; minute < 15; minute++)
        {
            partner.Failed("refused");
            Pass(60);
        }

        Assert.Same(job, _board.Job(JobKinds.Upstream, "db"));
        Assert.Same(partner, _board.Job(JobKinds.Delivery, "db"));
        Pass(600);
        Assert.NotSame(job, _board.Job(JobKinds.Upstream, "db"));
        Assert.NotSame(partner, _board.Job(JobKinds.Delivery, "db"));
    }

    [Fact]
    public void The_list_of_kinds_has_each_kind_once()
    {
        IEnumerable<string> declared = typeof(JobKinds).GetFields().Select(it => it.GetValue(null)).OfType<JobKind>().Select(it => it.Name);

        Assert.Equal(declared.Order(), JobKinds.All.Select(kind => kind.Name).Order());
        Assert.Distinct(FindingNames.All);
    }

    /// <summary>The board is read every five seconds, as a proxy does.</summary>
    private void Pass(int seconds)
    {
        for (int passed = 0; passed < seconds; passed += 5)
        {
            _time.Advance(TimeSpan.FromSeconds(5));
            _board.Read();
        }
    }
}
