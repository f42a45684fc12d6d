using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using K8sConsul.Cli.Commands.Troubleshoot;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Tests.MeshCommands;

/// <summary>The commands of the service mesh. Each test uses service names of its own.</summary>
[CiTier]
public sealed class MeshCommandTests(MeshCommandTests.Server server) : IClassFixture<MeshCommandTests.Server>
{
    private AgentProcess _agent = server.Agent;
    private int _port = server.Agent.HttpPort;

    [Fact]
    public async Task Config_entries_are_written_read_listed_and_deleted()
    {
        const string Entry = """
            kind = "service-resolver"
            name = "shop"
            connect_timeout = "3s"
            subsets { v1 { only_passing = true } v2 {} }
            """;
        await ExpectAsync("config write -cas -", 0, "^Config entry written: service-resolver/shop$", Entry);
        await ExpectAsync("config write -cas -", 1, "^Config entry not updated: service-resolver/shop$", Entry);
        string read = await ExpectAsync("config read -kind service-resolver -name shop", 0, "\n    \"ConnectTimeout\": \"3s\",\n");
        await ExpectAsync("config write -", 0, "written", read);
        await ExpectAsync("config list -kind service-resolver", 0, "(?m)^shop$");
        await ExpectAsync("config delete -filename -", 0, "^Config entry deleted: service-resolver/shop$", Entry);
        await ExpectAsync("config read -kind service-resolver -name shop", 1, "^Error reading config entry service-resolver/shop: .* 404");
    }

    [Fact]
    public async Task Intentions_are_created_replaced_and_deleted()
    {
        await ExpectAsync("intention create -meta a=b web default/db", 0, @"^Created: web => db \(allow\)$");
        await ExpectAsync("intention create web db", 1, "duplicate intention found: ALLOW default/web => default/db");
        await ExpectAsync("intention get web db", 0, @"^Source:       web\n.*db\n.*allow\nID: .*\nMeta\[a]:      b\nCreated At: .* UTC$");
        await ExpectAsync("intention create -file -", 0, "Created", """{"SourceName":"*","DestinationName":"db","Action":"deny"}""");
        await ExpectAsync("intention match db", 0, @"^web => db \(allow\)\n\* => db \(deny\)$");
        await ExpectAsync("intention list", 0, "web +allow +db +9");
        await ExpectAsync("intention check web db", 0, "^Allowed$");
        await ExpectAsync("intention check -explain other db", 1, @"^Denied\nReason: intention \* => db \(deny\)$");
        await ExpectAsync("intention check -explain web other", 0, "no intention matches; the default is allow");
        await ExpectAsync("intention create -replace -deny web db", 0, "Created");
        await ExpectAsync("intention check web db", 1, "^Denied$");
        await ExpectAsync("intention delete web db", 0, @"^Intention deleted\.$");
        await ExpectAsync("intention get web db", 1, "not found");
    }

    [Fact]
    public async Task Expose_keeps_other_listeners_and_never_overrides_a_deny()
    {
        const string Expose = "connect expose -ingress-gateway edge ";
        await ExpectAsync(Expose + "-service a -port 1", 0, "Successfully set up intention for \"edge\" -> \"a\"");
        await ExpectAsync(Expose + "-service a -port 1", 0, "(?s)^Updating service.*Intention already exists");
        await ExpectAsync(Expose + "-service b -port 1 -protocol http", 1, "conflicting protocol \"tcp\"");
        await ExpectAsync("intention create -deny edge b", 0, "Created");
        await ExpectAsync(Expose + "-service b -port 2", 1, "An intention denies");
        await ExpectAsync("config read -kind ingress-gateway -name edge", 0, "(?s)\"a\".*\"b\"");
    }

    [Fact]
    [FullTier(Part.Mesh)]
    public async Task The_commands_work_against_Consul_1_8()
    {
        await using var real = new AgentProcess("real", server.PathOf("real"), "-dev", "-grpc-port=-1")
        {
            Executable = RealConsulProgram.Locate(),
        };
        await real.StartWithLeaderAsync();
        _port = real.HttpPort;
        await ExpectAsync("intention list", 2, "There are no intentions");
        await Config_entries_are_written_read_listed_and_deleted();
        await Intentions_are_created_replaced_and_deleted();
        await Expose_keeps_other_listeners_and_never_overrides_a_deny();
    }

