using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Kv;
using K8sConsul.Server.KvChanges;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.KvChanges;

/// <summary>The rules of changes and pages that a comparison of copies cannot see: waiting, cost, bounds and what stays hidden.</summary>
public sealed class KvChangeTests
{
    private const long JournalBytes = 10_000;

    private static readonly Authorizer _withoutSecrets = Authorizer.Compile(
        [new(AclResource.Key, IsPrefix: true, "", AclAccess.Read), new(AclResource.Key, IsPrefix: true, "app/m-secret", AclAccess.Deny)],
        allowsByDefault: false,
        "accessor");

    private readonly List<StateCommand> _log = [];
    private readonly KvReplica _server;

    public KvChangeTests()
    {
        _server = new KvReplica(_log, new ClusterId(1), JournalBytes);
        Put("app/a", "app/z", "busy/0");
    }

    [Fact]
    public async Task A_waiting_watcher_of_a_quiet_prefix_gets_only_its_change_although_the_journal_overflowed()
    {
        ChangeReply first = await _server.ChangesAsync("app/");
        Task<ChangeReply> waiting = _server.ChangesAsync("app/", $"since={first.Cursor}&wait=1m");
        Overflow(first);
        Assert.False(waiting.IsCompleted);

        Put("app/z");

        Assert.Equal("+app/z", (await waiting).Summary);
        Assert.Equal("full +app/a +app/z", (await _server.ChangesAsync("app/", $"since={first.Cursor}&wait=1m")).Summary);
    }

    [Fact]
    public async Task A_cursor_far_behind_counts_as_a_scan_and_still_waits_for_its_change()
    {
        ChangeReply first = await _server.ChangesAsync("app/");
        var cursor = new KvCursor(first.Index, Position: null);
        Assert.True(cursor.IsRecent(_server.Store.Current));
        for (int entry = 0; entry <= 1000; entry++)
        {
            Delete("missing");
        }

        Assert.False(cursor.IsRecent(_server.Store.Current));
        Task<ChangeReply> waiting = _server.ChangesAsync("app/", $"since={first.Cursor}&wait=1m");
        Assert.False(waiting.IsCompleted);
        Put("app/z");

        ChangeReply second = await waiting;
        Assert.Equal("+app/z", second.Summary);
        Overflow(second);
        Assert.False(new KvCursor(second.Index, Position: null).IsRecent(_server.Store.Current));
    }

    [Fact]
    public async Task A_timeout_gives_a_fresh_cursor()
    {
        ChangeReply first = await _server.ChangesAsync("app/");
        Task<ChangeReply> waiting = _server.ChangesAsync("app/", $"since={first.Cursor}&wait=1h");
        Overflow(first);

        _server.Time.Advance(TimeSpan.FromMinutes(10));

        ChangeReply idle = await waiting;
        Assert.Equal((string.Empty, _server.Store.Current.AppliedIndex), (idle.Summary, idle.Index));
        Delete("app/a");
        Assert.Equal("-app/a", (await _server.ChangesAsync("app/", "since=" + idle.Cursor)).Summary);
    }

    [Fact]
    public async Task The_journal_forgets_names_after_fifteen_minutes()
    {
        ChangeReply first = await _server.ChangesAsync("app/");
        Delete("app/a");
        _server.Time.Advance(KvJournalWriter.AgeMax);
        Append(new TombstoneCommand(0));
        Assert.Equal("-app/a", (await _server.ChangesAsync("app/", "since=" + first.Cursor)).Summary);

        _server.Time.Advance(TimeSpan.FromSeconds(1));
        Append(new TombstoneCommand(0));

        Assert.Equal("full +app/z", (await _server.ChangesAsync("app/", "since=" + first.Cursor)).Summary);
    }

