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
        Assert.All(target.Requests.TakeWhile(request => request != Restore), request => Assert.Matches("of-target$", request));
        Assert.All(target.Requests.SkipWhile(request => request != Restore).Skip(1), request => Assert.Matches("of-source$", request));
        Assert.Contains(Restore, target.Requests);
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
    public async Task Each_loss_is_accepted_by_its_own_ID()
    {
        string[] state = ["77 {}", "78 {}"];
        await using var source = new ScriptedServer(isOurs: false, state, state, state, state);
        await using var target = new ScriptedServer(isOurs: true, [], []);

        string listed = await RunAsync("check", 2, "Not everything", "-http-addr=" + source.Address);
        string[] ids = [.. listed.Split('\n').Where(line => line.EndsWith(']')).Select(line => line[(line.LastIndexOf('[') + 1)..^1])];
        await CopyAsync(source, target, 2, $"[{ids[0]}, accepted]", "-accept-loss=" + ids[0], "-accept-loss=outdated");
        Assert.DoesNotContain(Restore, target.Requests);
        await CopyAsync(source, target, 0, "Both sides match", "-accept-loss=" + string.Join(',', ids));
    }

    [Theory]
    [InlineData("kv/", "[{'Key':'k','Value':'dg=='}]", "[{'Key':'k','Value':'dw=='}]", "API: key \"k\": \"Value\"")]
    [InlineData("kv/", "[]", "[]", "not readable with this token: key \"k\"")]
    [InlineData("session/list", "[{'ID':'s','NodeChecks':['a'],'Checks':['b']}]", "[{'ID':'s','NodeChecks':['a']}]", "\"Checks\"")]
    [InlineData("catalog/nodes", "[{'Node':'external'}]", "[]", "API: node \"external\"")]
    [InlineData("acl/roles", "[{'Name':'r','Policies':[{'ID':'p'}]}]", "[{'Name':'r'}]", "API: ACL role \"r\"")]
    [InlineData("config/service-router", "[{'Kind':'service-router','Name':'a'}]", "null", "API: config entry \"service-router/a\"")]
    [InlineData("connect/intentions/check", "{'Allowed':false}", "{'Allowed':true}", "Allowed only by the target")]
    [InlineData("connect/intentions/check", "{'Allowed':true}", "{'Allowed':false}", "Denied only by the target")]
    public async Task Equal_snapshots_do_not_hide_different_responses(string path, string atSource, string atTarget, string expected)
    {
        await using var source = new ScriptedServer(isOurs: false, [Key], [Key]) { Responses = { [path] = atSource } };
        await using var target = new ScriptedServer(isOurs: true, [], [Key]) { Responses = { [path] = atTarget } };

        await CopyAsync(source, target, 2, expected, "-accept-losses");
    }

    [Theory]
    [InlineData("0 {'Node':'n'}", "node \"n\"")]
    [InlineData("0 {'Node':'n','Service':{'ID':'db','Service':'db','Weights':{'Passing':1,'Warning':1}}}", "service \"db\"")]
    [InlineData("12 {'ID':'i','SourceName':'web','DestinationName':'db','Action':'deny'}", "intention \"web => db\"")]
    public async Task Lists_that_hide_an_item_from_the_token_do_not_match(string record, string item)
    {
        string[] state = ["0 {'Node':'n'}", record];
        await using var source = new ScriptedServer(isOurs: false, state, state);
        await using var target = new ScriptedServer(isOurs: true, [], state);

        await CopyAsync(source, target, 2, "not readable with this token: " + item);
    }

    [Fact]
    public async Task The_catalog_of_a_peer_need_not_be_listed()
    {
        string[] state = ["0 {'Node':'far','PeerName':'east'}"];
        await using var source = new ScriptedServer(isOurs: false, state, state);
        await using var target = new ScriptedServer(isOurs: true, [], []);

        await CopyAsync(source, target, 0, "Both sides match", "-accept-losses");
    }

    [Fact]
    public async Task Decisions_are_compared_for_each_spelling_of_a_destination()
    {
        string[] state = ["0 {'Node':'n','Service':{'ID':'db','Service':'db','Weights':{'Passing':1,'Warning':1}}}"];
        const string Intentions = "[{'SourceName':'web','DestinationName':'DB','Action':'deny'}]";
        await using var source = new ScriptedServer(isOurs: false, state, state) { Responses = { ["connect/intentions"] = Intentions } };
        await using var target = new ScriptedServer(isOurs: true, [], ["0 {'Node':'n'}", .. state]);
        target.Responses["connect/intentions"] = Intentions;
        target.Responses["connect/intentions/check?destination=db&source=web"] = "{'Allowed':true}";

        await CopyAsync(source, target, 2, "Allowed only by the target: \"web\" => \"db\"");
    }

    [Fact]
    public async Task Auth_methods_that_the_snapshot_omits_come_from_the_API()
    {
        await using var source = new ScriptedServer(isOurs: false, ["27 {'Name':'a','Type':'jwt'}"]);
        source.Responses["acl/auth-methods"] = "[{'Name':'a'},{'Name':'b'}]";
        source.Responses["acl/auth-method/b"] = "{'Name':'b','Type':'jwt','MaxTokenTTL':'1h30m0s','Config':{'BoundIssuer':'x'}}";

        await RunAsync("check", 0, "2  auth method", "-http-addr=" + source.Address);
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
        Assert.Equal(["GET", "GET", "PUT", "GET", "GET", "PUT", "PUT"], target.Requests.Select(request => request[..3]));
    }

    [Fact]
    public async Task Finish_refuses_before_the_switch_also_with_the_address_of_an_old_server()
    {
        await using var target = new ScriptedServer(isOurs: true, [[]]);
        target.Responses["operator/migration"] = "{'Mode':'relaying','Stage':1,'RemainingClients':[]}";

        await RunAsync("finish", 2, "must keep running", "-http-addr=" + target.Address, "-old-http-addr=" + target.Address);
    }

    [Theory]
    [InlineData(true, "SecretID with -target-token, -target-token-file or CONSUL_TARGET_HTTP_TOKEN.")]
    [InlineData(false, "SecretID with -token, -token-file or CONSUL_HTTP_TOKEN.")]
    public async Task A_hint_names_the_flags_of_the_side_that_refuses(bool isTarget, string hint)
    {
        await using var source = new ScriptedServer(isOurs: false) { Refuses = !isTarget };
        await using var target = new ScriptedServer(isOurs: true) { Refuses = isTarget };

        await CopyAsync(source, target, 1, hint);
    }

    [Theory]
    [InlineData("partition: ")]
    [InlineData("telemetry.circonus_api_token: ")]
    [InlineData("Loss: configuration: enable_debug")]
    public Task All_unsupported_settings_are_listed_at_once(string expected) => RunAsync("check", 2, expected, "-config-only", """
        -hcl=data_dir = "unused", bind_addr = "127.0.0.1", partition = "a"
        telemetry { circonus_api_token = "of-source" }
        enable_debug = true
        """);

    private static Task<string> CopyAsync(
        ScriptedServer source, ScriptedServer target, int exitCode, string expected, params string[] flags) =>
        RunAsync("run", exitCode, expected,
        [
            "-http-addr=" + source.Address, "-token=of-source",
            "-target-http-addr=" + target.Address, "-target-token=of-target", .. flags,
        ]);

    private static async Task<string> RunAsync(string name, int exitCode, string expected, params string[] arguments)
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
        return text;
    }
}