    [Fact]
    public async Task Check_explains_a_request()
    {
        await ExpectAsync("config write -", 0, "written", """{"Kind":"service-defaults","Name":"api","Protocol":"http"}""");
        await ExpectAsync("config write -", 0, "written", """
            kind = "service-intentions"
            name = "api"
            sources {
              name = "ui"
              permissions { action = "allow" http { methods = ["post"] header { name = "x-role" exact = "root" } } }
              permissions { action = "deny" http { path_prefix = "/admin" } }
            }
            sources { name = "ui" peer = "west" action = "deny" }
            """);
        await ExpectAsync("intention check -explain ui api", 1, "allows only HTTP requests");
        await ExpectAsync("intention check -explain -path /%61dmin ui api", 1, @"GET /admin\nReason: Permissions\[1].*\nRule: .*/admin");
        await ExpectAsync("intention check -path /admin -method POST -header X-Role:root ui api", 0, "^Allowed$");
        await ExpectAsync("intention check -explain -path /other ui api", 0, "no permission .* the default is allow");
        await ExpectAsync("intention check -explain -path /Admin ui api", 1, @"Permissions\[1].*may take the request");
        await ExpectAsync("config write -", 0, "written", """{"Kind":"proxy-defaults","Name":"global","Config":{"exact_guards":true}}""");
        await ExpectAsync("intention check -path /Admin ui api", 0, "^Allowed$");
        await ExpectAsync("config delete -kind proxy-defaults -name global", 0, "deleted");
        await ExpectAsync("intention check -explain -path /%zz ui api", 1, "status 400");
        await ExpectAsync("intention check -explain peer:west/ui api", 1, @"peer:west/ui => api \(deny\)");
        await ExpectAsync("intention check -header x ui api", 2, "Name: value");
        await ExpectAsync("config delete -kind service-intentions -name api -cas -modify-index 1", 1, "not deleted");
        await ExpectAsync("intention create -replace ui api", 0, "Created");
        await ExpectAsync("intention delete peer:west/ui api", 0, "deleted");
        await ExpectAsync("intention match api", 0, @"^ui => api \(allow\)$");
    }

    [Theory]
    [InlineData("allow /public", false, "other paths open. .* is allow.\n")]
    [InlineData("allow /public", true, "other paths open. .* is allow, and not the wildcard deny")]
    [InlineData("deny /admin", true, "other paths open")]
    [InlineData("deny /admin", false, "written: [^ ]*$")]
    [InlineData("allow /public,deny /", true, "written: [^ ]*$")]
    public async Task Write_warns_of_permissions_that_leave_other_paths_open(string rules, bool wildcardDeny, string pattern)
    {
        IEnumerable<string> permissions = rules.Split(',').Select(rule => rule.Split(' '))
            .Select(rule => $$"""permissions { action = "{{rule[0]}}" http { path_prefix = "{{rule[1]}}" } }""");
        await WriteAsync("""kind = "service-defaults" name = "docs" protocol = "http" """);
        await ExpectAsync("config write -", 0, pattern, $$"""
            kind = "service-intentions"
            name = "docs"
            sources { name = "ui" {{string.Join(' ', permissions)}} }
            sources { name = "{{(wildcardDeny ? "*" : "other")}}" action = "deny" }
            """);
    }

