using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace K8sConsul.Cli.Tests.Status;

/// <summary>What agents and proxies report is shown, each failure has its own cause, and no guess is stated as a fact.</summary>
public sealed partial class StatusCommandTests
{
    private const string LeaderFindings = "operator/findings";
    private const string Overview = "internal/ui/catalog-overview";

    [Theory]
    [InlineData("dns", true, """{"Part":"agent","Node":"c1","Error":"no servers"}""", 1, "Seen at agent c1. Cause: no servers. Next: Fix.")]
    [InlineData("dns", true, """{"Part":"agent","Node":"c1"}""", 1, "dns DEGRADED reported: job")]
    [InlineData("dns", true, """{"Part":"agent","Node":"c1","Seconds":30}""", 1, "Seen at agent c1. It began 30 seconds ago. Next: Fix.")]
    [InlineData("disk", true, """{"Part":"agent","OldestSeconds":30}""", 1, "Work has been unfinished for at least 30 seconds.")]
    [InlineData("dns", false, """{"Part":"agent","Seconds":30,"QuietSeconds":9}""", 0, "The last reported failure was 9 seconds ago.")]
    [InlineData("dns", true, """{"Part":"server","Failed":3,"Succeeded":7,"Seconds":75}""", 1, "3 of 10 failed. It began 75 seconds ago.")]
    [InlineData("mesh", true, """{"Part":"connect-proxy","Node":"c1","Service":"web","Subject":"db"}""", 1, "the proxy of web on c1 (db)")]
    [InlineData("mesh", true, """{"Part":"connect-proxy","Hidden":true}""", 1, "a hidden proxy. Cause: The token may not read the")]
    [InlineData("mesh", true, """{"Part":"connect-proxy","Node":"c1"}""", 1, "Seen at an unregistered proxy on c1.")]
    [InlineData("mesh", true, """{"Part":"x","Service":"a","ProxyId":"1"},{"Part":"x","Service":"a"}""", 1, "the x a [1], the x a.")]
    [InlineData("mesh", true, """{"Part":"connect-proxy","Service":"a","ProxyId":"a-v2-sidecar-proxy"}""", 1, "of a [a-v2-sidecar-proxy].")]
    [InlineData("mesh", true, """{"Part":"connect-proxy","Service":"a","ProxyId":"a-sidecar-proxy"}""", 1, "Seen at the proxy of a.")]
    [InlineData("gateways", true, """{"Part":"api-gateway","Service":"edge"}""", 1, "Seen at the api-gateway edge.")]
    [InlineData("mesh", false, """{"Part":"connect-proxy","Service":"web"}""", 0, "has no problems. Notice: It fails.")]
    [InlineData("later", true, "", 1, "agents DEGRADED")]
    public async Task A_finding_from_reports_is_shown_in_its_part(string area, bool degrades, string cases, int exitCode, string text)
    {
        _responses[LeaderFindings] = Findings(area, degrades, count: 1, cases);
        await ExpectAsync(exitCode, text);
    }

    [Theory]
    [InlineData(true, "tokens unknown only this agent knows the token")]
    [InlineData(false, "tokens unknown the token does not exist")]
    public async Task A_token_that_the_agent_accepts_is_not_said_to_be_missing(bool isAccepted, string text)
    {
        _responses["acl/tokens"] = (403, "ACL not found");
        if (!isAccepted)
        {
            _responses["agent/status"] = (403, "ACL not found");
        }

        await ExpectAsync(1, text);
    }

    [Fact]
    public async Task A_service_that_is_down_comes_after_its_causes_and_before_its_effects()
    {
        _responses[Overview] = (200, """{"Services":[{"Name":"db","Total":1,"Critical":1}]}""");
        IEnumerable<string> findings = new[] { ("upstream", "mesh"), ("proxy-ready", "mesh"), ("leaf-certificate", "certificates") }
            .Append(("rpc", "agents"))
            .Select(static it => $$"""{"Name":"{{it.Item1}}","Area":"{{it.Item2}}","Degrades":true}""");
        _responses[LeaderFindings] = (200, $$"""{"Agents":4,"Findings":[{{string.Join(',', findings)}}]}""");

        JsonArray problems = JsonNode.Parse((await RunAsync("-format=json")).Output)!["Problems"]!.AsArray();

        Assert.Equal(["rpc", "leaf-certificate", "proxy-ready", "service-down", "upstream"], problems.Select(it => (string?)it!["Kind"]));
    }

