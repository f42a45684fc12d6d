using K8sConsul.Acl;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;

using static K8sConsul.Agent.Tests.Server.Assessments.Samples;

namespace K8sConsul.Agent.Tests.Server.Assessments;

public sealed class FindingRulesTests
{
    private static readonly TimeSpan _longAgo = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(0, 2, 2, 30, 0, false)] // Too few to tell.
    [InlineData(100_000, 3, 3, 0, 0, true)] // An outage that has just begun, after a busy minute.
    [InlineData(0, 3, 3, 50, 50, true)] // Nothing has succeeded since.
    [InlineData(70, 30, 0, 55, 1, true)] // A share keeps failing.
    [InlineData(91, 9, 1, 55, 0, false)] // The share is small.
    [InlineData(10, 30, 0, 4, 1, false)] // One short interruption.
    [InlineData(70, 30, 0, 55, 15, false)] // It has recovered.
    public void Requests_are_judged_by_their_recent_outcomes(int succeeded, int failed, int streak, int seconds, int quiet, bool degrades)
    {
        var job = new JobReport("dns", Succeeded: succeeded, Failed: failed, Streak: streak, Seconds: seconds, QuietSeconds: quiet);

        PartFinding found = Assert.Single(Assess(AgentWith(job)).Findings);

        Assert.Equal(("dns", "dns", degrades), (found.Name, found.Area, found.Degrades));
    }

    [Theory]
    [InlineData(9, 3, 1, false)] // One burst, as while an agent starts.
    [InlineData(9, 20, 1, true)]
    [InlineData(9, 35, 15, false)] // They have stopped.
    [InlineData(3, 89, 29, true)] // They come every 30 seconds.
    public void Logged_errors_degrade_only_while_they_recur(int streak, int seconds, int quiet, bool degrades)
    {
        foreach (JobKind kind in new[] { JobKinds.LoggedError, JobKinds.Http, JobKinds.RateLimit })
        {
            var job = new JobReport(kind.Name, Failed: streak, Streak: streak, Seconds: seconds, QuietSeconds: quiet, OnlyFailures: true);

            PartFinding found = Assert.Single(Assess(AgentWith(job)).Findings);

            Assert.Equal((degrades, 0), (found.Degrades, found.Cases[0].Failed));
        }
    }

    [Theory]
    [InlineData(500, 14, 0, false)] // An application restarts.
    [InlineData(500, 50, 40, false)] // It has restarted, and no call has come since.
    [InlineData(3, 15, 0, true)]
    [InlineData(0, 50, 1, false)] // Some calls arrive.
    public void Undelivered_calls_degrade_if_none_arrives_for_longer_than_a_restart(int streak, int seconds, int quiet, bool degrades)
    {
        var job = new JobReport(JobKinds.Delivery.Name, Failed: 500, Streak: streak, Seconds: seconds, QuietSeconds: quiet);

        Assert.Equal(degrades, Assert.Single(Assess(Sidecar("web") with { Jobs = [job] }).Findings).Degrades);
    }

    [Theory]
    [InlineData("dns", 55, 22, 0, false)]
    [InlineData("dns", 55, 22, 4, true)] // The servers are still out of reach.
    [InlineData("dns", 55, 1, 0, true)] // It has failed since.
    [InlineData("dns", 90, 22, 0, true)] // It failed before.
    [InlineData("dns-recursor", 55, 22, 0, true)] // It needs no server.
    public void An_outage_that_has_ended_explains_the_failures_within_it(string name, int seconds, int quiet, int rpcStreak, bool degrades)
    {
        var rpc = new JobReport(JobKinds.Rpc.Name, Succeeded: 9, Failed: 9, Streak: rpcStreak, Seconds: 60, QuietSeconds: 20);
        JobReport job = Failing(JobKinds.Find(name)!) with { Seconds = seconds, QuietSeconds = quiet };

        Assert.Equal(degrades, Assess(AgentWith(rpc, job)).Findings.Single(it => it.Name == name).Degrades);
    }

    [Theory]
    [InlineData("db", 2, false)]
    [InlineData("db", 1, true)]
    [InlineData(ReportLimits.Other, 2, true)]
    public void The_count_from_a_shortened_report_is_a_lower_bound(string subject, int kept, bool hasMore)
    {
        JobReport[] jobs = [Failing(JobKinds.Upstream, subject), Failing(JobKinds.Upstream, "cache")];

        Assessment local = Assess(Sidecar("web") with { Jobs = JobReport.Shortened(jobs, jobs[..kept]) });
        Assessment leaders = Assess(Sidecar("web") with { Jobs = [jobs[1]] });

        Assert.Equal(hasMore, Assert.Single(local.Findings).HasMore);
        Assert.Equal(hasMore, Assert.Single(Assessment.Merge(leaders, local)!.Findings).HasMore);
    }

    [Fact]
    public void A_notice_about_requests_is_in_the_past_tense()
    {
        foreach (JobKind kind in JobKinds.All.Where(static kind => !kind.IsLasting))
        {
            PartFinding found = Assert.Single(Assess(AgentWith(Failing(kind) with { Streak = 0, QuietSeconds = 30 })).Findings);

            Assert.Equal((false, kind.PastSummary, 30), (found.Degrades, found.Summary, found.Cases[0].QuietSeconds));
        }
    }

    [Fact]
    public void A_gateway_gets_advice_of_its_own()
    {
        var gateway = new PartReport(ServiceKinds.ApiGateway, "edge") { Jobs = [Failing(JobKinds.Handshake)] };

        Assert.Equal(JobKinds.Handshake.GatewayAdvice, Assert.Single(Assess(gateway).Findings).Advice);
    }

    [Theory]
    [InlineData("tls-files", 4, false)]
    [InlineData("tls-files", 5, true)]
    [InlineData("sync", 9, false)]
    [InlineData("sync", 10, true)]
    public void A_lasting_job_degrades_after_its_grace(string name, int seconds, bool degrades)
    {
        var job = new JobReport(name, Lasting: true, Streak: 1, Seconds: seconds, QuietSeconds: seconds);

        Assert.Equal(degrades, Assert.Single(Assess(AgentWith(job)).Findings).Degrades);
    }

    [Fact]
    public void Every_kind_has_its_own_finding_and_only_the_minor_ones_do_not_degrade()
    {
        foreach (JobKind kind in JobKinds.All)
        {
            PartFinding found = Assert.Single(Assess(AgentWith(Failing(kind))).Findings);

            string summary = kind is { IsMinor: true, IsLasting: false } ? kind.PastSummary! : kind.Summary;
            Assert.Equal((kind.Name, !kind.IsMinor, summary), (found.Name, found.Degrades, found.Summary));
        }
    }

    [Fact]
    public void Idle_parts_are_well()
    {
        Assessment assessment = Assess(AgentWith(), Sidecar("web"), Sidecar("api", Received("web", "api", succeeded: 5)));

        Assert.Equal((1, 2, 0), (assessment.Agents, assessment.Proxies, assessment.Findings.Count));
    }

    [Theory]
    [InlineData("rpc", 20, 18, false)] // The last failure was during the election.
    [InlineData("rpc", 20, 2, true)] // It still fails under the new leader.
    [InlineData("rpc", 61, 58, false)] // No request has come since.
    [InlineData("sync", 61, 58, true)] // It should have tried again by now.
    [InlineData("dns-recursor", 20, 18, true)] // It needs no leader.
    public void An_election_explains_only_the_failures_until_its_end(string name, int leaderSeconds, int quiet, bool degrades)
    {
        PartReport agent = AgentWith(Failing(JobKinds.Find(name)!) with { QuietSeconds = quiet });
        var evidence = new Evidence([new NodeEvidence("n1", [agent])], TimeSpan.FromSeconds(leaderSeconds));

        Assert.Equal(degrades, Assert.Single(FindingRules.Assess(evidence, Authorizer.Unlimited).Findings).Degrades);
    }

    [Theory]
    [InlineData(5, "rate-limited-calls 5")]
    [InlineData(2, "denied-calls 3, rate-limited-calls 2")]
    public void Calls_above_a_rate_limit_are_not_called_denied(long limited, string expected)
    {
        TrafficRow row = Received("web", "api", 1, denied: 5) with { Limited = limited };

        Assessment assessment = Assess(AgentWith(), ReportRules.Clean(Sidecar("api", row)));

        Assert.Equal(expected, string.Join(", ", assessment.Findings.Select(it => $"{it.Name} {it.Cases[0].Failed}")));
    }

    [Fact]
    public void Denied_calls_and_errors_of_an_application_are_notices_of_the_callee()
    {
        PartReport caller = Sidecar("web", Sent("web", "api", 0, errors: 500));

        Assessment assessment = Assess(AgentWith(), caller, Sidecar("api", Received("web", "api", 1, errors: 7, denied: 3)));

        Assert.Equal(
            [("application-errors", false, "api", "web", 7L), ("denied-calls", false, "api", "web", 3L)],
            assessment.Findings.Select(it => (it.Name, it.Degrades, it.Cases[0].Service, it.Cases[0].Subject, it.Cases[0].Failed)));
    }

    [Fact]
    public void A_failure_counts_against_its_sender_whatever_it_claims()
    {
        PartReport web = Sidecar("web") with { Jobs = [Failing(JobKinds.Upstream, "api", "api"), Failing(JobKinds.Commit)] };

        Assert.All(Assess(AgentWith(), web).Findings, found => Assert.Equal(("mesh", "web"), (found.Area, found.Cases[0].Service)));
    }

    [Fact]
    public void A_silent_gateway_degrades_and_one_of_an_earlier_release_does_not()
    {
        var gateway = new PartReport(ServiceKinds.ApiGateway, "edge", "edge-1");

        Assessment assessment = Assess(AgentWith(), gateway with { SilentSeconds = 25 }, gateway with { Unreported = true });

        Assert.Equal(
            [("silent", "gateways", true), ("not-reporting", "gateways", false)],
            assessment.Findings.Select(it => (it.Name, it.Area, it.Degrades)));
        Assert.Equal(0, assessment.Proxies);
    }

    [Fact]
    public void Jobs_of_a_later_release_share_one_finding()
    {
        JobReport job = Failing(JobKinds.Dns);

        PartFinding found = Assert.Single(Assess(AgentWith(job with { Name = "new" }, job with { Name = "silent" })).Findings);

        Assert.Equal(("other-job", true), (found.Name, found.Degrades));
        Assert.Equal(["new", "silent"], found.Cases.Select(it => it.Subject));
    }

    [Theory]
    [InlineData(new[] { 0 }, "")]
    [InlineData(new[] { 0, 9, -20 }, "")]
    [InlineData(new[] { 0, 1, 90 }, "n2")]
    [InlineData(new[] { 0, -7200, -7201 }, "n0")] // The leader's own clock is ahead.
    [InlineData(new[] { 0, -7200 }, "n0 n1")]
    public void Clocks_are_compared_with_the_majority(int[] offsets, string blamed)
    {
        NodeEvidence[] nodes =
            [.. offsets.Select((offset, n) => new NodeEvidence($"n{n}", [AgentWith()], ClockOffset: TimeSpan.FromSeconds(offset)))];

        Assessment assessment = FindingRules.Assess(new Evidence(nodes, _longAgo), Authorizer.Unlimited);

        Assert.Equal(blamed, string.Join(' ', assessment.Findings.SelectMany(it => it.Cases).Select(it => it.Node)));
    }

    [Fact]
    public void A_finding_counts_all_cases_and_lists_some()
    {
        NodeEvidence[] nodes = [.. Enumerable.Range(0, 50).Select(n => new NodeEvidence($"n{n}", [AgentWith(Failing(JobKinds.Dns))]))];

        PartFinding found = Assert.Single(FindingRules.Assess(new Evidence(nodes, _longAgo), Authorizer.Unlimited).Findings);

        Assert.Equal((50, PartFinding.CasesMax), (found.Count, found.Cases.Count));
    }

    [Fact]
    public void A_token_sees_only_the_names_that_it_may_read_and_all_counts()
    {
        AclRule nodes = AclRule.All(AclResource.Node, AclAccess.Read);
        PartReport web = Sidecar("web") with { Jobs = [Failing(JobKinds.Upstream, "api@dc2", "api@dc2")] };
        var whole = new FindingCase(ServiceKinds.Sidecar, "n1", "web", "web-proxy", "api@dc2", "broken", Seconds: 60, Failed: 9);
        FindingCase withoutText = whole with { Error = "", Hidden = true };

        Assert.Equal(whole, Seen(web, nodes, AclRule.All(AclResource.Service, AclAccess.Read)));
        Assert.Equal(withoutText, Seen(web, nodes, Reads("web"), Reads("api")));
        Assert.Equal(withoutText with { Subject = "" }, Seen(web, nodes, Reads("web")));
        Assert.Equal(withoutText with { Service = "", ProxyId = "", Subject = "" }, Seen(web, nodes, Reads("api")));
        Assert.Equal(withoutText with { Node = "", Service = "", ProxyId = "", Subject = "" }, Seen(web));
    }

    [Fact]
    public void The_errors_of_an_agent_are_shown_only_to_a_token_that_may_read_its_log()
    {
        PartReport agent = AgentWith(Failing(JobKinds.Sync));

        Assert.Equal("broken", Seen(agent, AclRule.One(AclResource.Agent, "n1", AclAccess.Read)).Error);
        Assert.Empty(Seen(agent, AclRule.One(AclResource.Agent, "n2", AclAccess.Read)).Error);
        Assert.Empty(Seen(agent, AclRule.All(AclResource.Node, AclAccess.Read), AclRule.All(AclResource.Service, AclAccess.Read)).Error);
    }

    [Fact]
    public void The_errors_of_an_API_gateway_also_need_the_right_to_read_its_routes()
    {
        var gateway = new PartReport("api-gateway") { Service = "edge", Jobs = [Failing(JobKinds.Listener)] };
        AclRule[] names = [AclRule.All(AclResource.Node, AclAccess.Read), AclRule.All(AclResource.Service, AclAccess.Read)];

        Assert.Equal("broken", Seen(gateway, [.. names, AclRule.One(AclResource.Mesh, "", AclAccess.Read)]).Error);
        Assert.Empty(Seen(gateway, names).Error);
    }

    [Fact]
    public void A_warning_about_a_route_of_the_Gateway_API_needs_the_right_to_read_the_mesh()
    {
        PartReport leader = AgentWith(Failing(JobKinds.GatewayApiRule, subject: "HTTPRoute shop/admin"));
        AclRule[] names = [AclRule.All(AclResource.Node, AclAccess.Read), AclRule.All(AclResource.Service, AclAccess.Read)];

        FindingCase shown = SeenWith([.. names, AclRule.One(AclResource.Mesh, "", AclAccess.Read)]);
        FindingCase hidden = SeenWith(names);

        Assert.Equal(("HTTPRoute shop/admin", "broken"), (shown.Subject, shown.Error));
        Assert.Equal(("", ""), (hidden.Subject, hidden.Error));

        FindingCase SeenWith(AclRule[] rules) =>
            FindingRules.Assess(new Evidence([new NodeEvidence("n1", [leader])], _longAgo), TokenWith(rules)).Findings[0].Cases[0];
    }

    [Fact]
    public void Merging_adds_what_only_the_agent_knows_and_counts_nothing_twice()
    {
        Assessment leaders = Assess(AgentWith(Failing(JobKinds.Dns)));
        Assessment local = Assess(AgentWith(Failing(JobKinds.Dns) with { Failed = 20 }, Failing(JobKinds.Report)));

        Assessment merged = Assessment.Merge(leaders, local)!;

        Assert.Equal([("report", 1, 0L), ("dns", 1, 20L)], merged.Findings.Select(it => (it.Name, it.Count, it.Cases.Single().Failed)));
    }

    [Theory]
    [InlineData("n1", 1, 0)]
    [InlineData("n1", 30, 29)]
    [InlineData("n2", 1, 1)]
    public void Merging_shows_no_case_as_both_a_problem_and_a_notice(string node, int notices, int left)
    {
        Assessment problem = Assess(AgentWith(Failing(JobKinds.Dns)));
        PartFinding found = Assert.Single(problem.Findings);
        Assessment notice = problem with
        {
            Findings = [found with { Degrades = false, Count = notices, Cases = [found.Cases[0] with { Node = node }] }],
        };

        (bool, int)[] expected = left == 0 ? [(true, 1)] : [(true, 1), (false, left)];
        Assert.Equal(expected, Assessment.Merge(notice, problem)!.Findings.Select(it => (it.Degrades, it.Count)));
        Assert.Equal(expected, Assessment.Merge(problem, notice)!.Findings.Select(it => (it.Degrades, it.Count)));
    }

    private static Assessment Assess(params PartReport[] parts) =>
        FindingRules.Assess(new Evidence([new NodeEvidence("n1", parts)], _longAgo), Authorizer.Unlimited);

    private static FindingCase Seen(PartReport part, params AclRule[] rules)
    {
        Assessment assessment = FindingRules.Assess(new Evidence([new NodeEvidence("n1", [part])], _longAgo), TokenWith(rules));
        PartFinding found = Assert.Single(assessment.Findings);
        Assert.Equal((true, 1), (found.Degrades, found.Count));
        return Assert.Single(found.Cases);
    }
}