    [Fact]
    public async Task Troubleshoot_leads_from_one_fault_to_the_next()
    {
        const string Command = "troubleshoot upstream front back";
        await ExpectAsync(Command, 1, "First thing to fix: front: no such service");
        await RegisterAsync("front", proxy: null);
        await ExpectAsync(Command, 1, "to fix: front: registered without a sidecar");
        await RegisterAsync("front", """{"Upstreams":[{"DestinationName":"bakc","LocalBindPort":1}]}""");
        await ExpectAsync(Command, 1, "to fix: 1 of 1 sidecars of front have no upstream back\n.*which has bakc");
        await RegisterAsync("front", """{"Upstreams":[{"DestinationName":"back","LocalBindPort":1}]}""");
        await ExpectAsync(Command, 1, "to fix: back in dc1: no such service");
        await RegisterAsync("back", "{}", "critical");
        await ExpectAsync(Command, 1, "to fix: back in dc1: 0 of 1 instances healthy\nThe check \"ttl\" of back on elsewhere is critical");
        await RegisterAsync("back", """{"Config":{"protocol":"grpc"}}""");
        await ExpectAsync("intention create -deny front back", 0, "Created");
        await ExpectAsync(Command, 1, "to fix: front may not call back: .*\n.*intention create -replace front back");
        await ExpectAsync("intention create -replace front back", 0, "Created");
        await ExpectAsync(Command, 0, "First thing to check: front sends tcp, but a sidecar of back expects grpc");
        await WriteAsync("""kind = "service-defaults" name = "back" protocol = "grpc" """);
        await ExpectAsync(Command, 0, "(?s)^(ok [^\n]*\n){6}\nNothing to fix in the catalog.\nNot checked: .*Proxy-Status");

        const string Resolver = """kind = "service-resolver" name = "back" default_subset = "v2" """
            + """subsets { v1 {} v2 { filter = "Service.Port == 2" } } """;
        await WriteAsync(Resolver);
        await ExpectAsync(Command, 1, @"to fix: back \(subset v2\) in dc1: no instance matches the subset's filter");
        await WriteAsync(Resolver + """failover { "*" { service_subset = "v1" } }""");
        await ExpectAsync(Command, 0, @"Calls can work. First thing to check: back \(subset v2\)");
    }

    [Fact]
    public async Task Troubleshoot_tells_what_stops_all_calls_from_what_stops_none()
    {
        const string Command = "troubleshoot upstream till stock";
        await RegisterAsync("till", """{"Upstreams":[{"DestinationName":"stock","LocalBindPort":1}]}""");
        await RegisterAsync("stock", """{"Config":{"envoy_public_listener_json":"{}"}}""");
        await ExpectAsync(Command, 1, "to fix: a sidecar of stock denies all callers");

        await RegisterAsync("stock", "{}");
        await WriteAsync("""kind = "service-defaults" name = "stock" protocol = "http" """);
        await WriteAsync("""kind = "service-defaults" name = "canary" protocol = "http" """);
        await WriteAsync("""kind = "service-splitter" name = "stock" splits = [{ weight = 100 }, { weight = 0, service = "canary" }]""");
        await ExpectAsync(Command, 0, "Calls can work. First thing to check: canary in dc1: no such service");

        await WriteAsync("""
            kind = "service-intentions"
            name = "stock"
            sources {
              name = "till"
              permissions { action = "deny" http { path_prefix = "/" } }
              permissions { action = "allow" http { path_prefix = "/public" } }
            }
            """);
        await ExpectAsync(Command, 1, "to fix: till may not call stock: .* allows no request");
    }

    [Fact]
    public async Task Troubleshoot_draws_no_conclusion_from_a_part_of_the_catalog()
    {
        string folder = Directory.CreateTempSubdirectory("k8sconsul-").FullName;
        const string Acl = """-hcl=acl { enabled = true default_policy = "allow" }""";
        await using (var agent = new AgentProcess("n1", folder, "-dev", Acl) { Executable = Runs.OurProgram })
        {
            await agent.StartWithLeaderAsync();
            _agent = agent;
            _port = agent.HttpPort;
            string root = "-token=" + SecretOf(await ExpectAsync("acl bootstrap", 0, "SecretID"));
            await ExpectAsync($"acl policy create {root} -name part -rules -", 0, "part", """node "hidden" { policy = "deny" }""");
            string part = "-token=" + SecretOf(await ExpectAsync($"acl token create {root} -policy-name part", 0, "SecretID"));
            await RegisterAsync("web", """{"Mode":"transparent"}""");
            await RegisterAsync("api", "{}", node: "hidden");
            await ExpectAsync($"troubleshoot upstream {part} web api", 2, "the token cannot see all instances of api");

            await RegisterAsync("api", "{}", "critical");
            await ExpectAsync($"troubleshoot upstream {root} web api", 0, "1 of 2 instances healthy");
            await ExpectAsync($"troubleshoot upstream {part} web api", 2, "the token cannot see all instances of api");
        }

        Directory.Delete(folder, recursive: true);

        static string SecretOf(string output) => Regex.Match(output, @"SecretID: +(\S+)").Groups[1].Value;
    }

