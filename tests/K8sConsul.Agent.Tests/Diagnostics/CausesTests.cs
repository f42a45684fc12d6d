using System.Globalization;
using System.Net;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Agent.Reporting;
using K8sConsul.Contracts.Model;
using K8sConsul.Outcomes;
using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Tests.Diagnostics;

/// <summary>From observations to causes and effects. A finding is written as <c>KIND@NODE[/SERVICE[/SUBJECT]][=ERROR]</c>.</summary>
/// <remarks>A notice begins with <c>?</c>, and <c>KIND+SECONDS</c> says when a finding began.</remarks>
public sealed partial class CausesTests
{
    private const string Refused = "dial tcp 10.0.0.1:8300: connection refused";
    private const string Denied = "Permission denied: token lacks node:write";
    private const string ConflictingId = "Member 'b' has conflicting node ID '1' with this agent's ID";

    private static readonly Gap _unread = new(GapKind.Disabled, "not read");

    [Theory]
    [InlineData($"rpc@a={Refused}|sync@a|views@a|silent@a|dns@a", "rpc(sync views dns silent)")]
    [InlineData($"rpc@a={Refused}|sync@b", "rpc sync")]
    [InlineData($"rpc@a={Refused}|sync@a=ACLs deny the service db: no", "rpc sync")]
    [InlineData($"rpc@={Refused}|sync@", "rpc sync")]
    [InlineData($"sync@a=ACLs deny the node: {Denied}|report@a={Denied}|silent@a", "sync(report silent)")]
    [InlineData($"sync@a=ACLs deny the service db: no|report@a={Denied}|silent@a", "sync report(silent)")]
    [InlineData("data-directory@a=No space left on device|disk@a|http@a=No space left on device", "data-directory(disk http)")]
    [InlineData("data-directory@a=No space left on device|disk@b", "data-directory disk")]
    [InlineData("ca-upkeep@s1|leaf-certificate@a|proxy-certificate@b/web", "ca-upkeep(leaf-certificate proxy-certificate)")]
    [InlineData("leaf-certificate@a|proxy-certificate@b/web", "leaf-certificate proxy-certificate")]
    [InlineData("listener@a/web|proxy-ready@a/web|proxy-ready@a/db=other", "listener(proxy-ready) proxy-ready")]
    [InlineData("delivery@a/db|upstream@b/web/db|upstream@b/web/cache=other", "delivery(upstream) upstream")]
    [InlineData("proxy-ready@a/web=one|proxy-ready@b/web=other", "proxy-ready proxy-ready")]
    [InlineData("ca-upkeep@s1|proxy-ready@a/web=it has no certificate", "ca-upkeep(proxy-ready)")]
    [InlineData("ca-upkeep@s1|proxy-ready@a/web=its port is in use", "ca-upkeep proxy-ready")]
    [InlineData($"rpc@a={Refused}|logged-error@a=too many open files", "rpc logged-error")]
    [InlineData("sync@a=ACLs deny the check service:db:1: ACL not found|proxy-config@a/db=ACL not found", "sync(proxy-config)")]
    [InlineData("sync@a=ACLs deny the service db2: ACL not found|proxy-config@a/db=ACL not found", "sync proxy-config")]
    [InlineData("tls-files@a=x509: certificate signed by unknown authority|rpc@a=connection closed", "tls-files(rpc)")]
    [InlineData($"tls-files@a=private key does not match public key|rpc@a={Refused}", "tls-files rpc")]
    [InlineData($"tls-files@a=x509: certificate signed by unknown authority|rpc@a={Refused}", "tls-files rpc")]
    [InlineData("accept@a=too many open files|configuration@a=not valid|configuration@b=broken", "accept(configuration) configuration")]
    [InlineData("duplicate-agent@s1=a has the name of b|duplicate-agent@a=b has the name of a", "duplicate-agent(duplicate-agent)")]
    [InlineData("duplicate-agent@s1=a has the name of b|duplicate-agent@s2=c has the name of d", "duplicate-agent duplicate-agent")]
    [InlineData("datacenter-down@s1|datacenter@s1", "datacenter-down(datacenter)")]
    [InlineData("audit@a=the file cannot be opened|logged-error@a=audit: the file cannot be opened", "audit(logged-error)")]
    [InlineData("audit@a=failed|watch-program@a=failed", "watch-program audit")]
    [InlineData("sync@a=ACLs deny the service db: no|upstream@b/web/db=db: no such service", "sync(upstream)")]
    [InlineData("sync@a=ACLs deny the service db2: no|upstream@b/web/db=db: no such service", "sync upstream")]
    [InlineData("silent@a/db|upstream@b/web/db=connect to 10.0.0.5:21000: timed out", "silent(upstream)")]
    public void Reports_are_grouped_only_with_evidence(string findings, string expected) => Assert.Equal(expected, Shape(Seen(findings)));

