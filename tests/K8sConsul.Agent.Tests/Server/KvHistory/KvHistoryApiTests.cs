using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Api;
using K8sConsul.Mesh;

namespace K8sConsul.Server.Tests.KvHistory;

/// <summary>The routes of history and expiry, on an agent with ACLs.</summary>
public sealed class KvHistoryApiTests : IAsyncLifetime
{
    private const string Root = AclHttp.Root;
    private const string Settings =
        $$"""acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Root}}" agent = "{{Root}}" } }""";

    private OurAgent _agent = null!;

    public async ValueTask InitializeAsync() => _agent = await OurAgent.StartAsync(Settings, Root);

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    [Fact]
    public async Task Nothing_but_a_valid_rule_or_ttl_is_the_first_use_of_the_format()
    {
        string session = (await _agent.JsonAsync("PUT session/create")).Text("ID");
        string keysOnly = await _agent.TokenAsync("""key_prefix "" { policy = "write" }""");
        string operatorOnly = await _agent.TokenAsync("""operator = "write" key_prefix "a/" { policy = "read" }""");
        (string Token, string Line, string Body, int Status)[] requests =
        [
            (Root, $"PUT kv/held?acquire={session}", "v", 200),
            (Root, "DELETE kv/gone?recurse", "", 200),
            (Root, "PUT kv/plain?message=without-a-rule", "v", 200),
            (Root, "DELETE kv-retention/a/", "", 200),
            (Root, "DELETE kv-history/?recurse", "", 200),
            (Root, "GET kv-retention/", "", 200),
            (Root, "GET kv-history/held", "", 200),
            (Root, "GET kv-ttl/held", "", 200),
            (Root, "PUT txn", """[{"KV":{"Verb":"set","Key":"k","TTL":""}}]""", 200),
            (Root, "PUT kv-ttl/held?ttl=1h", "v", 409),
            (Root, "PUT kv-ttl/k", "v", 400),
            (Root, "PUT kv-ttl/?ttl=1h", "v", 400),
            (Root, "PUT kv-ttl/k?ttl=999ms", "v", 400),
            (Root, "PUT kv-ttl/k?ttl=87601h", "v", 400),
            (Root, "PUT kv-ttl/k?ttl=1h&cas=x", "v", 400),
            (Root, $"PUT kv-ttl/k?ttl=1h&acquire={session}", "v", 400),
            (Root, "PUT txn", """[{"KV":{"Verb":"delete","Key":"k","TTL":"1h"}}]""", 400),
            (Root, "PUT txn", """[{"KV":{"Verb":"set","Key":"k","TTL":10}}]""", 400),
            (Root, "PUT txn", """[{"KV":{"Verb":"set","Key":"","TTL":"1h"}}]""", 409),
            (Root, "PUT txn", """[{"KV":{"Verb":"set","Key":"held","TTL":"1h"}}]""", 409),
            (Root, "PUT txn", """[{"KV":{"Verb":"set","Key":"new","TTL":"1h"}},{"KV":{"Verb":"get","Key":"none"}}]""", 409),
            (keysOnly, "PUT txn", """[{"KV":{"Verb":"set","Key":"n","TTL":"1h"}},{"Node":{"Verb":"delete","Node":{"Node":"n1"}}}]""", 409),
            (Root, "PUT kv-ttl/new?ttl=1h&cas=1", "v", 200),
            (Root, "GET kv/new", "", 404),
            (Root, "PUT kv-retention/a/", """{"Versions":-1}""", 400),
            (Root, "PUT kv-retention/a/", """{"Versions":1001}""", 400),
            (Root, "PUT kv-retention/a/", """{"MaxBytes":0}""", 400),
            (Root, "PUT kv-retention/a/", """{"MaxAge":"30d"}""", 400),
            (Root, "PUT kv-retention/a/", """{"Version":1}""", 400),
            (Root, "PUT kv-retention/a/", "[]", 400),
            (Root, "PUT kv-retention/" + new string('p', 1025), "", 400),
            (Root, "DELETE kv-history/a/?recurse=false", "", 400),
            (Root, "GET kv-history/held?at=1", "", 400),
            (Root, "GET kv-history/held?after=x", "", 400),
            (keysOnly, "PUT kv-retention/a/", "", 403),
            (operatorOnly, "PUT kv-retention/a/", "", 403),
            (operatorOnly, "PUT kv-ttl/a/k?ttl=1h", "v", 403),
            (operatorOnly, "PUT txn", """[{"KV":{"Verb":"set","Key":"a/k","TTL":"1h"}}]""", 409),
        ];

        foreach ((string token, string line, string body, int status) in requests)
        {
            Assert.Equal((line, body, status), (line, body, await _agent.StatusAsync(token, line, body)));
        }

        Assert.False(_agent.Server.Store.Current.Knows(FormatVersion.Release23));
    }

