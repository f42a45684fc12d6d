using System.Collections.Concurrent;
using System.Net;
using System.Text;
using K8sConsul.Cli.Commands.Migration;

namespace K8sConsul.Cli.Tests.Migration;

/// <summary>The commands' decisions, against servers that return scripted snapshots.</summary>
public sealed class MigrateCommandTests
{
    private const string Key = "2 {'Key':'k','Value':'v','ModifyIndex':5}";
    private const string Restore = "PUT /v1/snapshot of-target";

    [Fact]
    public async Task Each_side_gets_its_own_token_until_the_restore_replaces_that_of_the_target()
    {
        await using var source = new ScriptedServer(isOurs: false, [Key], [Key]);
        await using var target = new ScriptedServer(isOurs: true, [], [Key]);

        await CopyAsync(source, target, 0, "Both sides match");

        Assert.All(source.Requests, request => Assert.Matches("^GET .* of-source$", request));
        Assert.All(target.Requests.SkipLast(1), request => Assert.EndsWith("of-target", request, StringComparison.Ordinal));
        Assert.Equal([Restore, "GET /v1/snapshot of-source"], target.Requests.TakeLast(2));
    }

    [Theory]
    [InlineData(Key)]
    [InlineData("0 {'Node':'external'}")]
    [InlineData("19 {'ID':'p','Name':'p'}")]
    [InlineData("22 {'Kind':'service-defaults','Name':'a'}")]
    public async Task A_target_with_data_is_replaced_only_on_request(string data)
    {
        await using var source = new ScriptedServer(isOurs: false, [Key], [Key], [Key]);
        await using var target = new ScriptedServer(isOurs: true, [data], [data], [Key]);

        await CopyAsync(source, target, 2, "The target has data");
        Assert.DoesNotContain(Restore, target.Requests);
        await CopyAsync(source, target, 0, "Both sides match", "-overwrite");
    }

    [Theory]
    [InlineData(Key, "2 {'Key':'k','Value':'w','ModifyIndex':5}", "Differs on the target: key \"k\": \"Value\"")]
    [InlineData("2 {'Key':'k','Value':'v','ModifyIndex':6}", Key, "Written: key \"k\"")]
    [InlineData("2 {'Key':'new'}", Key, "Written: key \"k\"\nWritten: key \"new\"")]
    public async Task Differences_after_the_restore_fail_the_copy(string atSource, string atTarget, string expected)
    {
        await using var source = new ScriptedServer(isOurs: false, [Key], [atSource]);
        await using var target = new ScriptedServer(isOurs: true, [], [atTarget]);

        await CopyAsync(source, target, 2, expected);
    }

    [Fact]
    public async Task Losses_need_consent_and_a_weaker_target_is_refused_even_then()
    {
        await using var source = new ScriptedServer(isOurs: false, ["77 {}"], ["77 {}"]);
        await using var target = new ScriptedServer(isOurs: true);

        await CopyAsync(source, target, 2, "-accept-losses");
        target.DefaultPolicy = "allow";
        await CopyAsync(source, target, 2, "Blocker: acl.default_policy differs", "-accept-losses");
        Assert.DoesNotContain(Restore, target.Requests);
    }

    [Fact]
    public async Task Finish_removes_only_nodes_that_are_no_members_and_only_on_request()
    {
        string[] state =
        [
            "0 {'Node':'gone','Check':{'CheckID':'_migration'}}",
            "0 {'Node':'slow','Check':{'CheckID':'_migration'}}", "0 {'Node':'slow','Check':{'CheckID':'serfHealth'}}",
        ];
        await using var target = new ScriptedServer(isOurs: true, state, state);

        await RunAsync("finish", 2, "Missing: node \"gone\"", "-http-addr=" + target.Address);
        await RunAsync("finish", 0, "Removed: node \"gone\"\nJoined: node \"slow\"", "-http-addr=" + target.Address, "-remove-missing");
        Assert.Equal(["GET", "PUT", "GET", "PUT", "PUT"], target.Requests.Select(request => request[..3]));
    }

