using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Contracts.Model;
using K8sConsul.Outcomes;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Timelines;

namespace K8sConsul.Agent.Tests.Diagnostics;

/// <summary>The rules that apply to all jobs, and what the probes of lost members and the departures of instances add.</summary>
public sealed partial class CausesTests
{
    private const string Narrow = "Permission denied: token with AccessorID '691ac6b7-6ee7-45ca-91f9-182f5cb82239' lacks permission";
    private const string OtherNarrow = "Permission denied: token with AccessorID 'aaf3c7c2-5a58-4d38-ad08-a150ce2be793' lacks permission";
    private const string MissedCalls = "upstream+150@b/web/db=db: no such service";
    private const string MissedLookups = "?empty-lookups@b//db=NXDOMAIN for db.service.consul: no such service";

    [Theory]
    [InlineData("token+40@a=the dns token does not exist, or has expired|sync+90@b=ACLs deny the service db: ACL not found", "token(sync)")]
    [InlineData("token+40@a=the dns token does not exist, or has expired|sync+900@b=ACLs deny the service db: ACL not found", "token sync")]
    [InlineData($"sync+40@a=ACLs deny the service db: {Narrow} 'service:write'|watch+900@b={Narrow} 'key:read'", "sync(watch)")]
    [InlineData($"sync+40@a=ACLs deny the service db: {Narrow} 'service:write'|watch+40@b={OtherNarrow} 'key:read'", "sync watch")]
    [InlineData("accept+40@a=too many open files|dns-port+30@a=3 attempts got no response|silent+35@a/web", "accept(dns-port silent)")]
    [InlineData("accept+40@a=too many open files|dns-port+900@a=3 attempts got no response", "accept dns-port")]
    [InlineData("accept+40@a=too many open files|audit+40@a=the file cannot be opened", "accept audit")]
    [InlineData("accept+40@a=too many open files|upstream+35@b/web/db=connect to 10.0.0.5:21000: timed out", "accept(upstream)")]
    [InlineData("accept+40@c=too many open files|upstream+35@b/web/db=connect to 10.0.0.5:21000: timed out", "accept upstream")]
    [InlineData("upstream@b/web/db=to 10.0.0.5:21000: timed out|upstream@b/web/cache=to 10.0.0.5:21001: timed out", "upstream(upstream)")]
    [InlineData(
        "dns-recursor+9@a=10.1.0.1:53 does not respond|dns-recursor+9@b=10.1.0.2:53 does not respond", "dns-recursor(dns-recursor)")]
    [InlineData("clock@a|upstream@b/web/db=x509: certificate has expired or is not yet valid", "clock(upstream)")]
    [InlineData("clock@a|upstream@b/web/db=x509: certificate signed by unknown authority", "clock upstream")]
    [InlineData("delivery@b/web/db|upstream@c/shop/web", "delivery upstream")]
    [InlineData("delivery@b/web/db|upstream@c/shop/db", "delivery(upstream)")]
    [InlineData("datacenter-down+60@s1|ca-upkeep+50@s1=No path to datacenter", "datacenter-down(ca-upkeep)")]
    [InlineData("silent@a|?refused-agent@s1=from=10.0.0.5:1 error=x509: certificate signed by unknown authority", "refused-agent(silent)")]
    public void One_token_one_machine_or_one_peer_is_one_problem(string findings, string expected) =>
        Assert.Equal(expected, Shape(Seen(findings) with { AgentMembers = new([Member("a", MemberStatus.Alive, "10.0.0.5")]) }));