    [Theory]
    [InlineData("sync+55@a=ACLs deny the service web: ACL not found|sync+50@b=ACLs deny the service db: ACL not found", "sync(sync)")]
    [InlineData("sync+55@a=ACLs deny the service web: ACL not found|sync+900@b=ACLs deny the service db: ACL not found", "sync sync")]
    [InlineData("sync+55@a=ACLs deny the service web: ACL not found|sync+55@b=Invalid service address", "sync sync")]
    [InlineData("upstream+9@a/web/db=to x: timed out|upstream+9@a/web/cache=to y: timed out", "upstream upstream")]
    [InlineData("sync+55@a=ACLs deny the service db-v2: no|upstream+50@b/web/db=db: no such service", "sync(upstream)")]
    [InlineData("silent+75@a|upstream+70@b/web/db=db: no such service", "silent(upstream)")]
    [InlineData("silent+75@a|upstream+900@b/web/db=db: no such service", "upstream silent")]
    [InlineData("upstream@b/web/db=db: no such service|?empty-lookups@a//db=NXDOMAIN: no such service", "upstream(empty-lookups)")]
    [InlineData("tls-files+47@a=wrong key|?reload+55@a|?logged-error+55@a", "tls-files(reload logged-error)")]
    [InlineData("tls-files+47@a=wrong key|?reload+500@a|?logged-error+55@b", "tls-files reload logged-error")]
    [InlineData("tls-files+47@a=wrong key|?open-anonymous-token+47@a", "tls-files open-anonymous-token")]
    [InlineData($"rpc@a={Refused}|?not-reporting@a/web", "rpc(not-reporting)")]
    [InlineData("token@a|?empty-lookups@a//db", "token(empty-lookups)")]
    [InlineData("?wan-join@s1|?unknown-primary@s1", "wan-join(unknown-primary)")]
    [InlineData("?wan-join@s1|?no-api-port@s1", "wan-join no-api-port")]
    [InlineData("upstream+50@b/web/db=db: no such service|?duplicate-service-id+50@a", "upstream duplicate-service-id")]
    public void What_shares_a_reason_or_a_place_and_a_beginning_is_one_problem(string findings, string expected) =>
        Assert.Equal(expected, Shape(Seen(findings)));

    [Theory]
    [InlineData("sync+50@a=ACLs deny the service db: no|?duplicate-service-id+50@a", "duplicate-service-id(sync)", Severity.Degraded)]
    [InlineData("silent@a/web|?no-api-port@a", "no-api-port(silent)", Severity.Degraded)]
    [InlineData($"silent@a|?refused-agent@s1=node=a error={Denied}", "refused-agent(silent)", Severity.Degraded)]
    [InlineData(
        "silent@a|?refused-agent@s1=from=10.0.0.5:1|?refused-agent@s2=from=10.0.0.5:2",
        "refused-agent(silent refused-agent)",
        Severity.Degraded)]
    [InlineData("silent@a|?refused-agent@s1=from=10.9.9.9:1", "silent", Severity.Degraded)]
    [InlineData("?duplicate-service-id@a", "duplicate-service-id", Severity.Notice)]
    public void A_mistake_is_shown_as_the_cause_of_what_it_explains(string findings, string expected, Severity severity)
    {
        Observations seen = Seen(findings) with { AgentMembers = new([Member("a", MemberStatus.Alive, "10.0.0.5")]) };

        Assert.Equal(expected, Shape(seen));
        Assert.Equal(severity, Diagnosis.Of(seen, skipped: []).Problems()[0].Severity);
    }

    [Fact]
    public void A_forgotten_maintenance_explains_the_failed_calls_and_lookups()
    {
        Observations seen = Seen("upstream@b/web/db|?empty-lookups@b//db") with
        {
            Services = new(new CatalogOverview([new ServiceTotals("db", 1, 1) { IsInMaintenance = true }], [])),
        };

        Assert.Equal("service-maintenance(upstream empty-lookups)", Shape(seen));
    }

