using System.Text;

namespace K8sConsul.Cli.Tests.MeshCommands;

/// <summary><c>config</c>, <c>intention</c> and <c>connect expose</c>. Each test uses service names of its own.</summary>
[Tier(Tier.Ci)]
public sealed class MeshCommandTests(CurrentCommandTests.Server server) : IClassFixture<CurrentCommandTests.Server>
{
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
        await ExpectAsync("config list -kind service-resolver", 0, "^shop$");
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
    [Tier(Tier.Full)]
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
        await ExpectAsync("intention check -explain -path /%zz ui api", 1, "status 400");
        await ExpectAsync("intention check -explain peer:west/ui api", 1, @"peer:west/ui => api \(deny\)");
        await ExpectAsync("intention check -header x ui api", 2, "Name: value");
        await ExpectAsync("config delete -kind service-intentions -name api -cas -modify-index 1", 1, "not deleted");
        await ExpectAsync("intention create -replace ui api", 0, "Created");
        await ExpectAsync("intention delete peer:west/ui api", 0, "deleted");
        await ExpectAsync("intention match api", 0, @"^ui => api \(allow\)$");
    }

    [Theory]
    [InlineData("config write -", 1, "^Failed to decode config entry input: Payload does not contain a kind", "name = \"a\"")]
    [InlineData("config write -", 1, "invalid config key \"foo\"", "kind = \"mesh\" foo = 1")]
    [InlineData("config write -", 1, "^Failed to decode", "kind = {")]
    [InlineData("config write -modify-index 3 -", 1, "without -cas", "kind = \"mesh\"")]
    [InlineData("config write missing.hcl", 1, "^Failed to load data: Failed to read file")]
    [InlineData("config list", 1, "Must specify the -kind parameter")]
    [InlineData("config delete -kind mesh -name mesh -cas", 1, "greater than 0")]
    [InlineData("intention check a", 2, "exactly two arguments")]
    [InlineData("intention create a b -deny", 1, "Must specify two arguments")]
    [InlineData("intention create -allow -deny a b", 1, "Only one of")]
    [InlineData("intention create -deny -file -", 1, "cannot be used with -file")]
    [InlineData("intention create team/a b", 1, "Enterprise")]
    [InlineData("connect expose -service a -ingress-gateway g -port 4294967297", 1, "between 1 and 65535")]
    public Task Mistakes_are_explained(string command, int code, string error, string input = "") =>
        ExpectAsync(command, code, error, input);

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
}