    [Fact]
    public async Task Hidden_keys_end_no_wait_and_are_named_nowhere()
    {
        Put("app/m-secret-1", "app/m-secret-2");
        using ApiResponse page = await _server.GetAsync(KvPaths.Changes + "app/", "limit=1", _withoutSecrets);
        ChangeReply first = ChangeReply.Parse(Encoding.UTF8.GetString(page.Body.Span));
        Assert.Equal(("full more +app/a", true), (first.Summary, page.Meta!.Value.IsFilteredByAcls));
        Assert.DoesNotContain("secret", Encoding.Latin1.GetString(Base64Url.DecodeFromChars(first.Cursor)), StringComparison.Ordinal);
        ChangeReply last = await _server.ChangesAsync("app/", "since=" + first.Cursor, _withoutSecrets);

        Put("app/m-secret-3");
        Task<ChangeReply> waiting = _server.ChangesAsync("app/", $"since={last.Cursor}&wait=1m", _withoutSecrets);
        Delete("app/m-secret-1");
        Delete("app/z");

        Assert.Equal("-app/z", (await waiting).Summary);
    }

    [Fact]
    public async Task A_refused_transaction_and_an_equal_value_are_no_changes()
    {
        ChangeReply first = await _server.ChangesAsync("app/");
        Append(new TxnCommand(
        [
            new TxnKvOperation(KvVerb.Set, new KvRecord { Key = "app/new" }),
            new TxnKvOperation(KvVerb.CheckNotExists, new KvRecord { Key = "app/a" }),
        ]));
        Append(new KvCommand(KvVerb.Set, _server.Store.Current.KvGet("app/a").Entry!));
        Put("app/z");

        Assert.Equal("+app/z", (await _server.ChangesAsync("app/", "since=" + first.Cursor)).Summary);
    }

    [Fact]
    public async Task Watchers_with_different_cursors_and_tokens_share_the_response_to_a_change()
    {
        var watchers = new List<Task<ApiResponse>>();
        for (int i = 0; i < 100; i++)
        {
            Authorizer rights = Authorizer.Compile([AclRule.All(AclResource.Key, AclAccess.Read)], allowsByDefault: false, $"token {i}");
            Put("busy/0");
            ChangeReply first = await _server.ChangesAsync("app/", rights: rights);
            watchers.Add(_server.GetAsync(KvPaths.Changes + "app/", $"since={first.Cursor}&wait=1m", rights));
        }

        Put("app/a");

        // A garbage collection in between costs one more evaluation.
        ApiResponse[] responses = await Task.WhenAll(watchers).InTimeAsync();
        Assert.InRange(responses.Select(static response => (object?)response.Shared ?? response).Distinct().Count(), 2, 20);
        string body = Assert.Single(responses.Select(static response => Encoding.UTF8.GetString(response.Body.Span)).Distinct());
        Assert.Equal("+app/a", ChangeReply.Parse(body).Summary);
    }

    [Fact]
    public async Task A_change_costs_the_same_among_many_keys()
    {
        long amongFew = await BytesOfOneChangeAsync();
        Put([.. Enumerable.Range(0, 20_000).Select(static i => $"app/{i}")]);

        Assert.InRange(await BytesOfOneChangeAsync(), 0, 2 * amongFew);

        async Task<long> BytesOfOneChangeAsync()
        {
            ChangeReply reply = await _server.ChangesAsync("app/");
            while (reply.More)
            {
                reply = await _server.ChangesAsync("app/", "since=" + reply.Cursor);
            }

            Put("app/a");
            long before = GC.GetAllocatedBytesForCurrentThread();
            Task<ApiResponse> reading = _server.GetAsync(KvPaths.Changes + "app/", "since=" + reply.Cursor);
            long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.True(reading.IsCompleted);
            Assert.Equal("+app/a", (await ChangeReply.OfAsync(reading)).Summary);
            return allocated;
        }
    }

