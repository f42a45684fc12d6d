using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using K8sConsul.Cli.Tests.Listings;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.KeyHistory;

/// <summary>The commands for history and expiry on a real agent with ACLs. Each test has a prefix of its own.</summary>
public sealed class HistoryCommandTests(SecuredAgent agent) : IClassFixture<SecuredAgent>
{
    [Fact]
    public async Task A_bad_edit_is_found_with_its_author_and_rolled_back()
    {
        const string Alice = "11111111-0000-0000-0000-0000000000a1";
        await RunAllAsync(
            "kv put edit/port 8000",
            "kv retention set edit/",
            "acl policy create -name=edit -rules=key_prefix{\"edit/\"{policy=\"write\"}}",
            "acl token create -description=alice -policy-name=edit -secret=" + Alice,
            $"kv put -token={Alice} -flags=4 edit/port 9090");

        Assert.Matches(
            @"^Index +Time \(UTC\) +Author +Change +Value\n\d+ +[-\d]+ [:\d]+ +alice \(token \w{8}\) +set +9090\n"
            + @"\d+ +- +- +set earlier +8000\n$",
            await OutputAsync("kv history edit/port"));
        Assert.Contains(
            ")\n@@ -1 +1 @@\n-8000\n+9090\nFlags: 0 before, 4 after.\n\n", await OutputAsync("kv history -diff edit/port"));
        ulong good = await IndexAsync("edit/port", position: 1);
        Assert.Equal("8000\n", await OutputAsync($"kv history -at={good} edit/port"));

        Assert.EndsWith("would change 1 key.\n", await OutputAsync($"kv rollback -dry-run -to={good} edit/port"));
        Assert.Equal("9090\n", await OutputAsync("kv get edit/port"));

        string rolledBack = await OutputAsync($"kv rollback -token={Alice} -to={good} edit/port");
        Assert.StartsWith("Change edit/port\n@@ -1 +1 @@\n-9090\n+8000\nFlags: 4 before, 0 after.\n\nSuccess! ", rolledBack);
        Assert.Equal("8000\n", await OutputAsync("kv get edit/port"));
        Assert.StartsWith("Nothing to roll back", await OutputAsync($"kv rollback -to={good} edit/port"));

        string before = Regex.Match(rolledBack, @"(?<=from index )\d+", RegexOptions.None, Eventually.Timeout).Value;
        await RunAllAsync($"kv rollback -to={before} edit/port");
        Assert.Equal("9090\n", await OutputAsync("kv get edit/port"));
    }

    [Fact]
    public async Task A_token_that_may_only_read_sees_no_former_value()
    {
        const string Reader = "11111111-0000-0000-0000-0000000000a2";
        await RunAllAsync(
            "kv retention set read/",
            "kv put read/password hunter2",
            "kv put read/password new",
            "acl policy create -name=read -rules=key_prefix{\"read/\"{policy=\"read\"}}",
            "acl token create -policy-name=read -secret=" + Reader);
        ulong old = await IndexAsync("read/password", position: 1);

        foreach (string command in new[] { "history", "history -recurse -diff", $"history -at={old}", $"rollback -dry-run -to={old}" })
        {
            RunResult result = await RunAsync($"kv {command} -token={Reader} read/password");
            Assert.Equal("", result.Output);
            Assert.Matches("Permission denied|ACLs (hid|may hide)", result.Error);
        }
    }

    [Fact]
    public async Task A_folder_returns_to_its_former_keys_except_where_it_has_no_history()
    {
        await RunAllAsync("kv retention set tree/", "kv retention set -versions=0 tree/tmp/", "kv put tree/a 1", "kv put tree/b 1");
        ulong good = await IndexAsync("tree/b");
        await RunAllAsync("kv put tree/a 2", "kv put tree/c 2", "kv put tree/tmp/d 2");
        Assert.Contains("history", (await RunAsync("kv delete tree/b")).Error, StringComparison.Ordinal);
        Assert.Matches(@"^Index +Key .*\n\d+ +tree/b .* deleted +-\n$", await OutputAsync("kv history -recurse -deleted tree/"));

        RunResult result = await RunAsync($"kv rollback -recurse -to={good} tree/");

        Assert.Equal("Warning: The keys below \"tree/tmp/\" that have no history are left as they are.\n", result.Error);
        Assert.Equal("tree/a:1\ntree/b:1\ntree/tmp/d:2\n", await OutputAsync("kv get -recurse tree/"));
    }