    [Theory]
    [InlineData("kv-retention/a/", "", "2.3")]
    [InlineData("kv-ttl/k?ttl=1h", "v", "2.2")]
    [InlineData("txn", """[{"KV":{"Verb":"cas","Key":"k","Index":0,"TTL":"1h"}}]""", "2.2")]
    public async Task The_first_use_says_that_it_ends_going_back(string path, string body, string release)
    {
        Assert.Contains("go back to release " + release, await WarningAsync(HttpMethod.Put, path, body), StringComparison.Ordinal);

        Assert.True(_agent.Server.Store.Current.Knows(FormatVersion.Release23));
        Assert.Empty(await WarningAsync(HttpMethod.Put, path, body));
    }

    [Fact]
    public async Task A_restore_that_is_the_first_use_says_so()
    {
        byte[] unused = await _agent.Http.GetByteArrayAsync("/v1/snapshot");
        await _agent.JsonAsync("PUT kv-retention/a/");
        byte[] used = await _agent.Http.GetByteArrayAsync("/v1/snapshot");

        Assert.Empty(await RestoreAsync(used));
        Assert.Contains("lowered the format version from 11", await RestoreAsync(unused), StringComparison.Ordinal);
        Assert.Contains("can no longer go back to release 2.3", await RestoreAsync(used), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_index_that_a_restore_has_undone_is_refused_and_earlier_ones_are_known()
    {
        await _agent.JsonAsync("PUT kv-retention/a/");
        await PutAsync(("a/k", "saved"));
        ulong saved = _agent.Server.Store.Current.AppliedIndex;
        byte[] archive = await _agent.Http.GetByteArrayAsync("/v1/snapshot");
        await PutAsync(("a/k", "undone"));
        ulong undone = _agent.Server.Store.Current.AppliedIndex;

        await RestoreAsync(archive);
        await RestoreAsync(await _agent.Http.GetByteArrayAsync("/v1/snapshot"));

        (int status, string body) = await _agent.SendAsync(Root, $"GET kv-history/a/?recurse&at={undone}", string.Empty);
        Assert.Equal(400, status);
        Assert.Contains("an older snapshot was restored", body, StringComparison.Ordinal);
        (_, body) = await _agent.SendAsync(Root, "GET kv-history/a/?recurse&time=2200-01-01T00:00:00Z", string.Empty);
        Assert.Contains("restored around then", body, StringComparison.Ordinal);
        foreach (ulong known in (ulong[])[saved, _agent.Server.Store.Current.AppliedIndex])
        {
            Assert.Equal(["a/k=saved"], Describe(await _agent.JsonAsync($"GET kv-history/a/?recurse&at={known}"), "Keys"));
        }
    }

    [Fact]
    public async Task A_token_that_may_only_read_a_key_sees_none_of_its_former_values()
    {
        await _agent.JsonAsync("PUT kv-retention/app/");
        await PutAsync(("app/password", "hunter2"), ("app/password", "new"), ("app/own/k", "1"));
        string reader = await _agent.TokenAsync("""operator = "write" key_prefix "" { policy = "read" }""");
        string neighbour = await _agent.TokenAsync("""key_prefix "" { policy = "read" } key_prefix "app/own/" { policy = "write" }""");
        string at = $"at={_agent.Server.Store.Current.AppliedIndex}";
        string[] lines =
        [
            "GET kv-history/app/password", $"GET kv-history/app/password?{at}", $"GET kv-history/app/?recurse&{at}",
            "DELETE kv-history/app/password", "DELETE kv-history/app/?recurse", "DELETE kv-retention/app/",
        ];

        foreach (string line in lines)
        {
            Assert.Equal((line, 403, 403), (line, await _agent.StatusAsync(reader, line), await _agent.StatusAsync(neighbour, line)));
        }

        Assert.Equal(403, await _agent.StatusAsync(reader, "GET kv-history/?recurse"));
        Assert.Equal(["app/own/k=1"], Describe(await _agent.JsonAsync("GET kv-history/?recurse", token: neighbour), "Versions"));
        Assert.Contains("app/password=hunter2", Describe(await _agent.JsonAsync("GET kv-history/app/password"), "Versions"));
    }

    [Fact]
    public async Task Versions_name_their_author_and_come_in_pages_with_the_newest_first()
    {
        object[] policies = await _agent.LinkAsync("""key_prefix "" { policy = "write" }""");
        JsonNode token = await _agent.JsonAsync("PUT acl/token", new { Description = "deployments", Policies = policies });
        await PutAsync(("app/b", "0"));
        await _agent.JsonAsync("PUT kv-retention/app/", """{"Versions":5,"MaxAge":"0s"}""");
        await PutAsync(("app/b", "1"), ("app/a", "2"));
        await _agent.JsonAsync("PUT txn", """[{"KV":{"Verb":"delete-tree","Key":""}}]""", token.Text("SecretID"));

        List<string> versions = await PagesAsync("kv-history/app/?recurse&limit=2", "Versions");
        JsonNode deleted = await _agent.JsonAsync("GET kv-history/app/?recurse&deleted");

        Assert.Equal(["app/a=", "app/b=", "app/a=2", "app/b=1", "app/b=0"], versions);
        Assert.Equal(["app/a=", "app/b="], Describe(deleted, "Versions"));
        JsonNode author = deleted["Versions"]![0]!["Author"]!;
        Assert.Equal(
            (token.Text("AccessorID"), "deployments", "n1", "127.0.0.1"),
            (author.Text("AccessorID"), author.Text("Description"), author.Text("Node"), author.Text("Address")));
        Assert.Equal(("0s", 16777216), (deleted["Retention"].Text("MaxAge"), (int)deleted["Retention"]!["MaxBytes"]!));
        Assert.DoesNotContain(token.Text("SecretID"), deleted.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_keys_at_an_index_are_the_plan_of_a_rollback()
    {
        ulong beforeRule = _agent.Server.Store.Current.AppliedIndex;
        await _agent.JsonAsync("PUT kv-retention/app/");
        await _agent.JsonAsync("PUT kv-retention/app/tmp/", """{"Versions":0}""");
        await PutAsync(("app/changed", "1"), ("app/deleted", "1"), ("app/same", "1"), ("app/tmp/k", "1"));
        ulong good = _agent.Server.Store.Current.AppliedIndex;
        await PutAsync(("app/changed", "2"), ("app/created", "2"), ("app/tmp/k", "2"));
        Assert.Contains("remain in its history", await WarningAsync(HttpMethod.Delete, "kv/app/deleted"), StringComparison.Ordinal);

        JsonNode plan = await _agent.JsonAsync($"GET kv-history/app?recurse&changed&at={good}");

        Assert.Equal(["app/changed=1", "app/created=", "app/deleted=1"], Describe(plan, "Keys"));
        Assert.Equal((true, """["app","app/tmp/"]"""), ((bool)plan["Complete"]!, plan["Excluded"]!.ToJsonString()));
        Assert.Equal((await _agent.JsonAsync("GET kv/app/changed"))[0]!.ToJsonString(), plan["Keys"]![0]!["Current"]!.ToJsonString());
        Assert.Equal(
            ["app/changed=1", "app/created=", "app/deleted=1", "app/same=1"],
            await PagesAsync($"kv-history/app/?recurse&limit=1&at={good}", "Keys"));
        Assert.False((bool)(await _agent.JsonAsync($"GET kv-history/app/?recurse&at={beforeRule}"))["Complete"]!);

        Assert.Empty(await WarningAsync(HttpMethod.Delete, "kv-history/app/changed"));
        Assert.False((bool)(await _agent.JsonAsync($"GET kv-history/app/changed?at={good}"))["Keys"]![0]!["Known"]!);
    }

    [Fact]
    public async Task Every_kind_of_write_keeps_its_message_and_a_search_finds_it()
    {
        await _agent.JsonAsync("PUT kv-retention/app/");
        await _agent.JsonAsync("PUT kv/app/a?message=Put%20%C3%A4", "1");
        await _agent.JsonAsync("PUT kv-ttl/app/b?ttl=1h&message=ttl", "1");
        await _agent.JsonAsync("PUT txn?message=txn", """[{"KV":{"Verb":"set","Key":"app/c"}}]""");
        await _agent.JsonAsync("DELETE kv/app/a?message=delete");
        await PutAsync(("app/d", "1"));

        JsonArray versions = (await _agent.JsonAsync("GET kv-history/app/?recurse"))["Versions"]!.AsArray();

        Assert.Equal([null, "delete", "txn", "ttl", "Put ä"], versions.Select(static version => (string?)version!["Message"]));
        Assert.Equal(["app/a=1"], Describe(await _agent.JsonAsync("GET kv-history/app/?recurse&search=put"), "Versions"));
        Assert.Contains("not kept", await WarningAsync(HttpMethod.Put, "kv/other?message=m"), StringComparison.Ordinal);
        Assert.Equal(400, await _agent.StatusAsync(Root, "PUT kv/app/e?message=" + new string('m', 1025)));
        Assert.Equal(404, await _agent.StatusAsync(Root, "GET kv/app/e"));
    }

    [Fact]
    public async Task A_brief_page_has_a_few_versions_of_a_change_in_several_transactions_and_counts_all()
    {
        await _agent.JsonAsync("PUT kv-retention/app/");
        await PutAsync(("app/first", "1"));
        foreach (int[] numbers in Enumerable.Range(10, 12).Chunk(6))
        {
            object[] writes = [.. numbers.Select(static number => new { KV = new { Verb = "set", Key = $"app/{number}" } })];
            await _agent.JsonAsync("PUT txn?change-id=one", writes);
        }

        JsonArray brief = (await _agent.JsonAsync("GET kv-history/app/?recurse&brief"))["Versions"]!.AsArray();

        Assert.Equal([12, 12, 12, 12, 12, 1], brief.Select(static version => (int)version!["ChangeSize"]!));
        Assert.Equal(12, (await PagesAsync($"kv-history/app/?recurse&limit=5&change={brief[0]!["Index"]}", "Versions")).Count);
        Assert.Equal(12, (await PagesAsync($"kv-history/app/?recurse&limit=5&undo={brief[0]!["Index"]}", "Keys")).Distinct().Count());
    }

    [Theory]
    [InlineData("time=2026-03-01T14:30:00", "it must be a time such as")]
    [InlineData("time=yesterday", "it must be a time such as")]
    [InlineData("undo=1", "has no change at index 1")]
    [InlineData("change=1", "has no change at index 1")]
    [InlineData("undo=1&at=1", "cannot be combined")]
    [InlineData("time=2026-03-01T14:30:00Z&search=x", "cannot be combined")]
    public async Task A_moment_that_is_unclear_is_refused(string query, string reason)
    {
        await _agent.JsonAsync("PUT kv-retention/app/");

        (int status, string body) = await _agent.SendAsync(Root, "GET kv-history/app/?recurse&" + query, string.Empty);

        Assert.Equal(400, status);
        Assert.Contains(reason, body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_details_of_a_list_have_the_author_and_the_message_only_for_a_writer()
    {
        string reader = await _agent.TokenAsync("""key_prefix "" { policy = "read" }""");
        string session = (await _agent.JsonAsync("PUT session/create")).Text("ID");
        await _agent.JsonAsync("PUT kv-retention/dated");
        await _agent.JsonAsync("PUT kv/dated?message=why", "1");
        await _agent.JsonAsync("PUT kv-ttl/expiring?ttl=1h", "1");
        await _agent.JsonAsync("PUT kv/held?acquire=" + session, "1");
        await PutAsync(("plain", "1"));

        JsonArray details = (await _agent.JsonAsync("GET kv-list/?keys&details"))["Details"]!.AsArray();
        JsonNode forReader = (await _agent.JsonAsync("GET kv-list/?keys&details", token: reader))["Details"]![0]!;

        Assert.Equal(["dated", "expiring", "held"], details.Select(static one => one.Text("Key")));
        Assert.Equal(("why", "n1", session), (details[0].Text("Message"), details[0]!["Author"].Text("Node"), details[2].Text("Session")));
        Assert.NotNull(details[1]!["Deadline"]);
        Assert.Equal((details[0].Text("Time"), string.Empty), (forReader.Text("Time"), forReader.Text("Message")));
        Assert.Null(forReader["Author"]);
    }

    [Fact]
    public async Task The_details_of_a_list_have_only_the_short_values()
    {
        await PutAsync(("empty", string.Empty), ("long", new string('x', 101)), ("longest-short", new string('x', 100)), ("short", "1"));

        JsonArray values = (await _agent.JsonAsync("GET kv-list/?keys&details"))["ShortValues"]!.AsArray();

        Assert.Equal(["longest-short", "short"], values.Select(static one => one.Text("Key")));
        Assert.Equal("MQ==", values[1].Text("Value"));
    }

    [Fact]
    public async Task Deadlines_are_listed_for_readers_and_a_key_expires()
    {
        string reader = await _agent.TokenAsync("""key_prefix "a" { policy = "read" }""");
        await _agent.JsonAsync("PUT kv-ttl/a1?ttl=1h&flags=7&cas=0", "v");
        await _agent.JsonAsync("PUT txn", """[{"KV":{"Verb":"set","Key":"a2","TTL":"2h"}},{"KV":{"Verb":"set","Key":"b","TTL":"1s"}}]""");

        JsonNode listed = await _agent.JsonAsync("GET kv-ttl/?recurse", token: reader);

        Assert.Equal(["a1 1h0m0s", "a2 2h0m0s"], listed["Entries"]!.AsArray().Select(static one => $"{one.Text("Key")} {one.Text("TTL")}"));
        Assert.Equal(403, await _agent.StatusAsync(reader, "GET kv-ttl/b"));
        Assert.Equal((200, "false"), Trimmed(await _agent.SendAsync(Root, "PUT kv-ttl/a1?ttl=1s&cas=0", "v")));
        await _agent.UntilAsync("the key has expired", async () => await _agent.StatusAsync(Root, "GET kv/b") == 404);
        Assert.Equal(7, (int)(await _agent.JsonAsync("GET kv/a1"))[0]!["Flags"]!);
        Assert.Equal(200, await _agent.StatusAsync(Root, "GET kv/a2"));

        static (int, string) Trimmed((int Status, string Body) response) => (response.Status, response.Body.Trim());
    }

    private static List<string> Describe(JsonNode page, string list) =>
    [
        .. page[list]!.AsArray().Select(static one =>
            $"{one.Text("Key")}={Encoding.UTF8.GetString(Convert.FromBase64String((string?)one!["Value"] ?? string.Empty))}"),
    ];

    private async Task<List<string>> PagesAsync(string path, string list)
    {
        List<string> items = [];
        string next = string.Empty;
        do
        {
            JsonNode page = await _agent.JsonAsync($"GET {path}&after={Uri.EscapeDataString(next)}");
            items.AddRange(Describe(page, list));
            next = page.Text("Next");
        }
        while (next.Length > 0);
        return items;
    }

    private async Task PutAsync(params (string Key, string Value)[] entries)
    {
        foreach ((string key, string value) in entries)
        {
            await _agent.JsonAsync("PUT kv/" + key, value);
        }
    }

    private async Task<string> RestoreAsync(byte[] archive)
    {
        using var content = new ByteArrayContent(archive);
        using HttpResponseMessage response = await _agent.Http.PutAsync("/v1/snapshot", content);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    private async Task<string> WarningAsync(HttpMethod method, string path, string body = "")
    {
        using var request = new HttpRequestMessage(method, "/v1/" + path) { Content = new StringContent(body) };
        using HttpResponseMessage response = await _agent.Http.SendAsync(request);
        return response.Headers.TryGetValues(ResponseWarnings.Header, out IEnumerable<string>? values) ? values.Single() : string.Empty;
    }
}
