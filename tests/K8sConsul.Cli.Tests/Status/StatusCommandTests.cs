using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.Status;

/// <summary>Each test changes the responses of a healthy datacenter of three servers and a client agent.</summary>
public sealed partial class StatusCommandTests
{
    private const string ClusterPath = "operator/cluster";

    private static readonly string[] _servers = ["s1", "s2", "s3"];

    private readonly JsonNode _cluster = JsonNode.Parse($$"""
        {"Servers":[{{string.Join(',', _servers.Select(Server))}}],
         "Members":[{{string.Join(',', _servers.Append("c1").Select(Member))}}],
         "MeshCertificates":[]}
        """)!;

    private readonly Dictionary<string, (int Status, string Body)> _responses = new(StringComparer.Ordinal)
    {
        ["agent/version"] = (200, "{}"),
        ["status/leader"] = (200, "\"s1:8300\""),
        ["agent/status"] = (200, """{"NodeName":"c1","Datacenter":"dc1"}"""),
        ["agent/members"] = (200, $"[{string.Join(',', _servers.Append("c1").Select(name => $$"""{"Name":"{{name}}","Status":1}"""))}]"),
        ["catalog/nodes"] = (200, "[]"),
        ["internal/ui/catalog-overview"] = (200, """{"Services":[{"Name":"web","Total":2,"Critical":1}]}"""),
        ["health/state/critical"] = (200, "[]"),
        ["acl/tokens"] = (200, "[]"),
        ["operator/findings"] = (200, """{"Agents":4,"Proxies":2}"""),
        ["agent/findings"] = (200, """{"Agents":1}"""),
    };

    /// <summary>Each is sent once, in place of the path's usual response.</summary>
    private readonly ConcurrentDictionary<string, (int Status, string Body)> _firstResponses = new(StringComparer.Ordinal);

    private readonly List<KeyValuePair<string, string>> _headers = [];
    private readonly TaskCompletionSource _ended = new();
    private readonly Dictionary<string, string> _variables = new(StringComparer.Ordinal);
    private bool _isTerminal;
    private string _hangingPath = string.Empty;

    [Fact]
    public async Task A_healthy_datacenter_fits_on_one_screen()
    {
        const string Screen = """
            WELL: datacenter dc1 has no problems.

            Server  Role      Lag  Disk free  Memory          Release
            s1      leader    0    50.0 GiB   10% of 100 MiB  2.1.0
            s2      follower  0    50.0 GiB   10% of 100 MiB  2.1.0
            s3      follower  0    50.0 GiB   10% of 100 MiB  2.1.0

            clocks        ok  compared on 4 agents
            certificates  ok  none in use
            disk          ok  at least 50.0 GiB free
            memory        ok  at most 10% used
            quorum        ok  s1 leads, 3 of 3 voters up, tolerates 1 failure
            agents        ok  4 alive, 0 failed
            dns           ok  4 agents report
            services      ok  1 of 1 available
            mesh          ok  2 proxies report
            tokens        ok  none expires within 7 days
            replication   ok  no errors
            peerings      ok  none
            gateways      ok  none needed
            releases      ok  2.1.0 on 4 agents

            """;
        Assert.Equal(new RunResult(Screen, string.Empty, 0), await RunAsync());
    }

    [Theory]
    [InlineData("""{"Version":11}""", "ok  2.1.0 on 4 agents; format version 11\n")]
    [InlineData("""{"Version":9,"VersionMax":9}""", "ok  2.1.0 on 4 agents; format version 9 (at most 9)\n")]
    [InlineData("""{"Version":10,"HasWaitingFixes":true}""", "Notice:  Fixes for the history of keys wait for format version 11.")]
    [InlineData("""{"Version":10,"VersionMax":10,"HasWaitingFixes":true}""", "remove max_format_version")]
    public async Task The_format_version_is_shown_with_the_fixes_that_wait_for_it(string format, string text)
    {
        _cluster["Format"] = JsonNode.Parse(format);

        RunResult result = await RunAsync();

        Assert.Equal(0, result.ExitCode);
        Assert.Contains(text, result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s3", """{"Role":"unknown","Error":"x509: expired"}""", 1, "a call to s3:8300 failed: x509: expired")]
    [InlineData("s2 s3", """{"Role":"unknown"}""", 1, "Server s2 does not respond. The datacenter may lose its quorum.")]
    [InlineData("s1 s2 s3", """{"Role":"unknown","Address":""}""", 2, "The quorum is lost: 2 of 3 voters are needed. No response from s1")]
    [InlineData("s1", """{"Role":"candidate"}""", 2, "Enough voters respond, but they have not elected a leader.")]
    [InlineData("s1", """{"Role":"unknown"}""", 1, "Server s1 does not respond.")]
    [InlineData("s1 s2 s3", """{"Role":"follower","Voter":false}""", 2, "The cluster has not been formed yet.")]
    [InlineData("s3", """{"Voter":false}""", 1, "There are only 2 voters")]
    [InlineData("s2", """{"Healthy":false,"Lag":900,"LastContact":"3s"}""", 1, "It lacks 900 log entries. Its data is 3 seconds old.")]
    [InlineData("s2", """{"Healthy":false,"Lag":0,"LastContact":"1m2s"}""", 1, "Cause: Its data is 62 seconds old.")]
    [InlineData("s2", """{"Healthy":false}""", 1, "Cause: It has not caught up since it started.")]
    [InlineData("s2", """{"Healthy":false,"Lag":0,"LastContact":"311ms"}""", 0, "has no problems")]
    [InlineData("s2", """{"Healthy":false,"Lag":900,"LastContact":"311ms"}""", 0, "has no problems")]
    [InlineData("s1", """{"Healthy":false,"Lag":900,"LastContact":"3s"}""", 0, "has no problems")]
    [InlineData("s2", """{"Disk":{"TotalBytes":1000,"FreeBytes":99}}""", 1, "Its disk is nearly full")]
    [InlineData("s2", """{"Disk":{"TotalBytes":1000,"Full":true}}""", 1, "Its disk is full")]
    [InlineData("s1 s2", """{"Disk":{"TotalBytes":1000,"Full":true}}""", 2, "Its disk is full")]
    [InlineData("s2", """{"Disk":{"TotalBytes":1000,"FreeBytes":900,"Stalled":true}}""", 1, "Its disk does not finish writes.")]
    [InlineData("s2", """{"Disk":{"TotalBytes":0}}""", 1, "s2 cannot measure its disk")]
    [InlineData("s2", """{"Memory":{"DataBytes":95,"DataBytesMax":100}}""", 1, "Server s2 is near its memory limit.")]
    [InlineData("s1", """{"Memory":{"DataBytes":95,"DataBytesMax":100,"RefusedWrites":7,"LastRefusal":"NOW"}}""", 1, "refused 7 writes")]
    [InlineData("s1", """{"Memory":{"DataBytes":5,"DataBytesMax":100,"RefusedWrites":7,"LastRefusal":"NOW"}}""", 0, "was short of memory")]
    [InlineData("s2", """{"Memory":{"LimitBytes":99,"ChangedLimitBytes":99,"DataBytes":95,"DataBytesMax":50}}""", 1, "more data than")]
    [InlineData(
        "s1", """{"Memory":{"ChangedLimitBytes":9,"DataBytes":9,"DataBytesMax":5,"RefusedWrites":7,"LastRefusal":"NOW"}}""", 1, "7 writes")]
    [InlineData("s2", """{"Memory":{"LimitBytes":99,"ChangedLimitBytes":99,"DataBytes":40,"DataBytesMax":50}}""", 0, "s2 was changed to")]
    [InlineData("s2", """{"Memory":{"LimitBytes":99,"ChangedLimitBytes":9999,"DataBytesMax":50}}""", 0, "Restart the server.")]
    [InlineData("s1", """{"ReplicationErrors":["config entries: No path"]}""", 1, "Cause: config entries: No path")]
    [InlineData("s1", """{"Replicas":{"Findings":[{"Kind":"replica-differs","Subject":"s1"}]}}""", 1, "raft transfer-leader")]
    [InlineData("s1", """{"Replicas":{"Count":3,"Findings":[]}}""", 0, "replication ok no errors")]
    [InlineData("s1", """{"VaultProblem":"Vault is sealed"}""", 1, "Cause: Vault is sealed")]
    [InlineData("s1", """{"VaultProblem":"the token was revoked"}""", 1, "If the token has expired")]
    public async Task A_problem_of_servers_is_named(string servers, string fields, int exitCode, string text)
    {
        foreach (string name in servers.Split(' '))
        {
            Change(name, fields.Replace("NOW", InDays(0), StringComparison.Ordinal));
        }

        await ExpectAsync(exitCode, text);
    }

    [Theory]
    [InlineData("Peerings", "peer-failing", 1, "The leader cannot query east: north Next: Check that the servers can reach")]
    [InlineData("Peerings", "peer-terminated", 1, "consul peering delete -name east")]
    [InlineData("Peerings", "peer-untrusted", 1, "The exchange with east fails: north")]
    [InlineData("Peerings", "trust-domain-taken", 1, "east states the trust domain that the peering north has.")]
    [InlineData("Peerings", "peer-unchecked", 1, "peerings unknown 2 peers; the leader has not queried east yet")]
    [InlineData("Peerings", "peer-one-way", 0, "Notice: The peering with east works in one direction only")]
    [InlineData("Peerings", "peer-outdated", 0, "Notice: The peering with east supports only discovery")]
    [InlineData("Peerings", "unknown-consumer", 0, "Notice: Services are exported to east, but there is no such peering.")]
    [InlineData("Gateways", "export-without-gateway", 1, "the peer east cannot call")]
    [InlineData("Gateways", "local-mode-without-gateway", 1, "The mesh gateway mode local is set by east.")]
    [InlineData("Gateways", "remote-mode-without-gateway", 0, "The mesh gateway mode remote is set by east.")]
    [InlineData("Gateways", "entry-without-gateway", 0, "Notice: No gateway of this datacenter serves east.")]
    [InlineData("Replicas", "replica-differs", 1, "Replace east by a server with an empty data directory.")]
    [InlineData("Replicas", "replicas-disagree", 1, "no majority shows which is right. Cause: These tables differ at the same log index")]
    [InlineData("Replicas", "later", 1, "The leader reports later for east.")]
    [InlineData("Gateways", "later", 1, "The leader reports later for east.")]
    public async Task A_finding_of_the_leader_is_explained(string part, string kind, int exitCode, string text)
    {
        Change("s1", $$"""{"{{part}}":{"Count":2,"Findings":[{"Kind":"{{kind}}","Subject":"east","Detail":"north"}]} }""");
        await ExpectAsync(exitCode, text);
    }

    [Theory]
    [InlineData("server-of-another-cluster", "x", "b", "", 1, "which serve other data: x. Cause: x has the cluster ID b.")]
    [InlineData("server-of-another-cluster", "x", "", "", 1, "x has data, and is not a member of this cluster.")]
    [InlineData("server-of-another-cluster", "x", "b", "", 1, "replication DEGRADED servers of another cluster")]
    [InlineData("server-of-another-cluster", "x", "b", "s1 s2", 2, "which serve other data: x.")]
    [InlineData("server-of-another-cluster", "s3", "b", "s3", 1, "Server s3 belongs to another cluster.")]
    [InlineData("server-of-another-cluster", "s3", "b", "s1 s3", 2, "The quorum is lost. Another cluster ID is in use on s3 (b).")]
    [InlineData("server-of-another-cluster", "s3", "b", "s1 s3", 2, "with the same names on every survivor")]
    [InlineData("server-of-another-cluster", "s3", "b", "s1 s3", 2, "If the other missing servers still have their data, start them")]
    [InlineData("server-of-another-cluster", "s3", "b", "s3", 1, "To keep the data of this cluster, stop that server")]
    [InlineData("datacenter-of-two-clusters", "dc2", "requests go to a", "", 1, "requests go to a. Next: Stop the servers")]
    public async Task Another_cluster_is_named(string kind, string subject, string detail, string silent, int exitCode, string text)
    {
        _cluster["OtherClusters"] =
            JsonNode.Parse($$"""{"Findings":[{"Kind":"{{kind}}","Subject":"{{subject}}","Detail":"{{detail}}"}]}""");
        foreach (string name in silent.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            Change(name, """{"Role":"unknown"}""");
            _cluster["Members"]![Array.IndexOf(_servers, name)]!["Status"] = "failed";
        }

        await ExpectAsync(exitCode, text);
    }

    [Theory]
    [InlineData("""{"Peerings":{"Hidden":true}}""", 1, "peerings unknown the token lacks peering:read")]
    [InlineData("""{"Gateways":{"Hidden":true}}""", 1, "gateways unknown the token lacks mesh:read")]
    [InlineData("""{"Memory":null,"Peerings":null,"Gateways":null}""", 0, "peerings unknown not reported by s1 (release before 2.1)")]
    public async Task A_report_of_the_leader_that_cannot_be_seen_is_unknown(string fields, int exitCode, string text)
    {
        Change("s1", fields);
        await ExpectAsync(exitCode, text);
    }

    [Theory]
    [InlineData(4, "5", 0, 1, "Problem: The datacenter has 4 voters, but bootstrap_expect is 5.")]
    [InlineData(4, "5", 3, 1, "Problem: The datacenter has 4 voters, but bootstrap_expect is 5.")]
    [InlineData(3, "5", 0, 1, "Add servers until there are 5.")]
    [InlineData(3, "5", 5, 1, "Add servers until there are 5.")]
    [InlineData(3, "5", 3, 0, "Notice: The datacenter has 3 voters, but bootstrap_expect is 5.")]
    [InlineData(3, "4", 0, 0, "Notice: The datacenter has 3 voters, but bootstrap_expect is 4.")]
    [InlineData(1, "3", 0, 1, "Problem: The datacenter has 1 voter, but bootstrap_expect is 3.")]
    [InlineData(1, "3", 1, 0, "Notice: The datacenter has 1 voter")]
    [InlineData(1, "0", 3, 1, "Problem: The datacenter has 1 voter, but min_quorum is 3.")]
    [InlineData(3, "3", 5, 1, "Problem: The datacenter has 3 voters, but min_quorum is 5.")]
    [InlineData(3, "0", 4, 0, "Notice: The datacenter has 3 voters, but min_quorum is 4.")]
    [InlineData(3, "0", 3, 0, "has no problems. Server Role")]
    [InlineData(4, "3", 0, 0, "Notice: There are 4 voters")]
    [InlineData(5, "3", 0, 0, "has no problems. Server Role")]
    public async Task A_server_that_was_removed_is_missed(int voters, string expect, int minQuorum, int exitCode, string text)
    {
        _responses["operator/autopilot/configuration"] = (200, new JsonObject { ["MinQuorum"] = minQuorum }.ToJsonString());
        for (int i = _servers.Length - 1; i >= voters; i--)
        {
            _cluster["Servers"]!.AsArray().RemoveAt(i);
        }

        for (int i = _servers.Length + 1; i <= voters; i++)
        {
            _cluster["Servers"]!.AsArray().Add(JsonNode.Parse(Server($"s{i}")));
        }

        JsonNode members = JsonNode.Parse(_responses["agent/members"].Body)!;
        members[0]!["Tags"] = new JsonObject { ["expect"] = expect };
        _responses["agent/members"] = (200, members.ToJsonString());
        await ExpectAsync(exitCode, text);
    }

    [Fact]
    public async Task Servers_with_different_default_policies_are_a_problem_once_the_restarts_have_stopped()
    {
        const string Symptom = "1 server allows requests without a token while others deny them: s2.";
        Change("s1", """{"AllowsByDefault":false,"StartedRecently":true}""");
        Assert.DoesNotContain("without a token", await ExpectAsync(0, "WELL"));

        Change("s2", """{"AllowsByDefault":true}""");
        await ExpectAsync(0, "Notice: " + Symptom);

        Change("s1", """{"StartedRecently":false}""");
        await ExpectAsync(1, "Problem: " + Symptom);
    }

    [Fact]
    public async Task Servers_without_an_audit_log_are_named_only_while_another_has_one()
    {
        Change("s1", """{"Auditing":true}""");
        await ExpectAsync(0, "Notice: 2 servers have no audit log while others do: s2, s3.");

        Change("s2", """{"Auditing":true}""");
        Change("s3", """{"Auditing":true}""");
        Assert.DoesNotContain("audit", await ExpectAsync(0, "WELL"));
    }

    [Theory]
    [InlineData("""{"Voter":false,"Joining":true}""", 0, "Notice: Server s4 is joining, and has no vote yet.")]
    [InlineData("""{"Voter":false}""", 1, "Problem: Server s4 is behind the leader.")]
    [InlineData("""{"Joining":true}""", 1, "Problem: Server s4 is behind the leader.")] // It has lost its data, but not its vote.
    [InlineData("""{"Voter":false,"Joining":true,"Role":"unknown"}""", 1, "Problem: Server s4 does not respond.")]
    public async Task A_new_server_has_time_to_catch_up(string fields, int exitCode, string text)
    {
        _cluster["Servers"]!.AsArray().Add(JsonNode.Parse(Server("s4")));
        Change("s4", """{"Healthy":false,"Lag":900}""");
        Change("s4", fields);
        await ExpectAsync(exitCode, text);
    }

    [Theory]
    [InlineData("alive", "alive", false, "Gossip reports s2, s3 as alive, so run \"consul status\" there.")]
    [InlineData("failed", "alive", false, "Start the other missing servers.")]
    [InlineData("failed", "failed", true, "Start the missing servers with their data")]
    public async Task Recovery_is_not_suggested_while_a_silent_server_is_alive(string second, string third, bool isSuggested, string text)
    {
        Change("s1", """{"Role":"candidate"}""");
        Change("s2", """{"Role":"unknown"}""");
        Change("s3", """{"Role":"unknown"}""");
        _cluster["Members"]![1]!["Status"] = second;
        _cluster["Members"]![2]!["Status"] = third;
        Assert.Equal(isSuggested, (await ExpectAsync(2, text)).Contains("raft recover", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Under_an_operator_a_lost_quorum_is_recovered_by_its_annotation()
    {
        _cluster["Kubernetes"] =
            JsonNode.Parse("""{"Phase":"QuorumLost","Step":"Stuck","Message":"","Updated":"2026-01-01T00:00:00Z","Backups":[]}""");
        Change("s1", """{"Role":"candidate"}""");
        Change("s2", """{"Role":"unknown"}""");
        Change("s3", """{"Role":"unknown"}""");
        _cluster["Members"]![1]!["Status"] = "failed";
        _cluster["Members"]![2]!["Status"] = "failed";
        Assert.DoesNotContain("raft recover", await ExpectAsync(2, "set the annotation k8sconsul.io/recover-quorum"));
    }

    [Theory]
    [InlineData("certificate", -1, "The TLS certificate of s1 has expired")]
    [InlineData("ca", -1, "The TLS CA of s1 has expired")]
    [InlineData("certificate", 2, "There is no leader")]
    [InlineData("mesh-root", -1, "There is no leader")]
    public async Task A_certificate_that_can_break_the_quorum_comes_first(string kind, double to, string first)
    {
        Change("s1", $$"""
            {"Role":"candidate","Certificates":[{"Kind":"{{kind}}","NotBefore":"{{InDays(-365)}}","NotAfter":"{{InDays(to)}}"}]}
            """);
        await ExpectAsync(2, "through this agent. Problem: " + first);
    }

    [Theory]
    [InlineData("No known Consul servers", "or pass its agent_recovery token.")]
    [InlineData("rpc error making call: x509: certificate signed by unknown authority", "Next: The agent does not accept the server's")]
    [InlineData("this agent cannot ask a server for its certificate: x509: certificate signed by unknown authority", "its ca_file")]
    [InlineData("no server has given this agent a certificate yet (auto_encrypt)", "Next: The agent needs a valid agent token")]
    public async Task An_agent_that_cannot_verify_tokens_gets_steps_that_need_no_server(string error, string text)
    {
        foreach (string path in _responses.Keys.Where(static path => path != "agent/version").Append(ClusterPath).ToArray())
        {
            _responses[path] = (500, error);
        }

        await ExpectAsync(2, text);
    }

    [Theory]
    [InlineData("", "read this agent's log.")]
    [InlineData("No servers to join: no pod runs", "check the lookup in retry_join")]
    public async Task An_agent_without_servers_first_advises_to_start_them(string joinError, string secondStep)
    {
        _responses["status/leader"] = (500, "No known Consul servers");
        _responses[ClusterPath] = (500, "No known Consul servers");
        _responses["agent/members"] = (200, """[{"Name":"c1","Status":1}]""");
        _responses["agent/status"] = (200, $$"""{"NodeName":"c1","JoinError":"{{joinError}}"}""");
        await ExpectAsync(2, $"Next: Start the servers if they are down. If they run, {secondStep}");
        _variables["KUBERNETES_SERVICE_HOST"] = "127.0.0.1";
        await ExpectAsync(
            2,
            "Next: Start the servers if they are down. On Kubernetes, \"kubectl describe consulcluster\" says what they wait for. "
            + $"If they run, {secondStep}");
    }

    [Theory]
    [InlineData("health -stale", "health/state/any", "[]")]
    [InlineData("catalog nodes -stale", "catalog/nodes", """[{"Node":"c1"}]""")]
    [InlineData("kv get -stale a", "kv/a", """[{"Key":"a","Value":"Yg=="}]""")]
    [InlineData("config list -stale -kind=service-defaults", "config/service-defaults", """[{"Kind":"service-defaults","Name":"a"}]""")]
    public async Task A_stale_read_without_a_leader_adds_only_a_warning(string command, string path, string body)
    {
        const string Warning =
            "Warning: The server that responded has no leader, and its data is 1m30s old. Run \"consul status\" to see why.\n";
        _responses[path] = (200, body);
        _responses["acl/token/self"] = (401, "ACL support disabled");
        _headers.AddRange([new("X-Consul-KnownLeader", "true"), new("X-Consul-Index", "7"), new("X-Consul-LastContact", "90000")]);
        RunResult led = await RunCommandAsync(command.Split(' '));
        _headers[0] = new("X-Consul-KnownLeader", "false");
        Assert.Equal(new RunResult(led.Output, led.Error + Warning, 0), await RunCommandAsync(command.Split(' ')));
    }

    [Fact]
    public async Task The_data_of_a_restarted_server_without_a_leader_has_no_known_age()
    {
        _responses["health/state/any"] = (200, "[]");
        _headers.AddRange([new("X-Consul-KnownLeader", "false"), new("X-Consul-LastContact", "283824000000")]);
        Assert.Contains("its data is of unknown age", (await RunCommandAsync("health", "-stale")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_with_a_full_disk_does_not_count_towards_the_quorum()
    {
        Change("s2", """{"Disk":{"TotalBytes":1000,"Full":true}}""");
        await ExpectAsync(1, "3 of 3 voters up, tolerates no failure");

        Change("s3", """{"Role":"unknown","Disk":null,"Memory":null}""");
        await ExpectAsync(2, "Its disk is full");
    }

    [Theory]
    [InlineData("certificate", -365, -1, 1, "The TLS certificate of s2 has expired")]
    [InlineData("certificate", -365, 20.5, 1, "The TLS certificate of s2 expires in 20 days.")]
    [InlineData("certificate", -1, 3.5, 0, "Notice: The TLS certificate of s2 expires in 3 days.")]
    [InlineData("certificate", 1, 365, 1, "is not valid yet")]
    [InlineData("ca", -1000, 5, 1, "The TLS CA of s2 expires")]
    [InlineData("mesh-root", -3650, 5, 1, "Rotate the root")]
    [InlineData("auto-encrypt", -2, 1, 0, "certificates ok")]
    [InlineData("auto-encrypt", -3, 0.1, 1, "Its renewal fails.")]
    public async Task A_certificate_is_judged_by_its_lifetime(string kind, double from, double to, int exitCode, string text)
    {
        Change(
            "s2", $$"""{"Certificates":[{"Kind":"{{kind}}","Name":"a.pem","NotBefore":"{{InDays(from)}}","NotAfter":"{{InDays(to)}}"}]}""");
        await ExpectAsync(exitCode, text);
    }

    [Theory]
    [InlineData("", -100, 1, 1, "Problem: 1 token expires within 7 days.")]
    [InlineData("", -1, 1, 0, "Notice: 1 token expires within 7 days.")]
    [InlineData("", -1, 0.01, 0, "Notice: 1 token expires within 7 days.")]
    [InlineData("", -8, 0.01, 1, "Problem: 1 token expires within 7 days.")]
    [InlineData("", -100, 8, 0, "none expires")]
    [InlineData("jwt", -100, 1, 0, "none expires")]
    public async Task A_token_is_judged_by_its_lifetime(string method, double from, double to, int exitCode, string text)
    {
        _responses["acl/tokens"] = (200, $$"""
            [{"SecretID":"hidden","AuthMethod":"{{method}}","CreateTime":"{{InDays(from)}}","ExpirationTime":"{{InDays(to)}}"}]
            """);
        Assert.DoesNotContain("hidden", await ExpectAsync(exitCode, text), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("catalog/nodes", """[{"Node":"c1"},{"Node":"external"}]""", "1 agent has not registered in the catalog: c1.")]
    [InlineData("agent/status", """{"NodeName":"c1","SyncDenied":true}""", "ACLs deny catalog updates of the agent c1.")]
    [InlineData("agent/status", """{"NodeName":"c1","NodeIDError":"the node ID is in use"}""", "the node ID is in use")]
    [InlineData("agent/members", "[]", "the token lacks node:read for some nodes")]
    [InlineData("internal/ui/catalog-overview", """{"Services":[{"Name":"a\u001b[2J","Total":2,"Critical":2}]}""", "a [2J (0 of 2)")]
    public async Task A_problem_of_agents_or_services_is_named(string path, string body, string text)
    {
        _responses[path] = (200, body);
        await ExpectAsync(1, text);
    }

    [Theory]
    [InlineData(403, "Permission denied", "the token lacks")]
    [InlineData(403, "ACL not found", "the token")] // The rest depends on whether the agent accepts it.
    [InlineData(500, "No cluster leader", "No cluster leader")]
    [InlineData(200, "<html>", "unknown")]
    public async Task What_could_not_be_read_is_never_well(int status, string body, string text)
    {
        string[] paths = [ClusterPath, "agent/status", "catalog/nodes", "internal/ui/catalog-overview", "acl/tokens", "operator/findings"];
        foreach (string path in paths)
        {
            (int Status, string Body) before = _responses.GetValueOrDefault(path, (200, _cluster.ToJsonString()));
            _responses[path] = (status, body);
            Assert.StartsWith("UNKNOWN: ", await ExpectAsync(1, text), StringComparison.Ordinal);
            _responses[path] = before;
        }
    }

    [Fact]
    public async Task Old_data_is_not_well()
    {
        _headers.AddRange([new("X-Consul-Index", "7"), new("X-Consul-KnownLeader", "true"), new("X-Consul-LastContact", "60000")]);
        await ExpectAsync(1, "services unknown 1 of 1 available; the data may be out of date");
    }

    [Fact]
    public async Task A_missing_leader_shows_without_any_permission()
    {
        _responses[ClusterPath] = (403, "Permission denied");
        _responses["status/leader"] = (200, "\"\"");
        await ExpectAsync(2, "There is no leader");
    }

    [Fact]
    public async Task A_request_that_hangs_ends_at_the_deadline()
    {
        _hangingPath = "agent/version";
        await ExpectAsync(2, "no response within 200ms", "-timeout=200ms");
    }

    [Fact]
    public async Task An_unreachable_agent_gets_the_next_step_for_its_error()
    {
        RunResult result = await RawRun.OfAsync("unix:///nonexistent/consul.sock", "status -timeout=50s");
        Assert.Equal(2, result.ExitCode);
        Assert.Contains("Next:  No agent is listening", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_skipped_part_does_not_count()
    {
        _responses["acl/tokens"] = (403, "Permission denied");
        await ExpectAsync(0, "WELL", "-skip=tokens");
        Assert.StartsWith("Unknown part \"token\"", (await RunAsync("-skip=token")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_older_release_is_a_notice_and_what_it_does_not_report_is_unknown()
    {
        Change("s3", """{"Disk":null,"Memory":null}""");
        _cluster["Members"]![2]!["Release"] = string.Empty;
        string screen = await ExpectAsync(0, "The oldest release (before 2.1) runs on s3.");
        Assert.StartsWith(
            "WELL as far as an older release reports. Not checked: certificates, disk, memory.", screen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_JSON_format_has_the_verdict_and_the_same_exit_code()
    {
        _cluster["Members"]![3]!["Status"] = "failed";
        RunResult result = await RunAsync("-format=json");
        JsonNode json = JsonNode.Parse(result.Output)!;
        Assert.Equal((1, "degraded"), (result.ExitCode, (string?)json["Status"]));
        Assert.Equal("1 agent has failed: c1.", (string?)Assert.Single(json["Problems"]!.AsArray())!["Symptom"]);
        Assert.Equal(3, json["Servers"]!.AsArray().Count);
    }

    [Fact]
    public async Task Stale_peers_are_shown_as_they_report_themselves()
    {
        Change("s1", """{"Role":"candidate","LastIndex":202}""");
        Change("s2", """{"Role":"unknown"}""");
        _responses["operator/raft/configuration"] =
            (200, """{"Servers":[{"ID":"s1","LastIndex":0},{"ID":"s2","LastIndex":0},{"ID":"s9","LastIndex":0}]}""");
        RunResult result = await RunCommandAsync("operator", "raft", "list-peers", "-stale");
        Assert.Matches("s1 +candidate .* 202 +unknown\n *s2 +unreachable .* unknown +unknown\n *s9 +unknown ", result.Output);
    }

    private static string Server(string name) => $$"""
        {"ID":"{{name}}","Name":"{{name}}","Address":"{{name}}:8300","Role":"{{(name == "s1" ? "leader" : "follower")}}","Voter":true,
         "Healthy":true,"Disk":{"TotalBytes":107374182400,"FreeBytes":53687091200},
         "Memory":{"DataBytes":10485760,"DataBytesMax":104857600},"Peerings":{},"Gateways":{} }
        """;

    private static string Member(string name) => $$"""{"Name":"{{name}}","Status":"alive","Release":"2.1.0"}""";

    private static string InDays(double days) => DateTimeOffset.UtcNow.AddDays(days).ToString("O");

    private void Change(string server, string fields)
    {
        JsonNode changed = _cluster["Servers"]!.AsArray().Single(one => (string?)one!["ID"] == server)!;
        foreach ((string name, JsonNode? value) in JsonNode.Parse(fields)!.AsObject())
        {
            changed[name] = value?.DeepClone();
        }
    }

    /// <returns>The screen on one line.</returns>
    private async Task<string> ExpectAsync(int exitCode, string text, params string[] flags)
    {
        RunResult result = await RunAsync(flags);
        string screen = string.Join(' ', result.Output.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));
        Assert.True(result.ExitCode == exitCode && screen.Contains(text, StringComparison.Ordinal), result.ToString());
        return screen;
    }

    private Task<RunResult> RunAsync(params string[] flags) => RunCommandAsync(["status", "-timeout=50s", .. flags]);

    private async Task<RunResult> RunCommandAsync(params string[] arguments)
    {
        await using var agent = new HttpPeer(RespondAsync);
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        var terminal = new Terminal(output, error, () => Stream.Null, _variables.GetValueOrDefault, TimeProvider.System)
        {
            IsOutputTerminal = () => _isTerminal,
        };
        string[] name = [.. arguments.TakeWhile(static argument => !argument.StartsWith('-'))];
        int exitCode = await Task.Factory.StartNew(
            () => CommandLine.Run([.. name, "-http-addr=" + agent.Address, .. arguments.Skip(name.Length)], terminal),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        _ended.TrySetResult();
        return new RunResult(Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()), exitCode);
    }

    private async Task<PeerAnswer> RespondAsync(PeerRequest request)
    {
        string path = request.Target.Split('?')[0]["/v1/".Length..];
        if (path == _hangingPath)
        {
            await _ended.Task;
        }

        if (!_responses.TryGetValue(request.Target["/v1/".Length..].TrimEnd('='), out (int Status, string Body) response))
        {
            response = _responses.GetValueOrDefault(path, (200, _cluster.ToJsonString()));
        }

        (int status, string body) = _firstResponses.TryRemove(path, out (int, string) first) ? first : response;
        return new PeerAnswer(status, _headers, Encoding.UTF8.GetBytes(body));
    }
}