    [Fact]
    public async Task Troubleshoot_knows_transparent_proxies_and_gateways()
    {
        await RegisterAsync("clear", """{"Mode":"transparent"}""");
        await RegisterAsync("store", "{}");
        await WriteAsync("""kind = "service-resolver" name = "alias" redirect { service = "store" }""");
        await ExpectAsync("troubleshoot upstream clear alias", 0, "(?s)transparent proxy.*alias leads to store in dc1.*Nothing to fix");
        await ExpectAsync("intention create -deny clear alias", 0, "Created");
        await ExpectAsync("troubleshoot upstream clear alias", 1, "to fix: clear may not call alias");

        await RegisterAsync("door", proxy: null, kind: "ingress-gateway");
        await ExpectAsync("troubleshoot upstream door store", 1, "to fix: no listener of door has store");
        await ExpectAsync("connect expose -ingress-gateway door -service store -port 3", 0, "Successfully");
        await ExpectAsync("troubleshoot upstream door store", 0, "(?s)serves store on port 3.*Nothing to fix");
    }

    [Fact]
    public async Task Troubleshoot_follows_the_routes_of_an_API_gateway()
    {
        await RegisterAsync("portal", proxy: null, kind: "api-gateway");
        await RegisterAsync("wiki", "{}");
        await ExpectAsync("troubleshoot upstream portal wiki", 1, "to fix: there is no api-gateway entry portal");
        await WriteAsync("""kind = "api-gateway" name = "portal" listeners = [{ name = "web", port = 80, protocol = "http" }]""");
        await ExpectAsync("troubleshoot upstream portal wiki", 1, "to fix: no route of portal leads to wiki");
        await WriteAsync("""
            kind = "api-gateway" name = "portal"
            listeners = [{ name = "web", port = 80, protocol = "http", override = { ExternalAuth = { service = "wiki", path = "/" } } }]
            """);
        await ExpectAsync("troubleshoot upstream portal wiki", 0, "(?s)asks wiki to authorize requests on port 80.*Nothing to fix");
        await WriteAsync("""kind = "http-route" name = "pages" parents { name = "portal" } rules { services { name = "wiki" } }""");
        await ExpectAsync("troubleshoot upstream portal wiki", 0, "(?s)serves wiki on port 80, by the route pages.*Nothing to fix");
        await RegisterAsync("portal", proxy: null, "warning", kind: "api-gateway");
        await ExpectAsync("troubleshoot upstream portal wiki", 0, "to check: portal: .*\n.* is warning");
        await RegisterAsync("portal", proxy: null, "critical", kind: "api-gateway");
        await ExpectAsync("troubleshoot upstream portal wiki", 1, "to fix: portal: 0 of 1 instances healthy");
    }