    [Fact]
    public void A_wrong_primary_datacenter_explains_a_failed_check()
    {
        Observations seen = Seen("?unknown-primary@s1") with { Tokens = new(null, new Gap(GapKind.Failed, "No path to datacenter")) };

        Assert.Equal("unknown-primary(check-failed)", Shape(seen));
    }

    [Theory]
    [InlineData("10.0.0.5", "agent-failed(upstream)")]
    [InlineData("10.0.0.6", "agent-failed upstream")]
    public void A_lost_node_explains_the_calls_to_its_address(string address, string expected)
    {
        Observations seen = Seen($"upstream@b/web/db=connect to {address}:21000: timed out") with
        {
            AgentMembers = new([Member("a", MemberStatus.Failed, "10.0.0.5")]),
        };

        Assert.Equal(expected, Shape(seen));
    }

    [Theory]
    [InlineData("commit@s1|ca-upkeep@s1|sync@s1=No cluster leader|token@s1", "no-leader(commit ca-upkeep token sync)")]
    [InlineData("http@s1=No cluster leader|audit@s1=the file cannot be opened", "no-leader(http) audit")]
    [InlineData($"report@s1={Denied}", "no-leader report")]
    public void Work_that_needs_a_leader_is_an_effect_of_its_absence(string findings, string expected) =>
        Assert.Equal(expected, Shape(Seen(findings) with { Leader = new(string.Empty) }));

    [Theory]
    [InlineData("serfHealth", "agent-failed(service-down upstream)")]
    [InlineData("memory", "agent-failed service-down(upstream)")]
    public void A_failed_agent_explains_the_services_that_fail_only_with_it(string nodeCheck, string expected)
    {
        Observations seen = Seen("upstream@b/web/db") with
        {
            AgentMembers = new([new AgentMember { Name = "a", Status = (int)MemberStatus.Failed }]),
            Services = new(new CatalogOverview([new ServiceTotals("db", Instances: 1, Critical: 1)], [])),
            CriticalChecks = new([new HealthCheck { Node = "a", CheckID = nodeCheck }]),
        };

        Assert.Equal(expected, Shape(seen));
    }

    [Theory]
    [InlineData("alias", "service-down(service-down)")]
    [InlineData("tcp", "service-down service-down")]
    public void A_sidecar_is_a_problem_only_if_a_check_of_its_own_fails(string type, string expected)
    {
        Observations seen = Seen("") with
        {
            Services = new(new CatalogOverview([new ServiceTotals("db", 1, 1), new ServiceTotals("db-sidecar-proxy", 1, 1)], [])),
            CriticalChecks = new([new() { ServiceName = "db" }, new() { ServiceName = "db-sidecar-proxy", Type = type }]),
        };

        Assert.Equal(expected, Shape(seen));
    }