    [Fact]
    public async Task An_effect_is_listed_below_its_cause_without_advice_and_stays_in_the_list_of_the_JSON_format()
    {
        _responses["status/leader"] = (200, "\"\"");
        Change("s1", """{"Role":"candidate"}""");
        _responses["agent/findings"] = (200, """
            {"Findings":[{"Name":"sync","Degrades":true,"Summary":"It fails.","Advice":"Fix.","Count":1,"Cases":[{"Part":"agent"}]}]}
            """);

        string screen = await ExpectAsync(2, "Effects: - It fails.");
        JsonArray problems = JsonNode.Parse((await RunAsync("-format=json")).Output)!["Problems"]!.AsArray();

        Assert.DoesNotContain("Fix.", screen, StringComparison.Ordinal);
        Assert.Equal([("no-leader", false), ("sync", true)], problems.Select(it => ((string)it!["Kind"]!, (bool)it["IsEffect"]!)));
    }

    [Fact]
    public async Task Each_error_of_a_finding_is_a_problem_and_the_rest_is_counted()
    {
        IEnumerable<string> cases = "aabcd".Select((error, i) => $$"""{"Part":"agent","Node":"n{{i}}","Error":"{{error}}"}""");
        _responses[LeaderFindings] = Findings("dns", degrades: true, count: 40, string.Join(',', cases));
        string screen = await ExpectAsync(1, "has 3 problems. Problem: It fails. Seen at agent n0, agent n1. Cause: a.");
        Assert.Contains("Seen at agent n3. Not listed: 36 more cases. Cause: c.", screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(32, "Seen at agent c1. Not listed: at least 31 more cases.")]
    [InlineData(1, "Seen at agent c1. There may be more cases.")]
    public async Task A_count_from_shortened_reports_is_not_stated_as_the_total(int count, string text)
    {
        _responses[LeaderFindings] = (200, $$"""
            {"Agents":4,"Findings":[{"Name":"dns","Degrades":true,"Count":{{count}},"HasMore":true,"Cases":[{"Part":"agent","Node":"c1"}]}]}
            """);
        await ExpectAsync(1, text);
    }

    [Theory]
    [InlineData(200, """{"Agents":3}""")]
    [InlineData(404, "")]
    [InlineData(500, "rpc error")]
    public async Task What_only_the_agent_knows_counts(int status, string leaders)
    {
        _responses[LeaderFindings] = (status, leaders);
        _responses["agent/findings"] = Findings("agents", degrades: true, count: 1, """{"Part":"agent","Error":"the name is taken"}""");
        await ExpectAsync(1, "Cause: the name is taken.");
    }

    [Theory]
    [InlineData(404, "", "WELL as far as an older release reports. Not checked: clocks, agents, dns, mesh.")]
    [InlineData(404, "", "Not checked: whether other agents can update the catalog")]
    [InlineData(200, """{"Settling":true,"Agents":1}""", "dns ok 1 agent reports so far (the leader is new)")]
    [InlineData(200, """{"Settling":true,"Agents":4}""", "mesh ok no proxy reports tokens")]
    public async Task An_earlier_release_and_a_new_leader_leave_the_exit_code_unchanged(int status, string body, string text)
    {
        _responses[LeaderFindings] = (status, body);
        await ExpectAsync(0, text);
    }

    [Fact]
    public async Task Without_a_leader_its_findings_are_not_awaited()
    {
        _hangingPath = LeaderFindings;
        _responses["status/leader"] = (200, "\"\"");
        Change("s1", """{"Role":"candidate"}""");
        await ExpectAsync(2, "dns unknown there is no leader");
    }

    [Fact]
    public async Task Servers_that_miss_the_first_timeout_are_asked_again()
    {
        _responses[ClusterPath + "?patient=&probe-lost"] = (200, _cluster.ToJsonString());
        Change("s2", """{"Role":"unknown"}""");
        Change("s3", """{"Role":"unknown"}""");
        await ExpectAsync(0, "3 of 3 voters up");
    }

    [Theory]
    [InlineData("status/leader", 200, "\"\"")]
    [InlineData(LeaderFindings, 500, "No cluster leader")]
    public async Task An_election_during_the_command_is_no_alarm(string path, int status, string body)
    {
        _firstResponses[path] = (status, body);
        await ExpectAsync(0, "WELL: datacenter dc1 has no problems.");
    }

    [Fact]
    public async Task An_agent_that_learns_late_of_a_new_leader_gives_no_alarm()
    {
        _responses["status/leader"] = (200, "\"\"");
        await ExpectAsync(0, "WELL: datacenter dc1 has no problems.");
    }

    [Fact]
    public async Task A_removed_server_keeps_its_name()
    {
        _cluster["Servers"]!.AsArray().RemoveAt(2);
        _cluster["Members"]![2] = JsonNode.Parse("""{"Name":"s3","Status":"left","Server":true}""");
        _cluster["Members"]![3] = JsonNode.Parse("""{"Name":"c1","Status":"left"}""");
        await ExpectAsync(1, "Cause: s3 left, or failed and was removed.");
    }

    [Theory]
    [InlineData("2.1.0", false, 1, "It has just started, cannot connect to the servers, or has no token")]
    [InlineData("2.2.0", false, 0, "Notice: 1 agent has not registered")]
    [InlineData("2.2.0", true, 1, "Cause: The agent token of c1 is missing")]
    public async Task A_token_is_blamed_only_for_a_denial(string release, bool isDenied, int exitCode, string text)
    {
        _cluster["Members"]![3]!["Release"] = release;
        _responses["catalog/nodes"] = (200, """[{"Node":"c1"}]""");
        _responses["agent/status"] = (200, new JsonObject { ["NodeName"] = "c1", ["SyncDenied"] = isDenied }.ToJsonString());
        await ExpectAsync(exitCode, text);
    }

    [Theory]
    [InlineData("2.1.0", """,{"Name":"c1","Status":3}""")] // It has restarted.
    [InlineData("2.2.0", "")] // It is new.
    public async Task An_agent_that_the_servers_hear_of_first_is_not_taken_for_hidden(string release, string member)
    {
        foreach (JsonNode? known in _cluster["Members"]!.AsArray())
        {
            known!["Release"] = release;
        }

        string servers = string.Join(',', _servers.Select(static name => $$"""{"Name":"{{name}}","Status":1}"""));
        _responses["agent/members"] = (200, $"[{servers}{member}]");
        await ExpectAsync(0, "agents ok 4 alive");
    }

    [Theory]
    [InlineData(null, 1, "Servers of an older release, which may have one: s2. Next: Run \"consul status\" on s2.")]
    [InlineData("none", 1, "The cluster has not been formed yet.")]
    [InlineData("00000000000000a1", 4, "The cluster has not been formed yet.")]
    [InlineData("00000000000000a1", 1, "waits to be added to a cluster. Servers that have one: s2. Next: Run \"consul status\" on s2.")]
    public async Task An_empty_server_names_the_live_servers_that_have_a_cluster(string? cluster, int status, string text)
    {
        foreach (string name in _servers)
        {
            Change(name, """{"Role":"follower","Voter":false}""");
        }

        string tags = cluster is null ? """{"role":"consul"}""" : $$"""{"role":"consul","cluster":"{{cluster}}"}""";
        _responses["agent/members"] = (200, $$"""[{"Name":"s1","Status":1}, {"Name":"s2","Status":{{status}},"Tags":{{tags}} }]""");
        await ExpectAsync(2, text);
    }

    [Theory]
    [InlineData("2.3.0", "2.3.0", "run \"consul force-leave billing\".")]
    [InlineData("2.3.0", "2.2.0", "run \"consul force-leave billing\" on the leader.")]
    [InlineData("2.2.0", "2.3.0", "wait until the leader has removed its node.")]
    public async Task A_failed_agent_that_only_the_catalog_knows_is_named(string servers, string agent, string advice)
    {
        SetReleases(servers, agent);
        _responses["health/state/critical"] =
            (200, """[{"Node":"billing","CheckID":"serfHealth"},{"Node":"external","CheckID":"ping"}]""");

        string screen = await ExpectAsync(1, "Problem: 1 agent has failed: billing.");

        Assert.Contains(advice, screen, StringComparison.Ordinal);
        Assert.Contains("4 alive, 1 failed", screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2.2.0", "2.2.0", "s3", true, "consul force-leave s3")]
    [InlineData("2.3.0", "2.3.0", "s3", false, "consul force-leave s3")]
    [InlineData("2.3.0", "2.3.0", "id-3", false, "consul operator raft remove-peer -id=id-3")]
    [InlineData("2.2.0", "2.3.0", "s3", false, "consul operator raft remove-peer -id=id-3")]
    [InlineData("2.3.0", "2.2.0", "s3", false, "consul operator raft remove-peer -id=id-3")]
    public async Task A_dead_voter_gets_a_command_that_works(string servers, string agent, string name, bool isMember, string command)
    {
        SetReleases(servers, agent);
        Change("s3", $$"""{"Role":"unknown","Name":"{{name}}","ID":"id-3"}""");
        _responses["health/state/critical"] = (200, name == "s3" ? """[{"Node":"s3","CheckID":"serfHealth"}]""" : "[]");
        _cluster["Members"]![2]!["Status"] = "failed";
        if (!isMember)
        {
            _cluster["Members"]!.AsArray().RemoveAt(2);
        }

        Assert.Contains("has 1 problem.", await ExpectAsync(1, $"run \"{command}\" and add a new server."), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_suspected_agent_is_no_problem_yet()
    {
        _cluster["Members"]![3]!["Suspect"] = true;
        await ExpectAsync(0, "Notice: 1 agent is suspected to have failed: c1.");
    }

    [Theory]
    [InlineData("orders (0 of 2). Cause: The check service:orders on c1 is critical: database refuses")]
    [InlineData("shop (0 of 2). Cause: The check service:shop on c1 is critical: timeout")]
    [InlineData("cache (0 of 2). Cause: A check of each instance's node is critical. The critical checks of nodes are load on c2.")]
    [InlineData("batch (0 of 2). Cause: batch is in maintenance on c1: release")]
    [InlineData("1 service has no healthy instance. Cause: The token may not read the details.")]
    public async Task Each_service_that_is_down_has_its_own_cause(string text)
    {
        string[] names = ["batch", "cache", "orders", "shop", ""];
        IEnumerable<string> services = names.Select(static name => $$"""{"Name":"{{name}}","Total":2,"Critical":2}""");
        _responses[Overview] = (200, $$"""{"Services":[{{string.Join(',', services)}}]}""");
        _responses["health/state/critical"] = (200, """
            [{"Node":"c1","CheckID":"_service_maintenance:batch","ServiceName":"batch","Notes":"release"},
             {"Node":"c1","CheckID":"_service_maintenance:orders","ServiceName":"orders"},
             {"Node":"c1","CheckID":"service:orders","ServiceName":"orders","Output":"database refuses"},
             {"Node":"c1","CheckID":"service:shop","ServiceName":"shop","Output":"timeout"},
             {"Node":"c2","CheckID":"load"}]
            """);
        await ExpectAsync(1, text);
    }

    [Theory]
    [InlineData("web", "Starting", "db", 0, "Notice: 1 service is starting: web (0 of 1).")]
    [InlineData("web", "Maintenance", "db", 0, "Notice: 1 service is in maintenance: web (0 of 1).")]
    [InlineData("", "Maintenance", "db", 0, "in maintenance: a hidden service (0 of 1).")]
    [InlineData("web", "Starting", "WEB", 1, "Problem: 1 service has no healthy instance: web (0 of 1).")]
    [InlineData("web", "Maintenance", "web", 1, "Problem: 1 service has no healthy instance: web (0 of 1).")]
    [InlineData("", "Maintenance", "web", 1, "the token lacks service:read for web")]
    public async Task A_new_service_or_one_in_maintenance_is_a_notice_unless_it_is_asked_for(
        string name, string excuse, string asked, int exitCode, string text)
    {
        _responses[Overview] = (200, $$"""
            {"Services":[{"Name":"db","Total":1},{"Name":"{{name}}","Total":1,"Critical":1,"{{excuse}}":true}]}
            """);
        await ExpectAsync(exitCode, text, "-service=" + asked);
    }

    [Fact]
    public async Task The_notice_about_a_new_service_quotes_its_failing_check()
    {
        _responses[Overview] = (200, """{"Services":[{"Name":"web","Total":1,"Critical":1,"Starting":true}]}""");
        _responses["health/state/critical"] = (200, """[{"Node":"c1","CheckID":"http","ServiceName":"web","Output":"refused"}]""");
        await ExpectAsync(0, "The check http on c1 is critical: refused");
    }

    [Theory]
    [InlineData("web", "web-1", "c1", "Notice: 1 instance is flapping: web-1 on c1.")]
    [InlineData("web", "web-1", "c1", "Run \"consul health -history web\" to see why.")]
    [InlineData("", "", "", "Notice: 1 instance is flapping: a hidden instance.")]
    public async Task A_flapping_instance_is_a_notice(string service, string id, string node, string text)
    {
        _responses[Overview] = (200, $$"""
            {"Services":[{"Name":"db","Total":1}],"Flapping":[{"Service":"{{service}}","ServiceID":"{{id}}","Node":"{{node}}"}]}
            """);
        await ExpectAsync(0, text);
    }

    [Fact]
    public async Task A_service_that_may_be_hidden_is_not_called_absent()
    {
        _responses[Overview] = (200, """{"Services":[{"Name":"","Total":2}]}""");
        await ExpectAsync(1, "services unknown 1 of 1 available; the token lacks service:read for web", "-service=web");
    }

    [Theory]
    [InlineData(true, "NO_COLOR", "", true)]
    [InlineData(true, "NO_COLOR", "1", false)]
    [InlineData(true, "TERM", "dumb", false)]
    [InlineData(false, "TERM", "xterm", false)]
    public async Task Colour_is_for_terminals_and_changes_nothing_else(bool isTerminal, string variable, string value, bool hasColor)
    {
        _cluster["Members"]![3]!["Status"] = "failed";
        string plain = (await RunAsync()).Output;
        _isTerminal = isTerminal;
        _variables[variable] = value;
        string shown = (await RunAsync()).Output;

        Assert.Equal(plain, Regex.Replace(shown, @"\e\[[\d;]+m", string.Empty, RegexOptions.None, Eventually.Timeout));
        string[] colored = ["\e[1;31mDEGRADED\e[0m: ", "\e[1;31mProblem:\e[0m", "  \e[1;31mDEGRADED\e[0m  ", "  \e[1;32mok\e[0m  "];
        Assert.All(colored, text => Assert.Equal(hasColor, shown.Contains(text, StringComparison.Ordinal)));
        string json = (await RunAsync("-format=json")).Output;
        Assert.StartsWith("{", json, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', json);
    }

    private void SetReleases(string servers, string agent)
    {
        _responses["agent/status"] = (200, $$"""{"NodeName":"c1","Datacenter":"dc1","Release":"{{agent}}"}""");
        foreach (string name in _servers)
        {
            Change(name, $$"""{"Release":"{{servers}}"}""");
        }
    }

    private static (int Status, string Body) Findings(string area, bool degrades, int count, string cases) => (200, $$"""
        {"Agents":4,"Findings":[{"Name":"job","Area":"{{area}}","Degrades":{{(degrades ? "true" : "false")}},"Summary":"It fails.",
          "Advice":"Fix.","Count":{{count}},"Cases":[{{cases}}]}]}
        """);
}