    [Theory]
    [InlineData("", true)]
    [InlineData("silent@a", false)]
    public void A_cause_is_not_called_over_while_an_effect_lasts(string effects, bool isOver)
    {
        PartFinding quiet = Parse($"rpc@a={Refused}");
        quiet = quiet with { Cases = [quiet.Cases[0] with { QuietSeconds = 40 }] };
        var findings = new Assessment { Findings = [quiet, .. Seen(effects).Findings()] };

        Problem problem = Assert.Single(Diagnosis.Of(Seen("") with { LeaderFindings = new(findings) }, skipped: []).Problems());

        Assert.Equal(isOver, problem.NextStep.StartsWith("Nothing has failed since", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("logged-error@s1=refused: the sender belongs to cluster 12dd, and the receiver to cluster ce3a", 1)]
    [InlineData("logged-error@s1=refused: the sender is not a member of the receiver's cluster", 1)]
    [InlineData("logged-error@s1=a file cannot be read", 2)]
    public void A_server_of_another_cluster_explains_that_it_is_refused(string findings, int problems)
    {
        var cluster = new ClusterOverview
        {
            Servers = [new() { Name = "s1", Role = "leader", IsVoter = true, IsHealthy = true }],
            OtherClusters = new(1, [new(Finding.ServerOfAnotherCluster, "s3", "ce3a")]),
        };

        Assert.Equal(problems, Diagnosis.Of(Seen(findings) with { Cluster = new(cluster) }, skipped: []).Problems().Count);
    }

    [Theory]
    [InlineData(PartReport.Server, "read+20@s2=it takes more than 2 seconds", "packet-loss(read)")]
    [InlineData(PartReport.Server, "read+900@s2=it takes more than 2 seconds", "read packet-loss")]
    [InlineData(PartReport.Server, "silent@a/web", "silent packet-loss")]
    [InlineData(PartReport.Server, "?commit@a=leadership lost while committing log", "packet-loss(commit)")]
    [InlineData(PartReport.Server, "commit@a=the server's data directory is full", "commit packet-loss")]
    [InlineData(PartReport.Agent, "read+20@s2=it takes more than 2 seconds", "read packet-loss")]
    [InlineData(PartReport.Agent, "rpc@a=no response from 10.0.0.1:8300", "packet-loss(rpc)")]
    [InlineData(PartReport.Agent, "rpc@b=no response from 10.0.0.1:8300", "rpc packet-loss")]
    [InlineData(PartReport.Agent, $"rpc@a={Refused}", "rpc packet-loss")]
    public void Lost_packets_explain_late_calls_of_their_node_and_a_slow_quorum(string part, string findings, string expected)
    {
        PartFinding loss = Parse("?packet-loss+40@a=its probes were answered only through other members");
        loss = loss with { Cases = [loss.Cases[0] with { Part = part }] };

        Assert.Equal(expected, Shape(Seen("") with { LeaderFindings = new(new() { Findings = [Parse(findings), loss] }) }));
    }

    [Theory]
    [InlineData(60, "sync+40@a=ACLs deny the check db: ACL not found|?denied-calls@b/db/web", "snapshot-restored(sync denied-calls)")]
    [InlineData(4000, $"report+3990@a={Narrow}", "snapshot-restored(report)")]
    [InlineData(60, "sync+300@a=ACLs deny the check db: ACL not found", "sync")]
    [InlineData(4000, "sync+40@a=ACLs deny the check db: ACL not found|?denied-calls@b/db/web", "sync denied-calls")]
    [InlineData(60, "?denied-calls@b/db/web", "denied-calls")]
    [InlineData(60, "?refused-agent+40@s1=ACL not found", "")]
    [InlineData(60, $"rpc+40@a={Refused}", "rpc")]
    public void A_restore_explains_the_denials_that_began_soon_after_it(int seconds, string findings, string expected)
    {
        Observations seen = Seen(findings) with { Services = new(new CatalogOverview([], [])) };
        var mark = new HealthEvent(1, HealthEventKinds.Restored, HealthEventCauses.Snapshot, "") { Time = seen.Now.AddSeconds(-seconds) };

        Assert.Equal(expected != "rpc", seen.NeedsDepartures);
        Assert.Equal(expected, Shape(seen with { Departures = new([mark], seen.Now) }));
    }

    [Theory]
    [InlineData("a", "dial tcp 10.0.0.5:21000: connect: connection refused", "Its process has stopped: ")]
    [InlineData("b", "dial tcp 10.0.0.6:21000: connect: connection refused", "Its process has stopped or hangs")]
    [InlineData("a", "dial tcp 10.0.0.5:21000: i/o timeout", "Its process has stopped or hangs")]
    [InlineData("a", "Aliased check failing: connection refused", "Its process has stopped or hangs", "alias")]
    public void The_check_of_a_silent_proxy_shows_whether_it_has_stopped(string node, string output, string cause, string type = "tcp")
    {
        Observations seen = Seen("silent@a/db") with
        {
            CriticalChecks = new([new() { Node = node, ServiceName = "db-sidecar-proxy", Type = type, Output = output }]),
        };

        Assert.StartsWith(cause, Assert.Single(Diagnosis.Of(seen, skipped: []).Problems()).Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("mesh-gateway", "a", Finding.ExportWithoutGateway, "east", "silent(export-without-gateway service-down)")]
    [InlineData("mesh-gateway", "a", Finding.LocalModeWithoutGateway, "web", "silent(local-mode-without-gateway service-down)")]
    [InlineData("mesh-gateway", "b", Finding.ExportWithoutGateway, "east", "silent(export-without-gateway) service-down")]
    [InlineData("api-gateway", "a", Finding.EntryWithoutGateway, "api-gateway/edge", "silent(service-down entry-without-gateway)")]
    [InlineData("api-gateway", "a", Finding.EntryWithoutGateway, "api-gateway/other", "silent(service-down) entry-without-gateway")]
    [InlineData("api-gateway", "a", Finding.ExportWithoutGateway, "east", "export-without-gateway silent(service-down)")]
    public void A_stopped_gateway_explains_its_check_and_what_needs_it(
        string kind, string checkedNode, string need, string subject, string expected)
    {
        PartFinding silent = Parse("silent@a/edge");
        silent = silent with { Area = "gateways", Cases = [silent.Cases[0] with { Part = kind }] };
        var leader = new OverviewServer
        {
            Name = "s1",
            Role = "leader",
            IsVoter = true,
            Memory = new(LimitBytes: 200, DataBytes: 0, DataBytesMax: 100, RefusedWrites: 0, LastRefusal: null),
            Gateways = new FeatureReport(0, [new Finding(need, subject)]),
        };
        Observations seen = Seen("") with
        {
            LeaderFindings = new(new() { Findings = [silent] }),
            Cluster = new(new ClusterOverview { Servers = [leader] }),
            Services = new(new CatalogOverview([new ServiceTotals("edge", Instances: 1, Critical: 1)], [])),
            CriticalChecks = new([new() { Node = checkedNode, ServiceName = "edge", Type = "tcp" }]),
        };

        Assert.Equal(expected, Shape(seen));
    }

    [Theory]
    [InlineData("db-v2: no such service", "A service-router, service-splitter or service-resolver sends the calls for db to db-v2.")]
    [InlineData("db-v2: not visible to the token", "calls for db to db-v2. Check that db-v2 is registered")]
    [InlineData("db: not visible to the token", "check the upstream's name too")]
    [InlineData("DB: no such service", "Compare the upstream's name")]
    [InlineData("db: 0 of 1 instances healthy; failover to db-v3: no such service", "calls for db to db-v3. Register db-v3")]
    public void Calls_that_are_routed_to_a_missing_service_name_the_config_entry(string error, string advice)
    {
        Problem problem = Assert.Single(Diagnosis.Of(Seen($"upstream@a/web/db={error}"), skipped: []).Problems());

        Assert.Contains(advice, problem.NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("db in the peer east: the peer has no healthy mesh gateway")]
    [InlineData("db in the peer east: the peer has no mesh gateway, or the service has no sidecar")]
    public void The_advice_for_a_peer_without_a_gateway_leads_to_that_peer(string error) =>
        Assert.StartsWith("Run \"consul status\" in that peer.", ErrorAdvice.For(JobKinds.Upstream.Name, error), StringComparison.Ordinal);

    [Theory]
    [InlineData("DNS queries get NXDOMAIN, because their token may read no node", "Let the token for DNS read all nodes")]
    [InlineData("the dns token does not exist, or has expired", "Create a token with")]
    public void The_advice_for_a_DNS_token_names_what_it_needs(string error, string advice) =>
        Assert.StartsWith(advice, ErrorAdvice.For(JobKinds.Token.Name, error), StringComparison.Ordinal);

    [Fact]
    public void An_error_that_was_shortened_does_not_end_like_a_sentence()
    {
        string error = ReportLimits.CutError(new string('x', ReportLimits.ErrorLengthMax) + " with an empty data directory");

        Problem problem = Assert.Single(Diagnosis.Of(Seen($"logged-error@a={error}"), skipped: []).Problems());

        Assert.Equal((ReportLimits.ErrorLengthMax, '…'), (problem.Cause.Length, problem.Cause[^1]));
    }

    [Theory]
    [InlineData(50, "report(silent)")]
    [InlineData(900, "report silent")]
    public void Agents_that_fall_silent_together_have_the_cause_of_the_one_that_is_asked(int seconds, string expected)
    {
        PartFinding silent = Parse($"silent+{seconds}@a");
        silent = silent with { Count = 2, Cases = [silent.Cases[0], silent.Cases[0] with { Node = "b" }] };
        var findings = new Assessment { Findings = [Parse("report+45@a=ACL not found"), silent] };

        Assert.Equal(expected, Shape(Seen("") with { LeaderFindings = new(findings) }));
    }

    [Theory]
    [InlineData(MemberProbes.Refused, "Its process has stopped:", "Start ")]
    [InlineData(MemberProbes.Accepted, "Its process runs, but does not answer", "Check whether ")]
    [InlineData(MemberProbes.Unreachable, "Its machine is down or cut off", "If the machine of ")]
    public void The_probe_of_a_lost_member_names_the_cause(string probe, string cause, string advice)
    {
        foreach (Observations seen in new[] { WithLost(server: probe, client: null), WithLost(server: null, client: probe) })
        {
            Problem problem = Assert.Single(Diagnosis.Of(seen, skipped: []).Problems());

            Assert.StartsWith(cause, problem.Cause, StringComparison.Ordinal);
            Assert.StartsWith(advice, problem.NextStep, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(MemberProbes.Unreachable, MemberProbes.Unreachable, "server-silent(agent-failed)")]
    [InlineData(MemberProbes.Unreachable, MemberProbes.Refused, "server-silent agent-failed")]
    [InlineData(MemberProbes.Refused, MemberProbes.Refused, "server-silent agent-failed")]
    public void Only_machines_that_are_out_of_reach_are_lost_together(string server, string client, string expected) =>
        Assert.Equal(expected, Shape(WithLost(server, client)));

    [Theory]
    [InlineData("?rpc@a=the caller gave up waiting|?leaf-certificate@a=No cluster leader", "server-silent(rpc leaf-certificate)")]
    [InlineData("rpc@a=no response from server s3 at 10.0.0.3:8300: context deadline exceeded", "server-silent(rpc)")]
    [InlineData("rpc@a=no response from server s2 at 10.0.0.2:8300: context deadline exceeded", "server-silent rpc")]
    [InlineData("sync@a=Invalid service address", "server-silent sync")]
    public void A_lost_server_explains_the_requests_that_have_met_it(string findings, string expected) =>
        Assert.Equal(expected, Shape(WithLost(MemberProbes.Refused, client: null, findings)));

    [Theory]
    [InlineData("lost the connection to the server at s3:8300: connection closed", "certificate-expiry(server-silent)")]
    [InlineData("dial tcp s3:8300: connect: connection refused", "certificate-expiry server-silent")]
    public void A_server_with_an_expired_certificate_does_not_blame_those_that_hang_up(string error, string expected)
    {
        DateTimeOffset end = DateTimeOffset.UnixEpoch.AddHours(-1);
        var expired = new CertificateValidity(CertificateValidity.AgentCertificate, "s2.pem", end.AddYears(-1), end);
        var cluster = new ClusterOverview
        {
            Servers =
            [
                new() { Name = "s1", Role = "leader", IsVoter = true },
                new() { Name = "s2", Role = "follower", IsVoter = true, IsHealthy = true, Certificates = [expired] },
                new() { Name = "s3", IsVoter = true, Error = error },
            ],
            Members = [new("s3", Status: "alive")],
        };

        Assert.Equal(expected, Shape(Seen("") with { Cluster = new(cluster) }));
    }

    [Fact]
    public void A_server_whom_the_leader_answers_has_not_lost_the_quorum()
    {
        var cluster = new ClusterOverview
        {
            Servers =
            [
                new() { Name = "s1", Address = "s1:8300", IsVoter = true },
                new() { Name = "s2", IsVoter = true },
                new() { Name = "s3", Role = "follower", IsVoter = true },
            ],
            Members = [new("s3", Status: "alive")],
        };
        Observations seen = Seen("rejoin@s1=gossip refuses 10.0.0.3 (formerly s3): No installed keys could decrypt the message");
        var diagnosis = Diagnosis.Of(seen with { Cluster = new(cluster) }, skipped: []);

        Assert.Equal(Severity.Degraded, diagnosis.Verdict);
        Assert.Contains("set \"encrypt\"", Assert.Single(diagnosis.Problems()).NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(MissedCalls, 40, "service-gone(upstream)", Severity.Degraded)]
    [InlineData(MissedLookups, 40, "service-gone(empty-lookups)", Severity.Notice)]
    [InlineData("?empty-lookups@b//dbb=NXDOMAIN for dbb.service.consul: no such service", 40, "empty-lookups", Severity.Notice)]
    [InlineData($"{MissedCalls}|silent+900@a", 40, "silent(upstream service-gone)", Severity.Degraded)]
    [InlineData($"{MissedLookups}|silent+900@c", 40, "silent service-gone(empty-lookups)", Severity.Degraded)]
    public void A_service_that_is_gone_explains_the_requests_for_it(string findings, int seconds, string expected, Severity severity)
    {
        Observations seen = Seen(findings) with
        {
            Services = new(new CatalogOverview([], [])),
            Departures = Departed(HealthEventCauses.Deregistration, seconds),
        };

        Assert.Equal(expected, Shape(seen));
        Assert.Equal(severity, Diagnosis.Of(seen, skipped: []).Problems()[0].Severity);
    }

    [Theory]
    [InlineData("")]
    [InlineData("?empty-lookups@b//db")]
    [InlineData("?denied-calls@a/cache/web")]
    public void A_maintenance_or_a_denial_is_a_notice_whoever_keeps_asking(string findings)
    {
        Observations seen = Seen(findings) with
        {
            Services = new(new CatalogOverview([new ServiceTotals("db", 1, 1) { IsInMaintenance = true }], [])),
        };

        Assert.Equal([Severity.Notice], Diagnosis.Of(seen, skipped: []).Findings.Select(found => found.Severity).Distinct());
    }

    [Theory]
    [InlineData(59, "")]
    [InlineData(60, "instance-failing")]
    public void An_instance_that_stays_critical_beside_others_is_a_notice(int seconds, string expected)
    {
        Observations seen = Seen("") with
        {
            Services = new(new CatalogOverview([new ServiceTotals("db", 2, 1)], [])),
            CriticalChecks = new([new() { Node = "a", CheckID = "alive", ServiceName = "db" }]),
            Departures = Departed(HealthEventCauses.Check, seconds),
        };

        Assert.Equal(expected, Shape(seen));
    }

    [Fact]
    public void A_lack_of_descriptors_explains_the_checks_and_the_proxies_of_its_agent()
    {
        const string Output = "dial tcp 127.0.0.1:9001: connect: too many open files";
        Observations seen = Seen("data-directory@a=Too many open files|silent@a/db") with
        {
            Services = new(new CatalogOverview([new("db", 1, 1), new("web", 1, 1)], [])),
            CriticalChecks = new(
                [new() { Node = "a", ServiceName = "db", Output = Output }, new() { Node = "b", ServiceName = "web", Output = Output }]),
        };

        IReadOnlyList<Problem> problems = Diagnosis.Of(seen, skipped: []).Problems();

        Assert.Equal([("data-directory", 2), ("service-down", 0)], problems.Select(one => (one.Kind, one.Effects.Count)));
    }

    [Theory]
    [InlineData(HealthEventCauses.Agent, "advertised-address(empty-lookups)")]
    [InlineData(HealthEventCauses.Check, "advertised-address empty-lookups")]
    public void An_unreachable_address_explains_failed_lookups_also_while_its_agent_counts_as_alive(string cause, string expected) =>
        Assert.Equal(expected, Shape(Seen("advertised-address@a|?empty-lookups@b//db") with { Departures = Departed(cause, 5) }));

    [Theory]
    [InlineData("follower", true)]
    [InlineData("unknown", false)]
    public void Servers_that_only_await_their_vote_need_not_be_added(string role, bool waits)
    {
        var cluster = new ClusterOverview
        {
            Servers =
            [
                new() { Name = "s1", Role = "leader", IsVoter = true },
                new() { Name = "s2", Role = "follower", IsHealthy = true },
                new() { Name = "s3", Role = role, IsHealthy = waits },
            ],
        };
        Observations seen = Seen("") with { Cluster = new(cluster), Autopilot = new(new AutopilotSettings(3)) };

        IReadOnlyList<Problem> problems = Diagnosis.Of(seen, skipped: []).Problems();

        Assert.Equal(waits, problems.Any(problem => problem.NextStep.StartsWith("Enough servers", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_broken_first_deployment_explains_the_calls_to_it()
    {
        Observations seen = Seen("upstream@b/web/db") with
        {
            Services = new(new CatalogOverview([new ServiceTotals("db", 1, 1) { IsStarting = true }], [])),
            CriticalChecks = new([new() { ServiceName = "db", Output = "dial tcp 127.0.0.1:80: connect: connection refused" }]),
        };

        Assert.Equal("service-starting(upstream)", Shape(seen));
        Assert.StartsWith("Nothing listens", Diagnosis.Of(seen, skipped: []).Problems()[0].NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ErrorKind.LostEverybody, "This machine is probably cut off.")]
    [InlineData(ErrorKind.OwnCertificate, "Give that agent a valid certificate")]
    [InlineData(ErrorKind.OwnExpiredCertificate, "Check this machine's clock")]
    public void The_state_of_an_agent_says_more_than_the_error_of_its_call(ErrorKind state, string advice)
    {
        string error = "no response from server s3 at 10.0.0.3:8300: context deadline exceeded: " + JoinStates.TextOf(state);
        Observations seen = Seen("") with { Leader = new(null, Gap.OfRefusal(500, error, "no permission")) };

        string next = Assert.Single(Diagnosis.Of(seen, skipped: []).Problems()).NextStep;

        Assert.StartsWith(advice, next, StringComparison.Ordinal);
        Assert.DoesNotContain("kubectl", next, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Gossip.MemberStatus.Failed, ErrorKind.LostEverybody)]
    [InlineData(Gossip.MemberStatus.Alive, ErrorKind.LostServers)]
    [InlineData(Gossip.MemberStatus.Left, ErrorKind.LostServers)]
    public void An_agent_suspects_itself_only_if_it_has_lost_other_clients_too(Gossip.MemberStatus client, ErrorKind expected) =>
        Assert.Equal(expected, ErrorKinds.Of(JoinStates.Describe(string.Empty, [(true, Gossip.MemberStatus.Failed), (false, client)])));

    private static Departures Departed(string cause, int seconds)
    {
        var last = new HealthEvent(1, HealthEventKinds.Left, cause, "it was deregistered")
        {
            Time = DateTimeOffset.UnixEpoch,
            Service = "db",
            Node = "a",
            CheckId = "alive",
        };
        return new Departures([last], DateTimeOffset.UnixEpoch.AddSeconds(seconds));
    }

    /// <param name="server">The probe of s3; null if that is well. The same goes for the client.</param>
    private static Observations WithLost(string? server, string? client, string findings = "")
    {
        var cluster = new ClusterOverview
        {
            Servers =
            [
                new() { Name = "s1", Role = "leader", IsVoter = true },
                new() { Name = "s2", Role = "follower", IsVoter = true, IsHealthy = true },
                new() { Name = "s3", Role = server is null ? "follower" : "unknown", IsVoter = true, IsHealthy = true },
            ],
            Members = [Probed("s1", null), Probed("s2", null), Probed("s3", server), Probed("c", client)],
        };
        return Seen(findings) with { Cluster = new(cluster) };

        static OverviewMember Probed(string name, string? probe) => new(name, Status: probe is null ? "alive" : "failed") { Probe = probe };
    }
}