    [Fact]
    public void Two_new_services_have_their_own_causes()
    {
        ServiceTotals[] services = [new("db", 1, 1) { IsStarting = true }, new("web", 1, 1) { IsStarting = true }];
        Observations seen = Seen("") with
        {
            Services = new(new CatalogOverview([.. services], [])),
            CriticalChecks = new([new() { ServiceName = "db", Output = "refused" }, new() { ServiceName = "web", Output = "status 500" }]),
        };

        Assert.Collection(
            Diagnosis.Of(seen, skipped: []).Problems(),
            db => Assert.EndsWith("refused", db.Cause, StringComparison.Ordinal),
            web => Assert.EndsWith("status 500", web.Cause, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData($"rpc@a={Refused}", "Open port 8300 of the server that the error names")]
    [InlineData("rpc@a=dial tcp 10.0.0.1:8300: i/o timeout", "Open port 8300")]
    [InlineData("views@a=x509: certificate signed by unknown authority", "ca_file")]
    [InlineData($"sync@a=ACLs deny the node: {Denied}", "set-agent-token")]
    [InlineData($"sync@a=ACLs deny the service db: {Denied}", "Register that service")]
    [InlineData("http@a=No space left on device", "Free space")]
    [InlineData("upstream@a/web/db=db: no such service", "consul catalog services")]
    [InlineData("upstream@a/web/db=expected db in dc1, but the peer is spiffe://x/svc/web", "an address at which other machines")]
    [InlineData("proxy-config@a/web=No path to datacenter", "service-resolver")]
    [InlineData("upstream@a/web/db=connect to 10.0.0.5:21000: timed out", "the firewalls")]
    [InlineData("upstream@a/web/db=db: no instance matches the subset's filter (x)", "service-resolver")]
    [InlineData("report@s1=No cluster leader", "knew no leader")]
    [InlineData("sync@a=ACLs deny the service db: ACL not found", "a snapshot that was restored")]
    [InlineData("proxy-config@a/db=ACL not found", "Start the proxy with a token")]
    [InlineData("?refused-requests@a=status 403: Permission denied: anonymous token lacks permission 'key:read'", "It has no token")]
    [InlineData("?refused-requests@a=status 403: Permission denied: token x lacks permission 'key:read'", "add the permission")]
    [InlineData("?refused-requests@a=status 413: too large", "kv_max_value_size")]
    [InlineData("?refused-requests@a=status 400: the request is not valid", "The job's advice.")]
    [InlineData("rpc@a=dial tcp 10.0.0.1:8300: connect: no route to host", "Open port 8300 of the server that the error names")]
    [InlineData("upstream@a/web/db=connect to 10.0.0.5:21000: network is unreachable", "the firewalls")]
    [InlineData("token@a=DNS queries get NXDOMAIN, because no DNS token is set, and the anonymous token may", "builtin/dns")]
    [InlineData("rpc@a=something new", "The job's advice.")]
    public void The_advice_follows_the_error(string finding, string advice) =>
        Assert.Contains(advice, Assert.Single(Diagnosis.Of(Seen(finding), skipped: []).Problems()).NextStep, StringComparison.Ordinal);

    [Theory]
    [InlineData("Failed to join 10.0.0.1: Member 's1' part of wrong datacenter 'dc1'", null, "Set \"datacenter\"", false)]
    [InlineData("Failed to join 10.0.0.1: connection refused", AgentReport.Machine, "Check that retry_join", false)]
    [InlineData("Failed to join 10.0.0.1: connection refused", AgentReport.Kubernetes, "Check that retry_join", true)]
    [InlineData($"Failed to join 10.0.0.1: {ConflictingId}", null, "Stop this agent", false)]
    public void A_failed_join_is_one_problem_with_advice_for_its_platform(string error, string? platform, string advice, bool hasKubectl)
    {
        Observations seen = Seen("sync@a|report@a|views@a") with
        {
            Leader = new(null, new Gap(GapKind.Failed, "No known Consul servers")),
            Agent = new(new AgentReport("a", "dc2", JoinError: error) { Platform = platform }),
        };

        string next = Assert.Single(Diagnosis.Of(seen, skipped: []).Problems()).NextStep;

        Assert.StartsWith(advice, next, StringComparison.Ordinal);
        Assert.Equal(hasKubectl, next.Contains("kubectl", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("this agent cannot ask a server for its certificate: x509: certificate signed by unknown authority", "its ca_file")]
    [InlineData("lost the connection to server s1 at 10.0.0.1:8300: connection reset by peer", "If the servers use TLS")]
    [InlineData("cannot connect to server s1 at 10.0.0.1:8300: connection refused", "open their port 8300")]
    [InlineData("no response from server s1 at 10.0.0.1:8300: context deadline exceeded", "open their port 8300")]
    [InlineData("the server does not sign certificates: set auto_encrypt.allow_tls there", "Set auto_encrypt.allow_tls")]
    public void An_agent_that_can_verify_no_token_still_gets_advice_for_its_error(string error, string advice)
    {
        Observations seen = Seen("") with { Leader = new(null, Gap.OfRefusal(500, error, "no permission")) };

        Assert.Contains(advice, Assert.Single(Diagnosis.Of(seen, skipped: []).Problems()).NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("db", "dial tcp 127.0.0.1:80: connect: connection refused", "Nothing listens")]
    [InlineData("db-sidecar-proxy", "dial tcp 127.0.0.1:21000: connect: connection refused", "The sidecar does not listen")]
    [InlineData("db", "HTTP GET http://127.0.0.1/healthz: 404 Not Found Output: ", "The application does not serve")]
    [InlineData("db", "HTTP GET http://127.0.0.1/: 500 Internal Server Error Output: connection refused", "The application responds")]
    [InlineData("db", "400 Bad Request Output: Client sent an HTTP request to an HTTPS server.", "The application serves")]
    [InlineData("db", "dial tcp 10.0.0.9:80: connect: no route to host", "The agent cannot reach")]
    [InlineData("db", "TTL expired", "Nothing updates")]
    [InlineData("db", "disk at 95%", "Run \"consul health db\"")]
    public void The_advice_for_a_service_follows_the_output_of_its_check(string service, string output, string advice)
    {
        Observations seen = Seen("") with
        {
            Services = new(new CatalogOverview([new ServiceTotals(service, 1, 1)], [])),
            CriticalChecks = new([new() { ServiceName = service, Output = output }]),
        };

        Assert.StartsWith(advice, Assert.Single(Diagnosis.Of(seen, skipped: []).Problems()).NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("connection reset by peer", "Read the logs of both proxies")]
    [InlineData("connect to 10.0.0.5:21000: connection refused", "Check that the called proxy runs")]
    [InlineData("x509: certificate signed by unknown authority", "Check what")]
    public void Only_the_status_sends_the_reader_of_failed_calls_to_troubleshoot(string error, string advice)
    {
        Observations seen = Seen($"upstream@a/web/db={error}");

        string ofTroubleshoot = Assert.Single(Diagnosis.OfReports(seen.LeaderFindings.Value!.Findings)).NextStep;
        string ofStatus = Assert.Single(Diagnosis.Of(seen, skipped: []).Problems()).NextStep;

        Assert.StartsWith(advice, ofTroubleshoot, StringComparison.Ordinal);
        Assert.Equal($"{ofTroubleshoot} \"consul troubleshoot upstream\" checks the whole way.", ofStatus);
    }

    [Theory]
    [InlineData("alive", "s2", "Upgrade the servers")]
    [InlineData("failed", "s2", "Upgrade the servers")]
    [InlineData("failed", "renamed", "Upgrade the client agents")]
    [InlineData("left", "s2", "Upgrade the client agents")]
    public void An_old_server_is_to_be_upgraded_first_also_while_it_is_down(string status, string peer, string advice)
    {
        var cluster = new ClusterOverview
        {
            Servers = [new() { Name = "s1", Role = "leader", IsVoter = true }, new() { Name = peer }],
            Members =
            [
                new("s1", Status: "alive", Release: "2.5.0", IsServer: true),
                new("s2", Status: status, Release: "2.4.0", IsServer: true),
                new("c1", Status: "alive", Release: "2.4.0"),
            ],
        };

        IReadOnlyList<Problem> problems = Diagnosis.Of(Seen("") with { Cluster = new(cluster) }, skipped: []).Problems();

        Assert.StartsWith(advice, problems.Single(problem => problem.Kind == "mixed-releases").NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(MemberStatus.Failed, "Open the gossip port of this agent's machine")]
    [InlineData(MemberStatus.Alive, "Start the agent again")]
    public void An_agent_that_misses_most_servers_although_they_have_a_leader_blames_itself(MemberStatus second, string advice)
    {
        Observations seen = Seen("") with
        {
            AgentMembers = new(
            [
                Member("s1", MemberStatus.Alive, role: "consul"),
                Member("s2", second, role: "consul"),
                Member("s3", MemberStatus.Failed, role: "consul"),
            ]),
        };

        Assert.StartsWith(advice, Assert.Single(Diagnosis.Of(seen, skipped: []).Problems()).NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void A_server_that_hears_no_leader_is_one_problem_about_its_port()
    {
        OverviewServer[] servers =
        [
            new() { Name = "s1", Role = "leader", IsVoter = true },
            new() { Name = "s2", Role = "follower", IsVoter = true, IsHealthy = true },
            new() { Name = "s3", Role = "candidate", IsVoter = true, LastContact = "1m" },
        ];
        Observations seen = Seen("report@s3=No cluster leader|?commit@s3") with { Cluster = new(new() { Servers = [.. servers] }) };

        Assert.Equal("server-behind(report commit)", Shape(seen));
        Assert.StartsWith("Open port 8300 of s3", Diagnosis.Of(seen, skipped: []).Problems()[0].NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", false, "Put the addresses of the servers in retry_join")]
    [InlineData("", true, "Start the servers")]
    [InlineData("Failed to join 10.0.0.9: no route to host", false, "Check that retry_join")]
    [InlineData("Failed to join 10.0.0.9: no route to host", true, "Start the servers")]
    [InlineData("Failed to join 10.0.0.9: No installed keys could decrypt the message", true, "Stop the agent, set \"encrypt\"")]
    [InlineData("Failed to join 10.0.0.9: Member 'b' part of wrong datacenter 'dc9'", false, "Set \"datacenter\"")]
    [InlineData($"Failed to join 10.0.0.9: {ConflictingId}", false, "Stop this agent")]
    [InlineData("No servers to join: 10.0.0.9 denies the lookup", false, "check the lookup in retry_join")]
    public void An_agent_without_servers_tells_anybody_its_state_but_no_name(string joinError, bool hasMetServer, string advice)
    {
        string error =
            "No known Consul servers: " + JoinStates.Describe(joinError, hasMetServer ? [(true, Gossip.MemberStatus.Failed)] : []);
        Observations seen = Seen("") with { Leader = new(null, Gap.OfRefusal(500, error, "no permission")) };

        Assert.Contains(advice, Assert.Single(Diagnosis.Of(seen, skipped: []).Problems()).NextStep, StringComparison.Ordinal);
        Assert.DoesNotMatch("[0-9']", error);
    }

    [Theory]
    [InlineData(ConflictingId, "node-id-taken(cannot-join duplicate-agent sync)")]
    [InlineData("connection refused", "cannot-join(sync) node-id-taken(duplicate-agent)")]
    public void A_failed_join_is_an_effect_of_the_refusal_that_it_quotes(string error, string expected)
    {
        Observations seen = Seen("duplicate-agent@a|sync@a") with
        {
            Leader = new(null, new Gap(GapKind.Failed, "No known Consul servers")),
            Agent = new(new AgentReport("a", JoinError: "Failed to join 10.0.0.1: " + error, NodeIdError: "the node ID is in use")),
        };

        Assert.Equal(expected, Shape(seen));
    }

    [Theory]
    [InlineData(MemberStatus.Failed, "10.0.0.5", "advertised-address(agent-failed instance-flapping)", "advertise_addr")]
    [InlineData(MemberStatus.Alive, "10.0.0.5", "advertised-address(instance-flapping)", "advertise_addr")]
    [InlineData(MemberStatus.Alive, "172.17.0.1", "advertised-address(instance-flapping)", "The job's advice.")]
    public void An_unreachable_address_is_the_cause_whatever_gossip_says(MemberStatus status, string source, string expected, string advice)
    {
        string error = UnreachableAddress.Describe(new(IPAddress.Parse("172.17.0.1"), 8301), IPAddress.Parse(source));
        Observations seen = Seen($"advertised-address@a={error}") with
        {
            AgentMembers = new([Member("a", status, "172.17.0.1")]),
            Services = new(new CatalogOverview([], [new("web", "web-1", "a")])),
        };

        Assert.Equal(expected, Shape(seen));
        Assert.Contains(advice, Diagnosis.Of(seen, skipped: []).Problems()[0].NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("_node_maintenance", "", 1, "instance-maintenance", "The reason for the node a is: patching.")]
    [InlineData("_service_maintenance:web-1", "web", 1, "instance-maintenance", "The reason for web-1 on a is: patching.")]
    [InlineData("_node_maintenance", "", 2, "service-maintenance", "These nodes are: a. The reason for a is: patching.")]
    [InlineData("_service_maintenance:web-1", "web", 2, "service-maintenance", "All instances")]
    public void Any_maintenance_is_one_notice(string check, string service, int critical, string kind, string cause)
    {
        Observations seen = Seen("") with
        {
            Services = new(new CatalogOverview([new ServiceTotals("web", 2, critical) { IsInMaintenance = critical == 2 }], [])),
            CriticalChecks = new([new() { Node = "a", CheckID = check, ServiceName = service, Notes = "patching" }]),
        };

        Problem notice = Assert.Single(Diagnosis.Of(seen, skipped: []).Problems());

        Assert.Equal((kind, Severity.Notice), (notice.Kind, notice.Severity));
        Assert.Contains(cause, notice.Cause, StringComparison.Ordinal);
        Assert.Contains("consul maint -disable", notice.NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("follower", "32s", false, "Check whether the network drops large packets (MTU): \"ping -M do -s 1472 10.0.0.3\"")]
    [InlineData("follower", "", false, "After a restart")]
    [InlineData("unknown", "", false, "Start it again")]
    [InlineData("unknown", "", true, "\"kubectl describe consulcluster\"")]
    public void The_advice_for_a_server_follows_what_reaches_it_and_its_platform(string role, string age, bool hasOperator, string advice)
    {
        var cluster = new ClusterOverview
        {
            Servers =
            [
                new() { Name = "s1", Role = "leader", IsVoter = true },
                new() { Name = "s2", Role = "follower", IsVoter = true, IsHealthy = true },
                new() { Name = "s3", Address = "10.0.0.3:8300", Role = role, IsVoter = true, Lag = 66, LastContact = age },
            ],
            Kubernetes = hasOperator ? new("Degraded", "Wait", string.Empty, DateTimeOffset.UnixEpoch, []) : null,
        };

        Problem problem = Assert.Single(Diagnosis.Of(Seen("") with { Cluster = new(cluster) }, skipped: []).Problems());

        Assert.StartsWith(advice, problem.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void An_agent_that_gets_only_the_address_of_the_leader_suspects_large_packets()
    {
        Observations seen = Seen("") with { Cluster = new(null, new Gap(GapKind.NoResponse, "no response within 5s")) };

        Assert.Contains("-s 1472 s1", Assert.Single(Diagnosis.Of(seen, skipped: []).Problems()).NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("alive", "The server that responded reaches no leader")]
    [InlineData("failed", "There is no leader")]
    public void A_server_does_not_speak_for_others_that_run(string others, string symptom)
    {
        var cluster = new ClusterOverview
        {
            Servers =
            [
                new() { Name = "s1", Role = "candidate", IsVoter = true },
                new() { Name = "s2", IsVoter = true },
                new() { Name = "s3", IsVoter = true },
            ],
            Members = [new("s1", Status: "alive"), new("s2", Status: others), new("s3", Status: others)],
        };

        Problem problem = Assert.Single(Diagnosis.Of(Seen("") with { Cluster = new(cluster) }, skipped: []).Problems());

        Assert.StartsWith(symptom, problem.Symptom, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("40s", "20ms", "s2 gets no response from s3, while s1 hears a leader.")]
    [InlineData("40s", "40s", "Enough voters respond")]
    [InlineData("900ms", "900ms", "Enough voters respond")]
    public void A_server_that_only_the_leader_does_not_reach_learns_that_from_another(string ownAge, string otherAge, string cause)
    {
        var cluster = new ClusterOverview
        {
            Servers =
            [
                new() { Name = "s1", Role = "follower", IsVoter = true, LastContact = otherAge },
                new() { Name = "s2", Role = "candidate", IsVoter = true, LastContact = ownAge },
                new() { Name = "s3", IsVoter = true },
            ],
        };

        Problem problem = Assert.Single(Diagnosis.Of(Seen("") with { Cluster = new(cluster) }, skipped: []).Problems());

        Assert.StartsWith(cause, problem.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_server_that_is_alone_is_not_told_to_remove_the_others()
    {
        Observations seen = Seen("") with
        {
            Leader = new(string.Empty),
            AgentMembers = new(
            [
                new AgentMember { Name = "s1", Status = (int)MemberStatus.Alive },
                new AgentMember { Name = "a", Status = (int)MemberStatus.Failed },
            ]),
        };

        Assert.Equal("no-leader(agent-failed)", Shape(seen));
    }

    [Theory]
    [InlineData("a", "rate-limit(silent)")]
    [InlineData("b", "rate-limit silent")]
    public void A_limit_on_connections_explains_the_silent_proxies_of_its_agent(string node, string expected)
    {
        PartFinding limit = Parse("rate-limit@a=closed a connection, because its client exceeds http_max_conns_per_client");
        PartFinding silent = Parse($"silent@{node}/web") with { Area = "mesh" };

        Assert.Equal(expected, Shape(Seen("") with { LeaderFindings = new(new Assessment { Findings = [limit, silent] }) }));
    }

    [Fact]
    public void A_service_that_is_down_in_old_data_is_an_effect_of_the_lost_leader()
    {
        Observations seen = Seen("") with
        {
            Leader = new(string.Empty),
            Services = new(new CatalogOverview([new ServiceTotals("db", Instances: 1, Critical: 1)], []), Gap.OutOfDate),
        };

        Assert.Equal("no-leader(service-down)", Shape(seen));
    }

    [Fact]
    public void An_agent_that_the_others_take_for_failed_is_not_told_to_start()
    {
        Observations seen = Seen("gossip-udp@a") with
        {
            Agent = new(new AgentReport("a", "dc1")),
            AgentMembers = new([new AgentMember { Name = "a", Addr = "172.17.0.1", Port = 8301, Status = (int)MemberStatus.Failed }]),
        };

        Problem problem = Assert.Single(Diagnosis.Of(seen, skipped: []).Problems());

        Assert.StartsWith("It runs, but the other agents cannot reach the address", problem.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"agent-certificate@a={Denied}", "agent-certificate(no-server)")]
    [InlineData($"agent-certificate@a={Refused}", "no-server(agent-certificate)")]
    public void A_denied_certificate_explains_why_an_agent_reaches_no_server(string findings, string expected)
    {
        Observations seen = Seen(findings) with
        {
            Leader = new(null, new Gap(GapKind.NoResponse, "no response within 5s")),
            Agent = new(new AgentReport("a", "dc1")),
        };

        Assert.Equal(expected, Shape(seen));
    }

    [Theory]
    [InlineData("a", "rejoin(agent-failed)")]
    [InlineData("b", "agent-failed rejoin")]
    public void An_agent_that_gossip_refuses_is_not_a_second_problem(string refused, string expected)
    {
        Observations seen = Seen($"rejoin@s1=gossip refuses 10.0.0.5 (formerly {refused}): wrong key") with
        {
            AgentMembers = new([new AgentMember { Name = "a", Status = (int)MemberStatus.Failed }]),
        };

        Assert.Equal(expected, Shape(seen));
    }

    [Fact]
    public void A_check_that_has_failed_gives_its_cause()
    {
        var gap = new Gap(GapKind.Failed, "the source does not respond");
        Gap wrapped = gap with { Reason = "the token cannot be verified: " + gap.Reason };

        var diagnosis = Diagnosis.Of(Seen("") with { Services = new(null, wrapped), Tokens = new(null, gap) }, skipped: []);

        Problem problem = Assert.Single(diagnosis.Problems());
        Assert.Equal("UNKNOWN: the datacenter could not be checked in full.", diagnosis.Headline);
        Assert.Equal("These parts could not be checked: services, tokens.", problem.Symptom);
        Assert.Equal("the source does not respond.", problem.Cause);
    }

    [Fact]
    public void Every_finding_is_listed_once_whatever_else_fails()
    {
        string all = string.Join('|', FindingNames.All.Select(static name => $"{name}@a/web/web=the same error is seen everywhere"));

        IReadOnlyList<Problem> problems = Diagnosis.Of(Seen(all), skipped: []).Problems();

        IEnumerable<string> kinds = problems.SelectMany(problem => problem.Effects.Prepend(problem)).Select(problem => problem.Kind);
        Assert.Equal(FindingNames.All.Order(), kinds.Order());
    }

    private static AgentMember Member(string name, MemberStatus status, string address = "", string role = "node") =>
        new() { Name = name, Addr = address, Status = (int)status, Tags = new Dictionary<string, string> { ["role"] = role } };

    private static string Shape(Observations seen) => string.Join(
        ' ',
        Diagnosis.Of(seen, skipped: []).Problems().Select(static problem =>
            problem.Effects.Count == 0 ? problem.Kind : $"{problem.Kind}({string.Join(' ', problem.Effects.Select(one => one.Kind))})"));

    private static Observations Seen(string findings) => new()
    {
        Now = DateTimeOffset.UnixEpoch,
        Leader = new("s1:8300"),
        LeaderFindings = new(new Assessment { Findings = [.. findings.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(Parse)] }),
        AgentFindings = new(null, _unread),
        Agent = new(null, _unread),
        Cluster = new Observed<ClusterOverview>(null, _unread),
        AgentMembers = new(null, _unread),
        BareNodes = new(null, _unread),
        Services = new(null, _unread),
        CriticalChecks = new(null, _unread),
        Tokens = new(null, _unread),
        Autopilot = new(null, _unread),
    };

    private static PartFinding Parse(string text)
    {
        string[] placeAndError = text.TrimStart('?').Split('=', 2);
        string[] names = [.. placeAndError[0].Split('@', '/'), string.Empty, string.Empty];
        string[] kindAndAge = [.. names[0].Split('+'), "0"];
        var found = new FindingCase(names[2].Length > 0 ? "connect-proxy" : PartReport.Agent, names[1], names[2], Subject: names[3])
        {
            Error = placeAndError.ElementAtOrDefault(1) ?? string.Empty,
            Seconds = int.Parse(kindAndAge[1], CultureInfo.InvariantCulture),
        };
        string kind = kindAndAge[0];
        string area = JobKinds.Find(kind)?.Area ?? (found.Service.Length > 0 ? "mesh" : "agents");
        return new PartFinding(kind, area, Degrades: text[0] != '?', "It fails.", "The job's advice.", Count: 1) { Cases = [found] };
    }
}