    [Theory]
    [InlineData("partition: ")]
    [InlineData("telemetry.circonus_api_token: ")]
    [InlineData("Loss: configuration: ports.grpc")]
    public Task All_unsupported_settings_are_listed_at_once(string expected) => RunAsync("check", 2, expected, "-config-only", """
        -hcl=data_dir = "unused", bind_addr = "127.0.0.1", partition = "a"
        telemetry { circonus_api_token = "of-source" }
        ports { grpc = 8502 }
        """);

    private static Task CopyAsync(ScriptedServer source, ScriptedServer target, int exitCode, string expected, params string[] flags) =>
        RunAsync("run", exitCode, expected,
        [
            "-http-addr=" + source.Address, "-token=of-source",
            "-target-http-addr=" + target.Address, "-target-token=of-target", .. flags,
        ]);

    private static async Task RunAsync(string name, int exitCode, string expected, params string[] arguments)
    {
        using var output = new MemoryStream();
        var terminal = new Terminal(output, output, () => Stream.Null, _ => null, TimeProvider.System);
        int code = await Task.Factory.StartNew(
            () => MigrationCommands.Create("migrate " + name, terminal)!.Run(arguments),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).InTimeAsync();

        string text = Encoding.UTF8.GetString(output.ToArray());
        Assert.True(code == exitCode && text.Contains(expected, StringComparison.Ordinal), $"exit code {code}: {text}");
        Assert.DoesNotMatch("of-source|of-target", text);
    }

    private sealed class ScriptedServer : IAsyncDisposable
    {
        private readonly HttpListener _listener = new();
        private readonly CancellationTokenSource _stop = new();
        private readonly Task _serving;

        public ScriptedServer(bool isOurs, params string[][] snapshots)
        {
            _listener.Prefixes.Add(Address + "/");
            _listener.Start();
            _serving = ServeAsync(isOurs, new Queue<string[]>(snapshots));
        }

        public string Address { get; } = $"http://127.0.0.1:{Ports.Take()}";

        public string DefaultPolicy { get; set; } = "deny";

        public ConcurrentQueue<string> Requests { get; } = new();

        public async ValueTask DisposeAsync()
        {
            await _stop.EndAsync(_serving);
            _stop.Dispose();
            _listener.Close();
        }

        private async Task ServeAsync(bool isOurs, Queue<string[]> snapshots)
        {
            while (true)
            {
                HttpListenerContext context = await _listener.GetContextAsync().WaitAsync(_stop.Token);
                string route = $"{context.Request.HttpMethod} {context.Request.Url!.AbsolutePath}";
                Requests.Enqueue($"{route} {context.Request.Headers["X-Consul-Token"]}");
                await context.Request.InputStream.CopyToAsync(Stream.Null, _stop.Token);
                context.Response.Close(route == "GET /v1/snapshot" ? Pack(snapshots.Dequeue()) : Json(route, isOurs), willBlock: true);
            }
        }

        private static byte[] Pack(string[] records)
        {
            using var archive = new MemoryStream();
            Archives.Of(records).Write(archive, DateTimeOffset.UnixEpoch);
            return archive.ToArray();
        }

        private byte[] Json(string route, bool isOurs) => Encoding.UTF8.GetBytes(route switch
        {
            "GET /v1/agent/self" => $$"""
                {"Config":{"Datacenter":"dc1","Server":true},
                 "DebugConfig":{"ACLsEnabled":true,"ACLResolverSettings":{"ACLDefaultPolicy":"{{DefaultPolicy}}"} } }
                """,
            "GET /v1/agent/version" => isOurs ? """{"K8sConsulVersion":"2.1.0"}""" : "{}",
            "GET /v1/catalog/datacenters" => """["dc1"]""",
            _ => "true",
        });
    }
}
