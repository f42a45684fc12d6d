using K8sConsul.Acl;
using K8sConsul.Gossip;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;

using static K8sConsul.Agent.Tests.Server.Assessments.Samples;

namespace K8sConsul.Agent.Tests.Server.Assessments;

public sealed class ReportStoreTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ReportStore _store;
    private MemberList _members = MemberList.Empty;

    public ReportStoreTests() => _store = new ReportStore(_time);

    [Fact]
    public void A_new_leader_misses_nobody_in_its_first_minute()
    {
        Pool(MemberNamed("n1"));

        Assert.Equal("", After(59));
        Assert.Equal("silent n1", After(1));
    }

    [Fact]
    public void A_member_that_has_reported_is_missed_within_the_first_minute()
    {
        Pool(MemberNamed("n1"));
        After(5);
        Put("n1");

        Assert.Equal("", After(30));
        Assert.Equal("silent n1", After(1));
    }

    [Fact]
    public void A_member_that_joins_later_has_its_own_minute()
    {
        After(600);
        Pool(MemberNamed("n1"));

        Assert.Equal("", After(59));
        Assert.Equal("silent n1", After(1));
    }

    [Fact]
    public void A_report_outlasts_one_that_is_lost_and_its_failures_end_with_it()
    {
        Pool(MemberNamed("n1"));
        After(600);
        Put("n1", Failing(JobKinds.Dns));

        Assert.Equal("dns n1", After(30));
        Assert.Equal("silent n1", After(1));
        Put("n1");
        Assert.Equal("", After(0));
    }

    [Theory]
    [InlineData("")]
    [InlineData("2.1.0")]
    public void An_agent_of_an_earlier_release_is_not_silent(string release)
    {
        Pool(MemberNamed("n1", release));

        Assert.Equal("not-reporting n1", After(600));
    }

    [Fact]
    public void Nobody_is_silent_until_a_minute_after_the_last_server_was_upgraded()
    {
        Pool(MemberNamed("n1"), MemberNamed("s1", "2.1.0", ConsulTags.ServerRole));
        Assert.Equal("not-reporting n1, not-reporting s1", After(600));

        Pool(MemberNamed("n1"), MemberNamed("s1", "2.10.0-rc1", ConsulTags.ServerRole));
        Assert.Equal("", After(59));
        Assert.Equal("silent n1, silent s1", After(1));
    }

    [Fact]
    public void Members_that_have_failed_or_are_stopping_are_forgotten()
    {
        Member stopping = MemberNamed("n2");
        Pool(MemberNamed("n1"), stopping);
        Put("n1", Failing(JobKinds.Dns));

        Pool(MemberNamed("n1") with { Status = MemberStatus.Failed }, stopping with { Tags = stopping.Tags.Add(RestartTags.Stopping, "") });

        Assert.Empty(_store.Traffic());
        Assert.Equal("", After(600));
    }

    [Fact]
    public void A_failed_member_counts_while_it_reports_that_nobody_reaches_it()
    {
        Pool(MemberNamed("n1") with { Status = MemberStatus.Failed });
        Put("n1", Failing(JobKinds.AdvertisedAddress));

        Assert.Equal("advertised-address n1", After(30));
        Assert.Equal("", After(1));
    }

    [Fact]
    public void The_age_of_a_report_is_no_difference_of_clocks()
    {
        Pool(MemberNamed("n1"));
        Put("n1");
        After(25);

        Assert.Equal(TimeSpan.Zero, Assert.Single(_store.Evidence(_members).Nodes).ClockOffset);
    }

    [Theory]
    [InlineData(3, 10)]
    [InlineData(2500, 20)]
    [InlineData(5000, 40)]
    [InlineData(50_000, 40)]
    public void The_interval_grows_with_the_cluster(int members, int seconds) =>
        Assert.Equal(seconds, _store.Put("n1", StoredReport.Of([AgentWith()], 0, members), members).IntervalSeconds);

    private void Pool(params Member[] members)
    {
        _members = MemberList.From(1, members);
        _store.Follow(_members);
    }

    private void Put(string node, params JobReport[] jobs) =>
        _store.Put(node, StoredReport.Of([AgentWith(jobs)], _time.GetUtcNow().ToUnixTimeMilliseconds(), _members.Count), _members.Count);

    private string After(int seconds)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        _store.Follow(_members);
        IReadOnlyList<PartFinding> findings = FindingRules.Assess(_store.Evidence(_members), Authorizer.Unlimited).Findings;
        return string.Join(", ", findings.SelectMany(found => found.Cases.Select(it => $"{found.Name} {it.Node}")));
    }
}