    [Fact]
    public async Task A_page_ends_by_its_size_but_never_at_a_name_that_is_too_long_for_a_url()
    {
        string tooLong = "big/2" + new string('x', 2000);
        foreach (string key in new[] { "big/1", tooLong, "big/3", "big/4" })
        {
            Append(new KvCommand(KvVerb.Set, new KvRecord { Key = key, Value = new byte[PageLimit.BytesMax / 2] }));
        }

        ChangeReply first = await _server.ChangesAsync("big/");

        Assert.Equal($"full more +big/1 +{tooLong} +big/3", first.Summary);
        Assert.Equal("+big/4", (await _server.ChangesAsync("big/", "since=" + first.Cursor)).Summary);
    }

    [Fact]
    public async Task An_unusable_cursor_gets_everything_at_once()
    {
        string ofOtherPrefix = (await _server.ChangesAsync("app")).Cursor;
        var withoutId = new KvReplica(_log, cluster: null, JournalBytes);
        string own = (await _server.ChangesAsync("app/")).Cursor;
        var longerLog = new KvReplica([.. _log, .. _log], new ClusterId(1), JournalBytes);
        longerLog.Apply();
        string[] cursors =
        [
            string.Empty, "%00!", new('A', 100_000), own[..^4], ofOtherPrefix, (await withoutId.ChangesAsync("app/")).Cursor,
            (await longerLog.ChangesAsync("app/")).Cursor,
        ];

        foreach (string cursor in cursors)
        {
            Assert.Equal("full +app/a +app/z", (await _server.ChangesAsync("app/", $"since={cursor}&wait=1m")).Summary);
        }
    }

    [Fact]
    public async Task A_server_that_is_behind_catches_up_although_the_rights_have_changed()
    {
        var behind = new KvReplica(_log, new ClusterId(1), JournalBytes);
        behind.Apply(entriesMax: 1);
        ChangeReply first = await _server.ChangesAsync("app/");

        ChangeReply second = await behind.ChangesAsync("app/", $"since={first.Cursor}&stale", _withoutSecrets);

        Assert.Equal(("full +app/a +app/z", first.Index), (second.Summary, second.Index));
    }

    [Fact]
    public async Task A_server_that_catches_up_reads_with_the_rights_that_the_token_has_then()
    {
        Put("app/m-secret-1");
        string query = $"since={(await _server.ChangesAsync("other/")).Cursor}&stale";
        var restricts = new KvReplica(_log, new ClusterId(1), JournalBytes) { RightsOnceCaughtUp = static _ => _withoutSecrets };
        var deletes = new KvReplica(_log, new ClusterId(1), JournalBytes) { RightsOnceCaughtUp = static _ => null };

        Assert.Equal("full +app/a +app/z", (await restricts.ChangesAsync("app/", query)).Summary);
        Assert.Equal(403, (await Assert.ThrowsAsync<ApiRefusedException>(() => deletes.GetAsync(KvPaths.Changes + "app/", query))).Status);
    }

