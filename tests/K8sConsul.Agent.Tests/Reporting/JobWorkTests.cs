using System.Text.Json;
using K8sConsul.Acl;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;

namespace K8sConsul.Agent.Tests.Reporting;

/// <summary>Work that hangs, is slow or is abandoned, from its job to the finding.</summary>
public sealed class JobWorkTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly JobBoard _board;
    private readonly Job _commit;

    public JobWorkTests()
    {
        _board = new JobBoard(_time);
        _commit = _board.Job(JobKinds.Commit);
    }

    [Fact]
    public void Excused_time_makes_work_neither_hang_nor_late()
    {
        using (JobWork work = _commit.Begin())
        {
            Pass(60);
            _commit.Excuse();
            Assert.Empty(_board.Read().Jobs);
            work.Succeeded();
        }

        Assert.Empty(_board.Read().Jobs);
        using (_commit.Begin())
        {
            Pass(20);
            Assert.Single(_board.Read().Jobs);
        }
    }

    [Fact]
    public void Work_of_any_kind_fails_while_it_hangs_although_other_work_succeeds()
    {
        foreach (JobKind kind in JobKinds.All)
        {
            Job job = _board.Job(kind);
            using (job.Begin())
            {
                Pass(10);
                Assert.Empty(_board.Read().Jobs);

                Pass(52);
                job.Succeeded();
                PartFinding found = Assert.Single(Assess(_board.Read().Jobs));
                Assert.Equal((kind.Name, !kind.IsMinor, 60), (found.Name, found.Degrades, found.Cases[0].OldestSeconds));
            }

            Assert.Empty(_board.Read().Jobs);
        }
    }

    [Fact]
    public void A_state_whose_work_hung_stays_a_problem_until_its_next_success()
    {
        Job probe = _board.Job(JobKinds.DataDirectory);
        using (JobWork work = probe.Begin())
        {
            Pass(30);
            work.Succeeded();
        }

        Assert.True(Assert.Single(Assess(_board.Read().Jobs)).Degrades);

        probe.Succeeded();
        Assert.Empty(_board.Read().Jobs);
    }

    [Fact]
    public void The_age_is_that_of_the_oldest_work_that_is_left()
    {
        JobWork first = _commit.Begin();
        Pass(20);
        using JobWork second = _commit.Begin();
        Pass(20);
        Assert.Equal(38, Assert.Single(_board.Read().Jobs).OldestSeconds);

        first.Dispose();
        Assert.Equal(18, Assert.Single(_board.Read().Jobs).OldestSeconds);
    }

    [Fact]
    public void A_job_that_is_always_busy_does_not_hang()
    {
        JobWork running = _commit.Begin();
        for (int round = 0; round < 60; round++)
        {
            JobWork next = _commit.Begin();
            running.Dispose();
            running = next;
            Pass(2);
            Assert.Empty(_board.Read().Jobs);
        }

        running.Dispose();
    }

    [Fact]
    public void A_broken_state_keeps_its_error_while_the_next_attempt_hangs()
    {
        Job disk = _board.Job(JobKinds.DataDirectory);
        disk.Failed("read-only");
        using JobWork work = disk.Begin();
        Pass(30);

        Assert.Equal([("read-only", 28)], _board.Read().Jobs.Select(job => (job.Error, job.OldestSeconds)));
    }

    [Theory]
    [InlineData(true, 2, false, true, null)]
    [InlineData(true, 3, false, true, "it takes more than 2 seconds")]
    [InlineData(true, 0.5, true, false, null)] // The caller has left for a reason of its own.
    [InlineData(true, 1, true, false, "the caller gave up waiting")]
    [InlineData(true, 3, true, true, "the caller gave up waiting")] // A write cannot be cancelled.
    [InlineData(false, 300, false, true, null)]
    [InlineData(false, 300, true, false, null)]
    public void Slow_and_abandoned_requests_fail_once_each(bool isTimed, double seconds, bool givesUp, bool succeeds, string? error)
    {
        for (int request = 0; request < 3; request++)
        {
            using JobWork work = _commit.BeginRequest(isTimed, new CancellationToken(givesUp));
            _time.Advance(TimeSpan.FromSeconds(seconds));
            if (succeeds)
            {
                work.Succeeded();
            }
        }

        (bool, string, long, long)[] expected = error is null ? [] : [(true, error, 3, 0)];
        Assert.Equal(
            expected, Assess(_board.Read().Jobs).Select(it => (it.Degrades, it.Cases[0].Error, it.Cases[0].Failed, it.Cases[0].Succeeded)));
    }

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(1, true, false)]
    [InlineData(3, false, true)]
    [InlineData(3, true, true)]
    public void One_stall_is_a_notice_however_many_requests_it_delays(int stalls, bool givesUp, bool degrades)
    {
        for (int stall = 0; stall < stalls; stall++)
        {
            JobWork[] delayed = [.. Enumerable.Range(0, 5).Select(_ => _commit.BeginRequest(true, new CancellationToken(givesUp)))];
            _time.Advance(TimeSpan.FromSeconds(3));
            foreach (JobWork work in delayed)
            {
                work.Succeeded();
                work.Dispose();
            }
        }

        PartFinding found = Assert.Single(Assess(_board.Read().Jobs));
        Assert.Equal((degrades, 5L * stalls), (found.Degrades, found.Cases[0].Failed));
    }

    [Fact]
    public void Work_allocates_nothing()
    {
        Assert.Equal(0, Allocations.Of(Run));

        void Run()
        {
            using JobWork work = _commit.Begin();
            work.Succeeded();
        }
    }

    /// <summary>A leader of 2.2 skips the new field, and an agent of 2.2 does not send it.</summary>
    [Fact]
    public void A_report_of_hanging_work_degrades_without_the_field_that_is_new()
    {
        using JobWork work = _commit.Begin();
        Pass(12);
        var report = new PartReport(PartReport.Server) { Jobs = [Assert.Single(_board.Read().Jobs) with { OldestSeconds = 0 }] };

        string json = JsonSerializer.Serialize(report, OutcomeJson.Default.PartReport);

        Assert.DoesNotContain("Oldest", json);
        Assert.True(Assert.Single(Assess(JsonSerializer.Deserialize(json, OutcomeJson.Default.PartReport)!.Jobs)).Degrades);
    }

    private static IReadOnlyList<PartFinding> Assess(IReadOnlyList<JobReport> jobs)
    {
        var node = new NodeEvidence("n1", [new PartReport(PartReport.Server) { Jobs = jobs }]);
        return FindingRules.Assess(new Evidence([node], TimeSpan.FromHours(1)), Authorizer.Unlimited).Findings;
    }

    /// <summary>The board is read every two seconds, as an agent does.</summary>
    private void Pass(int seconds)
    {
        for (int passed = 0; passed < seconds; passed += 2)
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            _board.Read();
        }
    }
}
