using System.Text;
using K8sConsul.Acl;
using K8sConsul.Agent.Caching;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Metrics;
using K8sConsul.Server.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Caching;

public sealed class AgentCacheTests : IAsyncDisposable
{
    private static readonly TimeSpan _timeout = Eventually.Timeout;

    private readonly ManualTime _time = new();
    private readonly ScriptedCluster _cluster = new();
    private readonly FakeTokenResolver _tokens = new();
    private AgentCache? _cache;

    private CacheOptions _options = new()
    {
        FetchRate = double.PositiveInfinity,
        FetchBurst = 2,
        Limits = new ReadLimits(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(10)),
    };

    public async ValueTask DisposeAsync()
    {
        if (_cache is not null)
        {
            await _cache.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_result_that_does_not_fit_as_a_whole_is_read_without_the_cache()
    {
        Task<string> asking = Ask("/v1/health/service/web?cached");
        var large = new ApiResponse { Stream = static (output, stop) => output.WriteAsync(new byte[2_000_000], stop).AsTask() };

        (await _cluster.NextAsync()).Answer.SetResult(large);
        ScriptedCluster.Call direct = await _cluster.NextAsync();
        direct.Reply(7, "a");

        Assert.Equal(("/v1/health/service/web?cached=", "200 a index=7 stale"), (direct.Text, await asking));
    }

    [Fact]
    public async Task A_result_that_has_become_too_large_is_not_served_in_its_old_form()
    {
        await KeepAsync("a", 7);
        var large = new ApiResponse { Stream = static (output, stop) => output.WriteAsync(new byte[2_000_000], stop).AsTask() };

        (await _cluster.NextAsync()).Answer.SetResult(large);

        await ForgottenAsync();
    }

    [Fact]
    public async Task The_first_who_asks_waits_and_the_others_do_not()
    {
        Task<string> first = Ask("/v1/health/service/web?cached&passing");
        ScriptedCluster.Call fetch = await _cluster.NextAsync();
        Assert.Equal("/v1/health/service/web?passing=&stale=", fetch.Text);
        Task<string> meanwhile = Ask("/v1/health/service/web?cached&passing");
        fetch.Reply(7, "a");
        Assert.Equal("200 a MISS index=7 leader", await first);
        Assert.Equal("200 a MISS index=7 leader", await meanwhile);
        Assert.Equal("200 a HIT age=0 index=7 leader", await Ask("/v1/health/service/web?cached&passing"));
        Assert.Equal("200 a HIT age=0 index=7 stale", await Ask("/v1/health/service/web?cached&stale&passing"));
        Assert.Equal("/v1/health/service/web?index=7&passing=&stale=&wait=600000ms", (await _cluster.NextAsync()).Text);
        Assert.Equal(2, _cluster.Asked);
    }

    [Fact]
    public async Task Long_questions_leave_room_for_shorter_ones_and_give_theirs_back()
    {
        _options = _options with { LongQuestionBytesMax = 400 * 1024 };
        Assert.False(await IsCachedAsync("tag=", 'a', 30_000));
        Assert.False(await IsCachedAsync("filter=ServiceID+!%3D+", 'a', 5_000));
        Assert.True(await IsCachedAsync("tag=", 'b', 20_000));
        Assert.False(await IsCachedAsync("tag=", 'c', 20_000));
        Assert.True(await IsCachedAsync("tag=", 'd', 1_000));
        _cache!.Clear();
        Assert.True(await IsCachedAsync("tag=", 'c', 20_000));

        // These results are not refreshed, so each read makes exactly one call.
        async Task<bool> IsCachedAsync(string start, char letter, int length)
        {
            Task<string> read = Ask($"/v1/query/q/execute?cached&{start}{new string(letter, length)}");
            (await _cluster.NextAsync()).Reply(7, "a");
            return (await read).Contains("MISS", StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_answer_from_a_server_without_a_leader_ages_until_a_better_one_comes()
    {
        const string Path = "/v1/catalog/services?cached";
        Task<string> first = Ask(Path);
        var meta = new ReadMeta(7, KnownLeader: false, TimeSpan.FromSeconds(15), "stale");
        (await _cluster.NextAsync()).Answer.SetResult(ApiResponse.Text(200, "a").WithMeta(meta));
        await first;
        ScriptedCluster.Call fetch = await _cluster.NextAsync();
        Assert.EndsWith("wait=10000ms", fetch.Text, StringComparison.Ordinal);
        _time.Advance(TimeSpan.FromSeconds(8));
        Assert.Equal("200 a HIT age=23 index=7 leader", await Ask(Path));

        fetch.Answer.SetResult(ApiResponse.Text(200, "a").WithMeta(meta with { LastContact = TimeSpan.FromSeconds(23) }));
        fetch = await _cluster.NextAsync();
        Assert.Equal("200 a HIT age=23 index=7 leader", await Ask(Path));

        fetch.Reply(7, "a");
        Assert.EndsWith("wait=600000ms", (await _cluster.NextAsync()).Text, StringComparison.Ordinal);
        Assert.Equal("200 a HIT age=0 index=7 leader", await Ask(Path));
    }

    [Theory]
    [InlineData(null, "false 12000 12")]
    [InlineData("\"\"", "false 12000 12")]
    [InlineData("\"127.0.0.1:8300\"", "true 0 0")]
    public async Task An_entry_ages_while_its_server_is_silent_or_names_no_leader(string? leader, string expected)
    {
        await KeepAsync("a", 7);
        await _cluster.NextAsync();
        await _cache!.StartAsync(CancellationToken.None);
        _time.Advance(TimeSpan.FromSeconds(5));
        ScriptedCluster.Call check = await _cluster.NextAsync();
        Assert.Equal("/v1/status/leader", check.Request.Path);
        if (leader is not null)
        {
            check.Answer.SetResult(ApiResponse.Text(200, leader));
            await ArmedAsync();
        }

        _time.Advance(TimeSpan.FromSeconds(7));
        var request = new ApiRequest
        {
            Method = "GET",
            Path = "/v1/health/service/web",
            Query = ApiQuery.Parse("cached")!,
            Source = check.Request.Source,
        };
        using ApiResponse response = await _cache.InvokeAsync(request, CancellationToken.None);

        var headers = response.Headers.ToDictionary(StringComparer.Ordinal);
        Assert.Equal(expected, $"{headers["X-Consul-Knownleader"]} {headers["X-Consul-Lastcontact"]} {headers["Age"]}");
    }

    /// <summary>The cluster may be quicker than the first who asks gets to look.</summary>
    [Fact]
    public async Task The_first_who_asks_misses_even_when_the_answer_is_there_already()
    {
        var entry = new CacheEntry(new ApiRequest { Method = "GET", Path = "/", Source = new ApiSource("n", "dc1", "") }, _time, CancellationToken.None);
        entry.Set(CachedAnswer.Take(ApiResponse.Text(200, "a")));
        Assert.False((await entry.ReadAsync(isNew: true, minIndex: 0, wait: default, CancellationToken.None))!.Value.IsHit);
        Assert.True((await entry.ReadAsync(isNew: false, minIndex: 0, wait: default, CancellationToken.None))!.Value.IsHit);
        entry.End();
    }

    [Theory]
    [InlineData("/v1/health/service/web?cached", "/v1/health/service/web?cached&dc=dc2")]
    [InlineData("/v1/health/service/web?cached", "/v1/health/service/web?cached&tag=a")]
    [InlineData("/v1/health/service/web?cached&tag=a&tag=b", "/v1/health/service/web?cached&tag=b&tag=a")]
    [InlineData("/v1/health/service/web?cached&near=_agent", "/v1/health/service/web?cached&near=n1")]
    [InlineData("/v1/health/service/web?cached", "/v1/health/connect/web?cached")]
    [InlineData("/v1/catalog/service/web?cached", "/v1/catalog/connect/web?cached")]
    [InlineData("/v1/catalog/services?cached", "/v1/catalog/services?cached&node-meta=a:b")]
    [InlineData("/v1/catalog/services?cached", "/v1/catalog/services?cached#token")]
    [InlineData("/v1/catalog/services?cached", "/v1/catalog/services?cached&pretty")]
    public async Task Different_questions_have_different_answers(string one, string other)
    {
        Task<string> first = Ask(one);
        (await _cluster.NextAsync()).Reply(7, "a");
        Assert.Equal("200 a MISS index=7 leader", await first);
        Task<string> second = Ask(other);
        string? fetched = null;
        while (fetched is null)
        {
            ScriptedCluster.Call call = await _cluster.NextAsync();
            if (!call.Request.Query.Has("index"))
            {
                fetched = call.Text;
                call.Reply(8, "b");
            }
        }

        Assert.Equal("200 b MISS index=8 leader", await second);
        Assert.Equal("200 a HIT age=0 index=7 leader", await Ask(one));
    }

    [Theory]
    [InlineData("/v1/health/service/web")]
    [InlineData("/v1/health/service/?cached")]
    [InlineData("/v1/catalog/nodes?cached")]
    [InlineData("/v1/health/node/n?cached")]
    [InlineData("/v1/kv/a?cached")]
    [InlineData("/v1/health/service/web?cached&consistent")]
    [InlineData("/v1/health/service/web?cached&index=zz")]
    [InlineData("/v1/health/service/web?cached&wait=zz")]
    public async Task Other_calls_go_to_the_cluster_as_they_are(string call)
    {
        for (int i = 0; i < 2; i++)
        {
            Task<string> asked = Ask(call);
            ScriptedCluster.Call passed = await _cluster.NextAsync();
            Assert.Equal(call.Split('?')[0], passed.Request.Path);
            passed.Refuse(418, "teapot");
            Assert.Equal("418 teapot", await asked);
        }
    }

    [Fact]
    public async Task A_change_reaches_whoever_waits_for_it()
    {
        await KeepAsync("a", 7);
        Task<string> waits = Ask("/v1/health/service/web?cached&index=7");
        Task<string> waitsMore = Ask("/v1/health/service/web?cached&index=8");
        Assert.False(waits.IsCompleted);
        (await _cluster.NextAsync()).Reply(8, "b");
        Assert.Equal("200 b MISS index=8 leader", await waits);
        Assert.False(waitsMore.IsCompleted);
        (await _cluster.NextAsync()).Reply(9, "c");
        Assert.Equal("200 c MISS index=9 leader", await waitsMore);
        Assert.Equal("200 c HIT age=0 index=9 leader", await Ask("/v1/health/service/web?cached&index=8"));
    }

    [Theory]
    [InlineData("", 300)]
    [InlineData("&wait=10s", 10)]
    [InlineData("&wait=1h", 600)]
    public async Task A_wait_ends_with_what_is_there(string wait, int seconds)
    {
        await KeepAsync("a", 7);
        Task<string> waits = Ask("/v1/health/service/web?cached&index=7" + wait);
        _time.Advance(TimeSpan.FromSeconds(seconds) - TimeSpan.FromMilliseconds(1));
        Assert.False(waits.IsCompleted);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal("200 a MISS index=7 leader", await waits);
    }

    /// <summary>A restored snapshot takes indexes back: who waits for one that will not come soon has to learn it.</summary>
    [Fact]
    public async Task An_index_that_goes_back_ends_the_wait_and_begins_anew()
    {
        await KeepAsync("a", 70);
        Task<string> waits = Ask("/v1/health/service/web?cached&index=70");
        (await _cluster.NextAsync()).Reply(5, "old");
        Assert.Equal("200 old MISS index=5 leader", await waits);
        Assert.Equal("/v1/health/service/web?stale=", (await _cluster.NextAsync()).Text);
    }

    /// <summary>A server that answers at once and without news must not be asked in a loop.</summary>
    [Fact]
    public async Task Answers_without_news_are_asked_for_more_and_more_seldom()
    {
        await KeepAsync("a", 7);
        for (int i = 0; i < 3; i++)
        {
            (await _cluster.NextAsync()).Reply(7, "a");
        }

        await ArmedAsync();
        Assert.Equal(TimeSpan.FromSeconds(1), _time.NextDue);
    }

    [Theory]
    [InlineData("/v1/catalog/service/web?cached", true)]
    [InlineData("/v1/catalog/services?cached", false)]
    [InlineData("/v1/query/web/execute?cached", true)]
    [InlineData("/v1/query/web/execute?cached", false)]
    public async Task An_entry_is_not_served_after_its_token_has_lost_rights(string path, bool isDeleted)
    {
        Task<string> first = Ask(path);
        (await _cluster.NextAsync()).Reply(7, "secret");
        await first;
        if (path.StartsWith("/v1/catalog", StringComparison.Ordinal))
        {
            Assert.True((await _cluster.NextAsync()).Request.Query.Has("index"));
        }

        _tokens.Result = Task.FromResult(isDeleted ? null : Authorizer.Compile([], allowsByDefault: false, "reader"));
        Task<string> second = Ask(path, "stale-if-error=60");
        (await _cluster.NextAsync()).Refuse(403, "denied");
        Assert.Equal("403 denied", await second);
    }

    [Fact]
    public async Task Other_results_at_the_same_index_reach_a_waiting_caller_without_backoff()
    {
        await KeepAsync("a", 7);
        foreach (string body in new[] { "b", "c", "d", "e", "f" })
        {
            Task<string> waiting = Ask("/v1/health/service/web?cached&index=7");
            (await _cluster.NextAsync()).Reply(7, body);
            Assert.Equal($"200 {body} MISS index=7 leader", await waiting);
        }
    }

    [Fact]
    public async Task A_token_lookup_that_hangs_delays_a_hit_only_once()
    {
        await KeepAsync("a", 7);
        _tokens.Result = new TaskCompletionSource<Authorizer?>().Task;
        Task<string> delayed = Ask("/v1/health/service/web?cached");
        Assert.False(delayed.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("200 a HIT age=0 index=7 leader", await delayed);
        Assert.Equal("200 a HIT age=0 index=7 leader", await Ask("/v1/health/service/web?cached"));
    }

    [Fact]
    public async Task A_failure_leaves_the_answer_and_tells_its_age()
    {
        await KeepAsync("a", 7);
        Task<string> waits = Ask("/v1/health/service/web?cached&index=7");
        (await _cluster.NextAsync()).Refuse(500, "No cluster leader");
        Assert.Equal("500 No cluster leader", await waits);
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal("200 a HIT age=3 index=7 leader", await Ask("/v1/health/service/web?cached"));
        ScriptedCluster.Call again = await _cluster.NextAsync();
        Assert.Equal("/v1/health/service/web?stale=", again.Text);
        again.Reply(7, "a");
        await _cluster.NextAsync();
        Assert.Equal("200 a HIT age=0 index=7 leader", await Ask("/v1/health/service/web?cached"));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(3, 1)]
    [InlineData(4, 2)]
    [InlineData(5, 4)]
    [InlineData(8, 32)]
    [InlineData(9, 60)]
    [InlineData(1000, 60)]
    public void Failures_in_a_row_are_followed_by_pauses(int failures, int seconds)
    {
        Assert.Equal(TimeSpan.FromSeconds(seconds), CacheBackoff.After(failures, static _ => TimeSpan.Zero));
        Assert.Equal(TimeSpan.FromSeconds(seconds * 1.5), CacheBackoff.After(failures, static wait => wait / 2));
    }

    [Fact]
    public async Task A_question_without_any_answer_is_not_kept()
    {
        Task<string> first = Ask("/v1/health/service/web?cached&filter=zz");
        (await _cluster.NextAsync()).Refuse(500, "Failed to create boolean expression evaluator");
        Assert.Equal("500 Failed to create boolean expression evaluator", await first);
        Task<string> second = Ask("/v1/health/service/web?cached&filter=zz");
        (await _cluster.NextAsync()).Refuse(500, "again");
        Assert.Equal("500 again", await second);
    }

    [Fact]
    public async Task A_token_that_is_no_more_ends_the_refreshing()
    {
        await KeepAsync("a", 7);
        (await _cluster.NextAsync()).Refuse(403, "ACL not found");
        await ForgottenAsync();
        Task<string> asked = Ask("/v1/health/service/web?cached");
        (await _cluster.NextAsync()).Refuse(403, "ACL not found");
        Assert.Equal("403 ACL not found", await asked);
    }

    [Fact]
    public async Task A_cluster_that_throws_is_an_answer_too()
    {
        Task<string> asked = Ask("/v1/health/service/web?cached");
        (await _cluster.NextAsync()).Answer.SetException(new InvalidOperationException("bug"));
        Assert.Equal("500 internal error: InvalidOperationException", await asked);
    }

    [Fact]
    public async Task What_nobody_asks_for_is_given_up()
    {
        await KeepAsync("a", 7);
        _time.Advance(TimeSpan.FromHours(72));
        (await _cluster.NextAsync()).Reply(8, "b");
        await ForgottenAsync();
        Assert.Equal(2, _cluster.Asked);
    }

    [Fact]
    public async Task A_full_cache_gives_up_what_was_not_asked_for_the_longest()
    {
        _options = _options with { EntriesMax = 2 };
        foreach (string name in (string[])["a", "b"])
        {
            Task<string> asked = Ask($"/v1/health/service/{name}?cached");
            (await _cluster.NextAsync()).Reply(7, name);
            await asked;
            await _cluster.NextAsync();
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal("200 a HIT age=0 index=7 leader", await Ask("/v1/health/service/a?cached"));
        _time.Advance(TimeSpan.FromSeconds(1));

        // Who waits for the one that goes asks anew, and takes the place of the next.
        Task<string> waits = Ask("/v1/health/service/b?cached&index=7");
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("200 a HIT age=0 index=7 leader", await Ask("/v1/health/service/a?cached"));
        Task<string> third = Ask("/v1/health/service/c?cached");
        foreach (ScriptedCluster.Call call in (ScriptedCluster.Call[])[await _cluster.NextAsync(), await _cluster.NextAsync()])
        {
            Assert.False(call.Request.Query.Has("index"));
            call.Reply(9, call.Request.Path.Split('/')[^1]);
        }

        Assert.Equal("200 c MISS index=9 leader", await third);
        Assert.Equal("200 b MISS index=9 leader", await waits);
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("{}\n")]
    public async Task Few_empty_results_hold_a_query_at_a_server(string empty)
    {
        _options = _options with { SpareEntriesMax = 2 };
        await WatchAsync("web", "[1]");
        ScriptedCluster.Call shortLived = await WatchAsync("job", "[1]");
        ScriptedCluster.Call awaited = await WatchAsync("awaited", empty);
        Task<string> waits = Ask("/v1/health/service/awaited?cached&index=7");
        for (int i = 0; i < 10; i++)
        {
            await WatchAsync($"missing{i}", empty);
        }

        // Besides the three above, two empty results stay, and the newest if its first reader had not left yet.
        Assert.InRange(_cache!.Count, 5, 6);
        shortLived.Reply(8, empty);
        await Eventually.TrueAsync(() => shortLived.Stop.IsCancellationRequested, "the query for the name that is gone has ended");

        Assert.Equal(4, _cache.Count);
        Assert.StartsWith("200 [1] HIT", await Ask("/v1/health/service/web?cached"), StringComparison.Ordinal);
        Assert.Contains(" HIT ", await Ask("/v1/health/service/missing9?cached"), StringComparison.Ordinal);
        awaited.Reply(8, "[2]");
        Assert.StartsWith("200 [2] MISS index=8", await waits, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Few_unread_results_hold_a_query_at_a_server()
    {
        _options = _options with { SpareEntriesMax = 1 };
        ScriptedCluster.Call oldest = await WatchAsync("a", "[1]");
        ScriptedCluster.Call unread = await WatchAsync("b", "[1]");
        ScriptedCluster.Call read = await WatchAsync("c", "[1]");
        _time.Advance(_options.UnreadTime);
        await Ask("/v1/health/service/c?cached");

        unread.Reply(8, "[2]");
        await _cluster.NextAsync();

        Assert.Equal((true, false, 2), (oldest.Stop.IsCancellationRequested, read.Stop.IsCancellationRequested, _cache!.Count));
    }

    [Fact]
    public async Task Beyond_the_size_limit_the_least_recently_read_results_go()
    {
        _options = _options with { SizeBytesMax = 12 };
        ScriptedCluster.Call awaited = await WatchAsync("awaited", "[1]");
        Task<string> waits = Ask("/v1/health/service/awaited?cached&index=7");
        _time.Advance(TimeSpan.FromSeconds(1));
        ScriptedCluster.Call oldest = await WatchAsync("a", "[1]");
        ScriptedCluster.Call recent = await WatchAsync("b", "[1]");
        ScriptedCluster.Call growing = await WatchAsync("c", "[1]");
        Assert.Equal(4, _cache!.Count);

        growing.Reply(8, "[1,2]");
        growing = await _cluster.NextAsync();
        Assert.Equal((true, false), (oldest.Stop.IsCancellationRequested, recent.Stop.IsCancellationRequested));

        growing.Reply(9, "[1,2,3,4,5,6,7]");
        await _cluster.NextAsync();
        Assert.Equal(2, _cache.Count);
        Assert.StartsWith("200 [1,2,3,4,5,6,7] HIT", await Ask("/v1/health/service/c?cached"), StringComparison.Ordinal);
        awaited.Reply(8, "[2]");
        Assert.StartsWith("200 [2] MISS index=8", await waits, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Equal_large_results_are_kept_and_counted_once()
    {
        string large = $"[{new string('1', 5000)}]";
        _options = _options with { SizeBytesMax = 2 * large.Length };
        string[] tags = ["a", "b", "c"];
        foreach (string tag in tags)
        {
            Task<string> read = Ask("/v1/health/service/web?cached&tag=" + tag);
            (await _cluster.NextAsync()).Reply(7, large);
            await read;
            await _cluster.NextAsync();
        }

        await WatchAsync("other", "[1]");
        Assert.Equal(4, _cache!.Count);
    }

    [Fact]
    public async Task The_rate_of_fetches_has_a_limit()
    {
        _options = _options with { FetchRate = 0.5, FetchBurst = 2 };
        await KeepAsync("a", 1);
        (await _cluster.NextAsync()).Reply(2, "b");
        await ArmedAsync();
        Assert.Equal(TimeSpan.FromSeconds(2), _time.NextDue);
        _time.Advance(TimeSpan.FromSeconds(2));
        (await _cluster.NextAsync()).Reply(3, "c");
    }

    [Fact]
    public async Task Another_rate_holds_from_the_next_fetch()
    {
        await KeepAsync("a", 1);
        ScriptedCluster.Call fetch = await _cluster.NextAsync();
        _cache!.Reconfigure(_options with { FetchRate = 0.5, FetchBurst = 1 });
        fetch.Reply(2, "b");
        (await _cluster.NextAsync()).Reply(3, "c");
        await ArmedAsync();
        Assert.Equal(TimeSpan.FromSeconds(2), _time.NextDue);
        _cache.Reconfigure(_options);
        _time.Advance(TimeSpan.FromSeconds(2));
        (await _cluster.NextAsync()).Reply(4, "d");
        (await _cluster.NextAsync()).Reply(5, "e");
    }

    [Theory]
    [InlineData("", 2, "200 a HIT age=2")]
    [InlineData("max-age=2", 2, "200 a HIT age=2")]
    [InlineData("max-age=1", 2, "200 b MISS")]
    [InlineData("max-age=0", 0, "200 b MISS")]
    [InlineData("must-revalidate", 0, "200 b MISS")]
    [InlineData("Max-Age=5, Must-Revalidate", 0, "200 b MISS")]
    [InlineData("must-revalidate, max-age=5", 0, "200 b MISS")]
    [InlineData("no-store", 2, "200 a HIT age=2")]
    public async Task The_datacenters_are_as_new_as_the_caller_wants_them(string control, int age, string expected)
    {
        Task<string> first = Ask("/v1/catalog/datacenters?cached");
        (await _cluster.NextAsync()).Answer.SetResult(ApiResponse.Text(200, "a"));
        Assert.Equal("200 a MISS", await first);
        _time.Advance(TimeSpan.FromSeconds(age));
        Task<string> second = Ask("/v1/catalog/datacenters?cached", control);
        if (expected.StartsWith("200 b", StringComparison.Ordinal))
        {
            (await _cluster.NextAsync()).Answer.SetResult(ApiResponse.Text(200, "b"));
        }

        Assert.Equal(expected, await second);
    }

    [Theory]
    [InlineData("max-age=1, stale-if-error=10", "200 a HIT age=5")]
    [InlineData("max-age=1, stale-if-error=4", "500 down")]
    [InlineData("max-age=1", "500 down")]
    public async Task An_old_answer_may_stand_in_for_a_failure(string control, string expected)
    {
        Task<string> first = Ask("/v1/catalog/datacenters?cached");
        (await _cluster.NextAsync()).Answer.SetResult(ApiResponse.Text(200, "a"));
        await first;
        _time.Advance(TimeSpan.FromSeconds(5));
        Task<string> second = Ask("/v1/catalog/datacenters?cached", control);
        Task<string> third = Ask("/v1/catalog/datacenters?cached", control);
        (await _cluster.NextAsync()).Refuse(500, "down");
        Assert.Equal(expected, await second);
        Assert.Equal(expected, await third);
        Assert.Equal(2, _cluster.Asked);
    }

    [Fact]
    public async Task Unread_results_of_prepared_queries_are_kept_for_the_idle_time()
    {
        _options = _options with { SpareEntriesMax = 1, IdleTime = 3 * _options.UnreadTime };
        foreach (string name in (string[])["a", "b", "c", "d"])
        {
            _time.Advance(_options.UnreadTime);
            Task<string> asked = Ask($"/v1/query/{name}/execute?cached");
            (await _cluster.NextAsync()).Answer.SetResult(ApiResponse.Text(200, name));
            await asked;
        }

        Assert.Equal(3, _cache!.Count);
        Assert.Equal("200 b HIT age=1200", await Ask("/v1/query/b/execute?cached"));
    }

    [Fact]
    public async Task No_unread_result_of_a_prepared_query_is_dropped_while_there_is_no_leader()
    {
        _options = _options with { IdleTime = _options.UnreadTime };
        var meta = new ReadMeta(7, KnownLeader: false, TimeSpan.FromSeconds(15), "stale");
        foreach (string name in (string[])["a", "b", "c", "d"])
        {
            _time.Advance(_options.UnreadTime);
            Task<string> asked = Ask($"/v1/query/{name}/execute?cached");
            (await _cluster.NextAsync()).Answer.SetResult(ApiResponse.Text(200, name).WithMeta(meta));
            await asked;
        }

        Assert.Equal(4, _cache!.Count);
    }

    [Fact]
    public async Task Whoever_goes_away_takes_no_answer_from_others()
    {
        using var gone = new CancellationTokenSource();
        Task<string> first = Ask("/v1/health/service/web?cached", stop: gone.Token);
        ScriptedCluster.Call fetch = await _cluster.NextAsync();
        Task<string> second = Ask("/v1/health/service/web?cached");
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        fetch.Reply(7, "a");
        Assert.Equal("200 a MISS index=7 leader", await second);
    }

    [Fact]
    public async Task The_end_of_the_agent_ends_all_waits()
    {
        await KeepAsync("a", 7);
        Task<string> waits = Ask("/v1/health/service/web?cached&index=7");
        await _cache!.DisposeAsync().AsTask().WaitAsync(_timeout);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waits);
        _cache = null;
    }

    /// <summary>An entry for the service "web" that has this answer; the call that waits for the next is not answered.</summary>
    private async Task KeepAsync(string body, ulong index)
    {
        Task<string> first = Ask("/v1/health/service/web?cached");
        (await _cluster.NextAsync()).Reply(index, body);
        Assert.StartsWith($"200 {body} MISS", await first, StringComparison.Ordinal);

        // The reader has its answer before the cache decides to refresh, which depends on the time.
        await _cluster.CalledAsync();
    }

    /// <returns>The blocking query that keeps the service's entry fresh.</returns>
    private async Task<ScriptedCluster.Call> WatchAsync(string service, string body)
    {
        Task<string> first = Ask($"/v1/health/service/{service}?cached");
        (await _cluster.NextAsync()).Reply(7, body);
        await first;
        ScriptedCluster.Call refresh = await _cluster.NextAsync();
        _time.Advance(TimeSpan.FromMilliseconds(1));
        return refresh;
    }

    private Task ArmedAsync() => Eventually.TrueAsync(() => _time.Armed > 0, "a timer is armed");

    /// <summary>The refreshing has ended by itself: the next who asks begins anew.</summary>
    private Task ForgottenAsync() => Eventually.TrueAsync(() => _cache!.Count == 0, "the cache is empty");

    /// <summary>Status, body and the headers that matter; a token may follow a hash sign.</summary>
    private async Task<string> Ask(string call, string control = "", CancellationToken stop = default)
    {
        _cache ??= new AgentCache(
            _cluster,
            _tokens,
            _options,
            new CacheMetrics(new MetricsRegistry(new MetricsOptions(), _time)),
            _time,
            static _ => TimeSpan.Zero,
            NullLogger.Instance)
        {
            Memory = new MemoryBudget(new FakeHeap(limitBytes: 10_000_000), _time),
        };
        string[] parts = call.Split('#');
        string[] target = parts[0].Split('?');
        ApiQuery query = ApiQuery.Parse(target.Length > 1 ? target[1] : string.Empty)!;
        using ApiResponse answer = await _cache.InvokeAsync(
            new ApiRequest
            {
                Method = "GET",
                Path = target[0],
                Query = query,
                Token = parts.Length > 1 ? parts[1] : string.Empty,
                Pretty = query.Has("pretty"),
                Source = new ApiSource("n", "dc1", "127.0.0.1"),
                Headers = new Dictionary<string, string>(StringComparer.Ordinal) { ["cache-control"] = control },
            },
            stop).AsTask().WaitAsync(_timeout, stop);
        var headers = answer.Headers.ToDictionary(StringComparer.Ordinal);
        string text = $"{answer.Status} {Encoding.UTF8.GetString(answer.Body.Span)}";
        text += headers.TryGetValue("X-Cache", out string? cache) ? " " + cache : string.Empty;
        text += headers.TryGetValue("Age", out string? age) ? " age=" + age : string.Empty;
        text += headers.TryGetValue("X-Consul-Index", out string? index) ? " index=" + index : string.Empty;
        return text + (headers.TryGetValue("X-Consul-Effective-Consistency", out string? consistency) ? " " + consistency : string.Empty);
    }
}