    [Fact]
    public async Task A_write_and_a_deletion_warn_of_rules_without_effect_and_succeed()
    {
        const string Route = """
            kind = "http-route" name = "till" parents { name = "counter" }
            rules { services { name = "till" } filters { jwt { providers { name = "badge" } } } }
            """;
        await WriteAsync("""kind = "jwt-provider" name = "badge" JSONWebKeySet { remote { uri = "https://id.test/keys" } }""");
        await ExpectAsync("config write -", 0, "written: http-route/till\nWarning: The entry http-route/till is not bound to", Route);
        await WriteAsync("""kind = "api-gateway" name = "counter" listeners = [{ name = "web", port = 80, protocol = "http" }]""");
        await ExpectAsync("config write -", 0, "^Config entry written: http-route/till$", Route);
        await ExpectAsync("config delete -kind jwt-provider -name badge", 0, "Warning: The entry http-route/till cannot verify tokens");

        await Eventually.TrueAsync(
            "the leader's findings name the route",
            async () => (await _agent.Http.GetStringAsync("/v1/operator/findings")).Contains("http-route/till", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Troubleshoot_finds_a_gateway_that_removes_the_token_which_the_sidecar_requires()
    {
        const string Provider = """kind = "jwt-provider" name = "pass" JSONWebKeySet { remote { uri = "https://id.test/keys" } }""";
        const string Jwt = """jwt { providers { name = "pass" } }""";
        await RegisterAsync("lobby", proxy: null, kind: "api-gateway");
        await RegisterAsync("safe", "{}");
        await WriteAsync("""kind = "service-defaults" name = "safe" protocol = "http" """);
        await WriteAsync(Provider);
        await WriteAsync("""kind = "api-gateway" name = "lobby" listeners = [{ name = "web", port = 80, protocol = "http" }]""");
        await WriteAsync($$"""kind = "service-intentions" name = "safe" {{Jwt}} sources { name = "lobby" action = "allow" }""");
        await WriteRouteAsync(string.Empty);
        await ExpectAsync("troubleshoot upstream lobby safe", 0, "Nothing to fix");
        await WriteRouteAsync("""headers { remove = ["authorization"] }""");
        await ExpectAsync("troubleshoot upstream lobby safe", 1, "to fix: the route safe removes the JWT of pass.*\n.*Remove");
        await WriteRouteAsync(Jwt);
        await ExpectAsync("troubleshoot upstream lobby safe", 1, "to fix: the route safe removes the JWT of pass.*\n.*Forward = true");
        await WriteAsync(Provider + """ locations { header { name = "Authorization" value_prefix = "Bearer " forward = true } }""");
        await ExpectAsync("troubleshoot upstream lobby safe", 0, "Nothing to fix");

        Task WriteRouteAsync(string filters) => WriteAsync($$"""
            kind = "http-route" name = "safe" parents { name = "lobby" } rules { services { name = "safe" } filters { {{filters}} } }
            """);
    }

    [Fact]
    public async Task Troubleshoot_shows_the_ejected_instances_of_this_upstream()
    {
        const string Command = "troubleshoot upstream kiosk depot";
        await RegisterAsync("kiosk", """{"Upstreams":[{"DestinationName":"depot","LocalBindPort":1}]}""");
        await RegisterAsync("depot", "{}");
        await ReportAsync("""
            {"Kind":"connect-proxy","Service":"kiosk","Instance":"1","Jobs":[
              {"Name":"ejection","Subject":"depot","Service":"depot","Lasting":true,"Streak":1,"Seconds":5,"Error":"10.0.0.1:80 (hangs)"},
              {"Name":"ejection","Subject":"other","Service":"other","Lasting":true,"Streak":1,"Seconds":5,"Error":"10.0.0.2:80 (fails)"}]}
            """);

        await Eventually.TrueAsync(
            "the report reaches the leader",
            async () => (await ExpectAsync(Command, 0, ".")).Contains("leaves out", StringComparison.Ordinal));
        string printed = await ExpectAsync(Command, 0, @"the proxy of kiosk.* leaves out instances of depot: 10\.0\.0\.1:80 \(hangs\)");
        Assert.DoesNotContain("10.0.0.2", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Troubleshoot_fails_if_the_caller_reports_that_its_calls_fail()
    {
        const string Command = "troubleshoot upstream booth annex";
        await RegisterAsync("booth", """{"Upstreams":[{"DestinationName":"annex","LocalBindPort":1}]}""");
        await RegisterAsync("annex", "{}");
        await ReportAsync("""
            {"Kind":"connect-proxy","Service":"booth","Instance":"1","Jobs":[
              {"Name":"upstream","Subject":"annex","Service":"annex","Failed":9,"Streak":9,"Seconds":20,"Error":"connection refused"}]}
            """);

        // The agent knows the report at once, and the leader some seconds later.
        await ExpectAsync(Command, 1, "(?s)First thing to fix: A proxy cannot deliver.*9 of 9 failed.*connection refused.*firewalls");
    }

    [Fact]
    public async Task Troubleshoot_warns_if_the_application_fails_most_calls_of_this_caller()
    {
        await RegisterAsync(
            "stall", """{"Upstreams":[{"DestinationName":"vat","LocalBindPort":1},{"DestinationName":"bin","LocalBindPort":2}]}""");
        await RegisterAsync("vat", "{}");
        await RegisterAsync("bin", "{}");
        await ReportAsync("""
            {"Kind":"connect-proxy","Service":"stall","Instance":"1","Traffic":[
              {"Key":{"Source":"stall","Destination":"vat"},"Seconds":60,"Succeeded":1,"ApplicationErrors":19},
              {"Key":{"Source":"stall","Destination":"bin"},"Seconds":60,"Succeeded":19,"ApplicationErrors":1}]}
            """);

        await Eventually.TrueAsync(
            "the report reaches the leader",
            async () => (await ExpectAsync("troubleshoot upstream stall vat", 0, ".")).Contains("WARN", StringComparison.Ordinal));
        await ExpectAsync("troubleshoot upstream stall vat", 0, "to check: 19 of the 20 calls of stall .* got an application error");
        await ExpectAsync("troubleshoot upstream stall bin", 0, "Nothing to fix");
    }

    [Fact]
    public async Task Troubleshoot_expects_no_instance_of_a_destination()
    {
        await RegisterAsync("courier", """{"Mode":"transparent"}""");
        await RegisterAsync("outlet", proxy: null, kind: "terminating-gateway");
        await WriteAsync("""kind = "service-defaults" name = "maps" destination { addresses = ["maps.test"], port = 443 }""");
        await WriteAsync("""kind = "terminating-gateway" name = "outlet" services { name = "maps" }""");

        await ExpectAsync("troubleshoot upstream courier maps", 0, "behind the terminating gateway outlet: a destination");
    }

    [Fact]
    public async Task Troubleshoot_looks_behind_a_terminating_gateway_and_at_a_peering()
    {
        const string Upstreams = """
            {"Upstreams":[
              {"DestinationName":"ledger","LocalBindPort":1},{"DestinationName":"rates","DestinationPeer":"bank","LocalBindPort":2}]}
            """;
        await RegisterAsync("teller", Upstreams);
        await RegisterAsync("exit", proxy: null, kind: "terminating-gateway");
        await WriteAsync("""kind = "terminating-gateway" name = "exit" services { name = "ledger" }""");
        await ExpectAsync("troubleshoot upstream teller ledger", 1, "to fix: ledger in dc1, behind the terminating gateway exit: no instance");
        await RegisterAsync("ledger", proxy: null, kind: "");
        await ExpectAsync("troubleshoot upstream teller ledger", 0, "behind the terminating gateway exit: 1 of 1 instances healthy");
        await WriteAsync("""kind = "terminating-gateway" name = "exit" services { name = "ledger" sni = "ledger.test" }""");
        await ExpectAsync("troubleshoot upstream teller ledger", 1, "to fix: ledger .*: not served\n.*it has no CAFile");
        await ExpectAsync("troubleshoot upstream teller rates", 1, "(?s)the peer bank decides.*to fix: there is no peering bank");
        await ExpectAsync("peering generate-token -name bank", 0, ".");
        await ExpectAsync("troubleshoot upstream teller rates", 1, "to fix: the peering bank is PENDING");
    }

    [Theory]
    [InlineData("ACTIVE", null)]
    [InlineData("FAILING", "the peering east is FAILING")]
    [InlineData("TERMINATED", "the peering east is TERMINATED")]
    public void Troubleshoot_names_the_state_of_a_peering(string state, string? text) =>
        Assert.Equal(text, GatewayCheck.CheckState(new() { Name = "east", State = state })?.Text);

    [Theory]
    [InlineData("2", "passing", "the mesh gateways of api: 1 of 1 instances healthy")]
    [InlineData("2", "critical", "the mesh gateways of api: 0 of 1 instances healthy")]
    [InlineData("0", "critical", "api: no healthy instance behind the peer's gateways")]
    public void Troubleshoot_tells_the_gateways_of_a_peer_from_its_instances(string healthyInstances, string status, string text)
    {
        var gateway = new ServiceEntry
        {
            Service = new() { Meta = new() { [PeerMeta.HealthyInstances] = healthyInstances } },
            Checks = [new() { Status = status }],
        };

        Finding finding = GatewayCheck.CheckExport("api", [gateway]);

        Assert.Equal(text, finding.Text);
        Assert.Equal(status == "critical", finding.Fix.StartsWith("Run `consul status` in the peer", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("true", "pretty", 0, "^Ready")]
    [InlineData("false", "pretty", 2, "draining")]
    [InlineData("false", "json", 2, "draining")]
    public async Task The_exit_code_of_a_proxy_status_says_whether_it_is_ready(string ready, string format, int code, string text)
    {
        using var admin = new TcpListener(IPAddress.Loopback, 0);
        admin.Start();
        Task<string> command =
            ExpectAsync($"connect proxy status -admin-addr {admin.LocalEndpoint} -interval 0s -format {format}", code, text);

        using TcpClient client = await admin.AcceptTcpClientAsync().InTimeAsync();
        using var request = new StreamReader(client.GetStream());
        Assert.StartsWith("GET /status", await request.ReadLineAsync());
        string body = $$"""{"Ready":{{ready}},"NotReadyReason":"draining"}""";
        await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n{body}"));

        await command;
    }

    [Theory]
    [InlineData("troubleshoot upstream a", 2, "exactly two service names")]
    [InlineData("troubleshoot upstream a *", 2, "exactly two service names")]
    [InlineData("connect proxy status -admin-addr nowhere", 1, "missing port")]
    [InlineData("connect proxy status -admin-addr http://127.0.0.1:20600", 1, "is not a host name or an IP address")]
    [InlineData("connect proxy status -admin-addr nowhere -interval -1s", 1, "between 0s and 1h")]
    [InlineData("connect proxy explain -admin-addr nowhere http://a", 1, "missing port")]
    [InlineData("connect proxy explain", 1, "Expected one URL")]
    [InlineData("config write -", 1, "^Failed to decode config entry input: Payload does not contain a kind", "name = \"a\"")]
    [InlineData("config write -", 1, "invalid config key \"foo\"", "kind = \"mesh\" foo = 1")]
    [InlineData("config write -", 1, "^Failed to decode", "kind = {")]
    [InlineData("config write -modify-index 3 -", 1, "without -cas", "kind = \"mesh\"")]
    [InlineData("config write missing.hcl", 1, "^Failed to load data: Failed to read file")]
    [InlineData("config read", 1, "Must specify the -kind parameter")]
    [InlineData("config delete -kind mesh -name mesh -cas", 1, "greater than 0")]
    [InlineData("intention check a", 2, "exactly two arguments")]
    [InlineData("intention create a b -deny", 1, "Must specify two arguments")]
    [InlineData("intention create -allow -deny a b", 1, "Only one of")]
    [InlineData("intention create -deny -file -", 1, "cannot be used with -file")]
    [InlineData("intention create team/a b", 1, "Enterprise")]
    [InlineData("connect expose -service a -ingress-gateway g -port 4294967297", 1, "between 1 and 65535")]
    public Task Mistakes_are_explained(string command, int code, string error, string input = "") =>
        ExpectAsync(command, code, error, input);

    private Task<string> WriteAsync(string entry) => ExpectAsync("config write -", 0, "written", entry);

    private async Task ReportAsync(string json)
    {
        using var report = new StringContent(json);
        using HttpResponseMessage response = await _agent.Http.PutAsync("/v1/agent/connect/report", report);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Registers an instance in the catalog, as a sidecar of the service if it has a <paramref name="proxy"/>.</summary>
    private async Task RegisterAsync(string name, string? proxy, string status = "passing", string kind = "", string node = "elsewhere")
    {
        var service = new JsonObject { ["ID"] = name, ["Service"] = name, ["Port"] = 1, ["Kind"] = kind };
        if (proxy is not null)
        {
            service["Kind"] = "connect-proxy";
            service["Service"] = name + "-sidecar-proxy";
            service["Proxy"] = JsonNode.Parse(proxy);
            service["Proxy"]!["DestinationServiceName"] = name;
        }

        var check = new { CheckID = name, Name = "ttl", ServiceID = name, Status = status };
        using var body = new StringContent(
            JsonSerializer.Serialize(new { Node = node, Address = "127.0.0.1", Service = service, Check = check }));
        using HttpResponseMessage response = await _agent.Http.PutAsync("/v1/catalog/register", body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task<string> ExpectAsync(string command, int code, string pattern, string input = "")
    {
        using var output = new MemoryStream();
        using var source = new MemoryStream(Encoding.UTF8.GetBytes(input));
        var terminal = new Terminal(
            output, output, () => source, name => name == "CONSUL_HTTP_ADDR" ? $"127.0.0.1:{_port}" : null, TimeProvider.System);
        int actual = await Task.Factory.StartNew(
            () => CommandLine.Run(command.Split(' '), terminal),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        string printed = Encoding.UTF8.GetString(output.ToArray());
        Assert.True(code == actual, $"{command} exited with {actual}: {printed}");
        Assert.Matches(pattern, printed);
        return printed;
    }

    public sealed class Server : IAsyncLifetime
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-").FullName;

        public Server() => Agent = new AgentProcess("n1", _folder, "-dev");

        public AgentProcess Agent { get; }

        public string PathOf(string name) => Path.Combine(_folder, name);

        public async ValueTask InitializeAsync()
        {
            await Agent.StartWithLeaderAsync();
            await Eventually.TrueAsync("the node is synced", async () =>
                (await Agent.Http.GetStringAsync("/v1/health/service/consul")).Contains("consul-version", StringComparison.Ordinal));
        }

        public async ValueTask DisposeAsync()
        {
            await Agent.DisposeAsync();
            Directory.Delete(_folder, recursive: true);
        }
    }
}