    [Theory]
    [InlineData(KvPaths.Changes, "index=1", "Unknown parameter \"index\". This endpoint takes: since, limit, wait, dc")]
    [InlineData(KvPaths.Changes, "limit=1&limit=2", "The parameter \"limit\" is given twice")]
    [InlineData(KvPaths.Changes, "limit=0", "Invalid limit \"0\": it must be a number from 1 to 10000")]
    [InlineData(KvPaths.Changes, "wait=soon", "Invalid wait time")]
    [InlineData(KvPaths.List, "limit=10001", "Invalid limit \"10001\": it must be a number from 1 to 10000")]
    [InlineData(KvPaths.List, "stale&dc=a&recurse", "Unknown parameter \"recurse\"")]
    public async Task Bad_parameters_are_refused(string path, string query, string error)
    {
        var refused = await Assert.ThrowsAsync<ApiRefusedException>(() => _server.GetAsync(path, query));
        Assert.Equal(400, refused.Status);
        Assert.StartsWith(error, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(KvPaths.Changes)]
    [InlineData(KvPaths.List)]
    public async Task The_policy_for_lists_applies(string path)
    {
        var strict = new KvReplica(_log, new ClusterId(1), JournalBytes, requiresListPermission: true);
        Authorizer lists = Authorizer.Compile([AclRule.All(AclResource.Key, AclAccess.List)], allowsByDefault: false, "accessor");

        Assert.Equal(403, (await Assert.ThrowsAsync<ApiRefusedException>(() => strict.GetAsync(path, rights: _withoutSecrets))).Status);
        Assert.Equal(200, (await strict.GetAsync(path, rights: lists)).Status);
    }

    [Fact]
    [Searched]
    public async Task The_pages_of_a_list_add_up_to_the_list_of_keys()
    {
        var random = new SeededRandom((ulong)FreshSeed.Or(1));
        string[] parts = ["a", "b", "/", "/", "m-secret", "\uE000", "\U0001F600"];
        Put([.. Enumerable.Range(0, 400).Select(_ => "app/" + string.Concat(Enumerable.Range(0, random.Next(5)).Select(_ => Part())))]);
        for (int round = 0; round < 200; round++)
        {
            string prefix = new[] { string.Empty, "app/", "app/" + Part(), "none" }[random.Next(4)];
            string separator = new[] { string.Empty, "/", "a/", "b" }[random.Next(4)];
            Authorizer rights = random.Next(2) == 0 ? Authorizer.Unlimited : _withoutSecrets;
            int limit = 1 + random.Next(30);
            List<string> names = [];
            for (bool hasMore = true; hasMore;)
            {
                string query = $"limit={limit}&separator={separator}&after={Uri.EscapeDataString(names.LastOrDefault(string.Empty))}";
                Page page = await PageAsync(_server.GetAsync(KvPaths.List + prefix, query, rights));
                Assert.InRange(page.Keys.Length, page.More ? limit : 0, limit);
                Assert.Equal(
                    page.Keys.Where(name => separator.Length == 0 || !name[prefix.Length..].Contains(separator, StringComparison.Ordinal)),
                    page.Entries.Select(ChangeReply.KeyOf));
                names.AddRange(page.Keys);
                hasMore = page.More;
            }

            var view = new StateView(_server.Store.Current, rights);
            Assert.Equal(KvEndpoints.Fold(view.KvList(prefix, watches: null).Entries, prefix, separator), names);
        }

        string Part() => parts[random.Next(parts.Length)];
    }

    [Fact]
    public async Task A_list_with_an_index_waits_for_a_change_under_its_prefix()
    {
        ulong index = _server.Store.Current.AppliedIndex;
        Put("busy/1");
        Task<ApiResponse> waiting = _server.GetAsync(KvPaths.List + "app/", $"keys&separator=/&index={index}");
        Assert.False(waiting.IsCompleted);

        Put("app/folder/key");

        Page page = await PageAsync(waiting);
        Assert.Equal(["app/a", "app/folder/", "app/z"], page.Keys);
        Assert.Empty(page.Entries);
    }

    private static async Task<Page> PageAsync(Task<ApiResponse> responding)
    {
        using ApiResponse response = await responding.InTimeAsync();
        return JsonSerializer.Deserialize<Page>(response.Body.Span)!;
    }

    private void Overflow(ChangeReply reply)
    {
        while (_server.Store.Current.KvJournalFloor <= reply.Index)
        {
            Put("busy/0");
        }
    }

    private void Put(params string[] keys)
    {
        foreach (string key in keys)
        {
            Append(new KvCommand(KvVerb.Set, new KvRecord { Key = key, Value = BitConverter.GetBytes(_log.Count) }));
        }
    }

    private void Delete(string key) => Append(new KvCommand(KvVerb.Delete, new KvRecord { Key = key }));

    private void Append(StateCommand command)
    {
        _log.Add(command);
        _server.Apply();
    }

    private sealed record Page(string[] Keys, JsonElement[] Entries, bool More);
}