    [Fact]
    public async Task A_prefix_without_a_slash_warns_of_the_keys_outside_its_folder()
    {
        const string Warning = "Warning: The prefix \"app\" also matches keys outside \"app/\", such as \"apple/k\".\n";
        await RunAllAsync("kv put app 1", "kv put app/k 1");
        Assert.DoesNotContain("outside", (await RunAsync("kv retention set app")).Error, StringComparison.Ordinal);
        await RunAllAsync("kv put apple/k 1");
        ulong good = await IndexAsync("apple/k");
        await RunAllAsync("kv put app/k 2", "kv put apple/k 2");
        string[] commands =
        [
            "retention set", $"rollback -recurse -dry-run -to={good}", $"rollback -recurse -to={good}", "purge -recurse", "delete -recurse",
        ];

        foreach (string command in commands)
        {
            Assert.Contains(Warning, (await RunAsync($"kv {command} app")).Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_rollback_refuses_versions_that_were_dropped_or_purged()
    {
        await RunAllAsync("kv retention set -versions=1 short/", "kv put short/a 1", "kv put short/b secret");
        ulong first = await IndexAsync("short/b");
        await RunAllAsync("kv put short/a 2", "kv put short/a 3", "kv put short/b 2", "kv purge short/b");

        await AssertRefusedAsync($"kv rollback -recurse -to={first} short/", "does not have the state of \"short/a\", \"short/b\"");

        Assert.Equal("short/a:3\nshort/b:2\n", await OutputAsync("kv get -recurse short/"));
        string history = await OutputAsync("kv history -diff short/b");
        Assert.Contains("short/b purged", history, StringComparison.Ordinal);
        Assert.Contains("previous value is not available", history, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", history, StringComparison.Ordinal);
    }

    /// <summary>The first rollback stands for the first transaction of one that has stopped.</summary>
    [Fact]
    public async Task A_rollback_that_has_pushed_out_a_version_is_finished_with_partial()
    {
        await RunAllAsync("kv retention set -versions=1 half/", "kv put half/a 1", "kv put half/b 1");
        ulong first = await IndexAsync("half/b");
        await RunAllAsync("kv put half/a 2", "kv put half/b 2", $"kv rollback -to={first} half/a");
        await AssertRefusedAsync($"kv rollback -recurse -to={first} half/", "-partial");

        RunResult result = await RunAsync($"kv rollback -recurse -partial -to={first} half/");

        Assert.Equal(0, result.ExitCode);
        Assert.Matches("^Warning: Some keys are left as they are.*half/a", result.Error);
        Assert.Equal("half/a:1\nhalf/b:1\n", await OutputAsync("kv get -recurse half/"));
    }

    [Fact]
    public async Task An_index_before_the_rule_is_refused_with_the_earliest_one_that_works()
    {
        await RunAllAsync("kv put early/a 1", "kv retention set early/", "kv put early/a 2");

        RunResult refused = await RunAsync($"kv rollback -recurse -to={await IndexAsync("early/a", position: 1)} early/");

        Assert.Equal(1, refused.ExitCode);
        await RunAllAsync($"kv rollback -recurse -to={refused.Error.Split(' ')[^1].TrimEnd('.', '\n')} early/");
        Assert.Equal("1\n", await OutputAsync("kv get early/a"));
    }

    [Fact]
    public async Task A_rollback_refuses_a_locked_key()
    {
        await RunAllAsync("kv retention set lock/", "kv put lock/a 1");
        ulong first = await IndexAsync("lock/a");
        string session = (string)JsonNode.Parse(await OutputAsync("session list -format=json"))![0]!["ID"]!;
        await RunAllAsync($"kv put -acquire -session={session} lock/a 2");

        await AssertRefusedAsync($"kv rollback -to={first} lock/a", "holds a lock on \"lock/a\"");

        Assert.Equal("2\n", await OutputAsync("kv get lock/a"));
    }

    [Fact]
    public async Task A_folder_is_rolled_back_around_a_held_lock_and_without_the_key_of_an_ended_session()
    {
        string session = (string)JsonNode.Parse(await OutputAsync("session list -format=json"))![0]!["ID"]!;
        PeerAnswer created = await SendAsync(new PeerRequest("PUT", "/v1/session/create", null, Bytes("""{"Behavior":"delete"}""")));
        string worker = (string)JsonNode.Parse(created.Body)!["ID"]!;
        await RunAllAsync("kv retention set busy/", $"kv put -acquire -session={worker} busy/worker 1", "kv put busy/port 1");
        ulong good = await IndexAsync("busy/port");
        await SendAsync(new PeerRequest("PUT", "/v1/session/destroy/" + worker, null, []));
        await RunAllAsync("kv put busy/port 2", $"kv put -acquire -session={session} busy/leader me");

        RunResult result = await RunAsync($"kv rollback -recurse -to={good} busy/");

        Assert.Equal("Warning: Locks and the keys of sessions are left as they are: \"busy/leader\", \"busy/worker\".\n", result.Error);
        Assert.Equal("busy/leader:me\nbusy/port:1\n", await OutputAsync("kv get -recurse busy/"));

        RunResult named = await RunAsync($"kv rollback -to={good} busy/worker");
        Assert.StartsWith("Warning: A session has held \"busy/worker\".", named.Error);
        Assert.StartsWith("Create busy/worker\n", named.Output);
    }

    [Fact]
    public async Task A_name_without_a_key_or_a_history_fails_and_a_folder_names_recurse()
    {
        await RunAllAsync("kv retention set name/db/", "kv put name/db/host good", "kv put name/db/host bad");
        ulong good = await IndexAsync("name/db/host", position: 1);

        await AssertRefusedAsync($"kv rollback -to={good} name/db/", "add -recurse");
        await AssertRefusedAsync($"kv rollback -to={good} name/db", "add -recurse");
        await AssertRefusedAsync($"kv rollback -recurse -to={good} name/db/typo/", "neither a key nor a history");
        Assert.DoesNotContain("-recurse", (await RunAsync($"kv rollback -to={good} name/db/hots")).Error, StringComparison.Ordinal);

        await RunAllAsync("kv delete name/db/host");
        await AssertRefusedAsync($"kv rollback -to={good} name/db", "add -recurse");
    }

    [Fact]
    public async Task One_change_is_found_by_its_message_and_undone_unless_a_later_one_wrote_its_key()
    {
        await RunAllAsync("kv retention set undo/", "kv put undo/a 1", "kv put -message=c0ffee undo/a 2", "kv put undo/b later");
        string found = await OutputAsync("kv history -recurse -search=c0f undo/");
        Assert.Matches(@"Change +Message +Value\n\d+ +undo/a .* set +c0ffee +2\n$", found);
        ulong change = await IndexAsync("undo/a");

        await RunAllAsync($"kv rollback -recurse -message=revert -undo={change} undo/");

        Assert.Equal("undo/a:1\nundo/b:later\n", await OutputAsync("kv get -recurse undo/"));
        Assert.Contains(": revert\n", await OutputAsync("kv history -diff undo/a"), StringComparison.Ordinal);
        Assert.StartsWith("Nothing to roll back", await OutputAsync($"kv rollback -recurse -undo={change} undo/"));
        await RunAllAsync("kv put undo/a 3");
        await AssertRefusedAsync($"kv rollback -recurse -undo={change} undo/", "a later change has written \"undo/a\"");
    }

    [Fact]
    public async Task A_rollback_takes_a_time_that_the_history_covers()
    {
        await RunAllAsync("kv retention set time/", "kv put time/a 1");
        var good = (DateTimeOffset)JsonNode.Parse(await OutputAsync("kv history -format=json time/a"))![0]!["Time"]!;
        await Eventually.TrueAsync(() => DateTimeOffset.UtcNow > good.AddMilliseconds(1), "the clock has moved on");
        await RunAllAsync("kv put time/a 2", "kv put time/b 2");

        await AssertRefusedAsync("kv rollback -recurse -time=24h time/", "does not reach back to that time");
        await RunAllAsync($"kv rollback -recurse -time={good:O} time/");

        Assert.Equal("time/a:1\n", await OutputAsync("kv get -recurse time/"));
    }

    /// <summary>The proxy drops the headers of the response, so it looks like a leader that ignores the parameter.</summary>
    [Fact]
    public async Task A_message_that_the_leader_ignores_gives_a_warning()
    {
        await using var proxy = new HttpPeer(SendAsync);

        RunResult result = await RawRun.OfAsync(proxy.Address, "kv put -message=lost old/a 1");

        Assert.Equal("Warning: The message is not kept, because the leader is older than release 2.4.\n", result.Error);
    }

    [Fact]
    public async Task A_change_after_the_plan_is_not_overwritten()
    {
        await RunAllAsync("kv retention set race/", "kv put race/a 1", "kv put race/b 1");
        ulong first = await IndexAsync("race/b");
        await RunAllAsync("kv put race/a 2", "kv put race/b 2");

        RunResult result = await RunWithChangeAsync($"kv rollback -recurse -to={first} race/", change: "kv put race/b 3");

        Assert.Equal((1, "Error! Did not roll back: failed to set key \"race/b\", index is stale\n"), (result.ExitCode, result.Error));
        Assert.Equal("race/a:2\nrace/b:3\n", await OutputAsync("kv get -recurse race/"));
    }

    /// <summary>There are more keys than one page of the history has.</summary>
    [Fact]
    public async Task Many_keys_need_split_and_a_later_conflict_leaves_only_its_key()
    {
        await RunAllAsync("kv retention set many/", "kv put many/kept 1");
        ulong first = await IndexAsync("many/kept");
        foreach (int[] keys in Enumerable.Range(1000, 1100).Chunk(100))
        {
            string operations = string.Join(',', keys.Select(static key => $$$"""{"KV":{"Verb":"set","Key":"many/{{{key}}}"}}"""));
            Assert.Equal(200, (await SendAsync(new PeerRequest("PUT", "/v1/txn", null, Bytes($"[{operations}]")))).Status);
        }

        Assert.Equal(1101, JsonNode.Parse(await OutputAsync("kv history -recurse -limit=0 -format=json many/"))!.AsArray().Count);
        Assert.Contains("Older versions are left out", (await RunAsync("kv history -recurse many/")).Error, StringComparison.Ordinal);
        await AssertRefusedAsync($"kv rollback -recurse -to={first} many/", "1100 keys need 9 transactions");

        string rollback = $"kv rollback -recurse -split -to={first} many/";
        RunResult raced = await RunWithChangeAsync(rollback, change: "kv put many/1300 changed");
        Assert.Matches("many/1300.*\n.*only 1099 of 1100 keys", raced.Error);
        Assert.Equal((1, "many/1300\nmany/kept\n"), (raced.ExitCode, await OutputAsync("kv get -keys many/")));
        Assert.Contains("Rolled back 1 key ", await OutputAsync(rollback), StringComparison.Ordinal);
        Assert.Equal("many/kept\n", await OutputAsync("kv get -keys many/"));
    }

    [Fact]
    public async Task A_split_rollback_deletes_nothing_after_a_refused_write()
    {
        string[] names = [.. Enumerable.Range(100, 130).Select(static number => $"moved/{number}")];
        await RunAllAsync(["kv retention set moved/", .. names.Select(static name => $"kv put {name} 1")]);
        ulong first = await IndexAsync(names[^1]);
        await RunAllAsync("kv delete -recurse moved/", "kv put moved/renamed 1");

        RunResult raced = await RunWithChangeAsync($"kv rollback -recurse -split -to={first} moved/", change: $"kv put {names[^1]} 2");

        Assert.Matches("Not rolled back: moved/renamed\n.*only 129 of 131 keys", raced.Error);
        Assert.Equal("1\n", await OutputAsync("kv get moved/renamed"));
    }

    /// <summary>The proxy passes a transaction on, and closes the connection in place of its response.</summary>
    [Theory]
    [InlineData("lost-first/", 0, 172)]
    [InlineData("lost-second/", 1, 44)]
    public async Task A_rollback_that_loses_a_response_names_the_keys_in_doubt_and_the_rest(string prefix, int answered, int left)
    {
        await RunAllAsync($"kv retention set {prefix}", $"kv put {prefix}kept 1");
        ulong first = await IndexAsync(prefix + "kept");
        foreach (int[] keys in Enumerable.Range(1000, 300).Chunk(100))
        {
            string operations = string.Join(',', keys.Select(key => $$$"""{"KV":{"Verb":"set","Key":"{{{prefix}}}{{{key}}}"}}"""));
            Assert.Equal(200, (await SendAsync(new PeerRequest("PUT", "/v1/txn", null, Bytes($"[{operations}]")))).Status);
        }

        int transactions = 0;
        await using var proxy = new HttpPeer(async request =>
        {
            PeerAnswer response = await SendAsync(request);
            bool isLost = IsTransaction(request) && Interlocked.Increment(ref transactions) > answered;
            return isLost ? throw new IOException("the connection is lost") : response;
        });

        RunResult result = await RawRun.OfAsync(proxy.Address, $"kv rollback -recurse -split -to={first} {prefix}");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains($"stopped after {128 * answered} of 300 keys, and perhaps 128 more", result.Error, StringComparison.Ordinal);
        Assert.Equal(128, Named("Perhaps rolled back: ").Length);
        Assert.Equal(left, Named("Not rolled back: ").Length);
        Assert.Equal($"{string.Join('\n', Named("Not rolled back: "))}\n{prefix}kept\n", await OutputAsync("kv get -keys " + prefix));

        string[] Named(string outcome) =>
        [
            .. result.Error.Split('\n')
                .Where(line => line.StartsWith(outcome, StringComparison.Ordinal))
                .Select(line => line[outcome.Length..]),
        ];
    }

    [Fact]
    public async Task A_purge_that_finds_no_version_fails()
    {
        await RunAllAsync("kv retention set typo/", "kv put typo/password old", "kv put typo/password new");

        foreach (string name in new[] { "typo/pasword", "typo/", "-recurse tpyo/" })
        {
            await AssertRefusedAsync("kv purge " + name, "nothing was purged");
        }

        Assert.StartsWith("Success!", await OutputAsync("kv purge typo/password"));
    }

    [Theory]
    [InlineData("large/a", "")]
    [InlineData("large/b", "-ttl=1h")]
    public async Task A_value_that_is_too_large_for_a_transaction_is_rolled_back_too(string key, string ttl)
    {
        string value = new('x', 512 * 1024);
        await RunAllAsync("kv retention set large/", $"kv put {key} first", $"kv put {ttl} {key} {value}", $"kv put {key} small");

        await RunAllAsync($"kv rollback -to={await IndexAsync(key, position: 1)} {key}");

        Assert.Equal(value + "\n", await OutputAsync("kv get " + key));
        Assert.Equal(ttl.Length > 0, (await OutputAsync("kv ttl " + key)).Contains("1h0m0s", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_rule_keeps_the_settings_that_are_not_given()
    {
        await RunAllAsync("kv retention set -max-age=0 -max-bytes=1536KiB -description=ours rule/", "kv retention set -versions=50 rule/");
        Assert.Matches(@"\nrule/ +50 +no limit +1.5MiB +0B +ours\n$", await OutputAsync("kv retention list rule/"));

        await RunAllAsync("kv retention delete rule/");

        Assert.Equal(new RunResult("", "There are no retention rules.\n", 0), await RunAsync("kv retention list rule/"));
        Assert.Contains("Hint: History is off for rule/a.", (await RunAsync("kv history rule/a")).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("outer-a/", 50, "50 +no limit")]
    [InlineData("outer-b/", 0, "10 +720h0m0s")]
    public async Task A_rule_below_another_keeps_the_limits_of_its_keys(string outer, int versions, string limits)
    {
        await RunAllAsync($"kv retention set -versions={versions} -max-age=0 {outer}", $"kv retention set -max-bytes=1GiB {outer}in/");

        Assert.Matches($@"\n{outer}in/ +{limits} +1GiB ", await OutputAsync("kv retention list " + outer));
    }

    [Fact]
    public async Task An_export_warns_only_while_a_key_expires()
    {
        await RunAllAsync("kv put -ttl=1h -flags=2 ttl/a 1");
        Assert.Matches(@"^Key +TTL +Expires \(UTC\)\nttl/a +1h0m0s +20", await OutputAsync("kv ttl -recurse ttl/"));
        RunResult export = await RunAsync("kv export ttl/");
        Assert.StartsWith("Warning: Keys such as \"ttl/a\" expire.", export.Error);
        Assert.Equal(2, (int)JsonNode.Parse(export.Output)![0]!["flags"]!);

        await AssertRefusedAsync("kv put -ttl=1h -cas -modify-index=1 ttl/a 2", "CAS failed");
        await AssertRefusedAsync("kv put -ttl=0 ttl/a 2", "400");
        await RunAllAsync("kv put ttl/a 1");

        Assert.Equal("", (await RunAsync("kv export ttl/")).Error);
    }

    private static bool IsTransaction(PeerRequest request) => request.Target.StartsWith("/v1/txn", StringComparison.Ordinal);

    private static byte[] Bytes(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    private Task<RunResult> RunAsync(string line) => RawRun.OfAsync(agent.Address, line, ("CONSUL_HTTP_TOKEN", SecuredAgent.Management));

    private async Task<string> OutputAsync(string line)
    {
        RunResult result = await RunAsync(line);
        Assert.True(result.ExitCode == 0, result.Error);
        return result.Output;
    }

    private async Task RunAllAsync(params string[] lines)
    {
        foreach (string line in lines)
        {
            await OutputAsync(line);
        }
    }

    private async Task AssertRefusedAsync(string line, string reason)
    {
        RunResult result = await RunAsync(line);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.Equal(1, result.ExitCode);
    }

    /// <param name="position">Zero is the newest version.</param>
    private async Task<ulong> IndexAsync(string key, int position = 0) =>
        (ulong)JsonNode.Parse(await OutputAsync("kv history -format=json " + key))![position]!["Index"]!;

    /// <summary>Runs a command through a proxy that makes another change before each of its transactions.</summary>
    private async Task<RunResult> RunWithChangeAsync(string line, string change)
    {
        await using var proxy = new HttpPeer(async request =>
        {
            if (IsTransaction(request))
            {
                await RunAllAsync(change);
            }

            return await SendAsync(request);
        });
        return await RawRun.OfAsync(proxy.Address, line);
    }

    private async Task<PeerAnswer> SendAsync(PeerRequest request)
    {
        using var http = new HttpClient();
        using var message = new HttpRequestMessage(new HttpMethod(request.Method), $"http://{agent.Address}{request.Target}");
        message.Headers.Add("X-Consul-Token", SecuredAgent.Management);
        message.Content = request.Body.Length > 0 ? new ByteArrayContent(request.Body) : null;
        using HttpResponseMessage response = await http.SendAsync(message);
        return new PeerAnswer((int)response.StatusCode, [], await response.Content.ReadAsByteArrayAsync());
    }
}
