using System.Text;
using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Watches;

namespace K8sConsul.Contracts.Tests.Watches;

/// <summary>Each test lists the responses, and then checks the requests and the copy. A key is written as <c>name=index</c>.</summary>
public sealed class KeyCopyTests
{
    private const string FromStart = "/v1/kv-changes/p?limit=10000";
    private const string Recurse = "/v1/kv/p?recurse=";

    private readonly FakeTimeProvider _time = new();
    private readonly Queue<ConsulAnswer> _responses = [];
    private readonly List<string> _requests = [];
    private readonly KeyCopy _copy;
    private ulong _index;

    public KeyCopyTests() => _copy = new KeyCopy("p", SendAsync, _time);

    [Fact]
    public async Task Changes_are_merged_in_the_order_of_UTF8()
    {
        Page("c1", 9, "b=1 d=2 \U0001F600=3", full: true);
        Page("c2", 20, "a=11 d=12 \uFF5E=13", deleted: "b unknown");

        Assert.Equal(3UL, (await ReadAsync()).ChangeIndex);
        KeyUpdate update = await ReadAsync();

        Assert.Equal("a=11 d=12 \uFF5E=13 \U0001F600=3", Show(update));
        Assert.Equal(["b", "unknown"], update.Deleted);
        Assert.Equal(20UL, update.ChangeIndex);
        Assert.Equal([FromStart, FromStart + "&since=c1&wait=300000ms"], _requests);
    }

    [Fact]
    public async Task A_timeout_returns_the_same_list_and_renews_the_cursor()
    {
        Page("c1", 9, "a=1", full: true);
        Page("c2", 20);
        Page("c3", 30);

        Assert.Same((await ReadAsync()).Keys, (await ReadAsync()).Keys);
        await ReadAsync();
        Assert.Contains("since=c2", _requests[2]);
    }

    [Fact]
    public async Task Pages_are_published_together_also_after_a_failure_and_a_reset_among_them()
    {
        Page("c1", 5, "old=1", full: true);
        Page("c2", 6, "x=6", full: true, more: true);
        Page("c3", 7, "a=2 b=3", full: true, more: true);
        Respond(500, 0, "No cluster leader");
        Page("c4", 8, "b=8 c=4", deleted: "a");

        KeyUpdate first = await ReadAsync();
        await Assert.ThrowsAsync<ConsulException>(ReadAsync);
        KeyUpdate second = await ReadAsync();

        Assert.Equal(("old=1", false), (Show(first), first.IsReset));
        Assert.Equal(("b=8 c=4", true), (Show(second), second.IsReset));
        Assert.Contains("since=c3", _requests[^1]);
    }

    [Fact]
    public async Task After_an_outage_all_keys_are_read_again()
    {
        Page("c1", 5, "a=1", full: true);
        Respond(500, 0);
        Respond(429, 0);
        Page("c2", 6, "b=2", full: true);

        await ReadAsync();
        await Assert.ThrowsAsync<ConsulException>(ReadAsync);
        await Assert.ThrowsAsync<ConsulException>(ReadAsync);

        Assert.Equal("b=2", Show(await ReadAsync()));
        Assert.Equal([false, true, true, false], _requests.Select(request => request.Contains("since=")));
    }

    [Fact]
    public async Task A_caller_that_has_discarded_a_result_does_not_wait()
    {
        Page("c1", 5, "a=1", full: true);
        Page("c2", 6, "a=6");
        Page("c3", 6);

        await ReadAsync();
        await ReadAsync();
        _index = 5;

        Assert.Equal("a=6", Show(await ReadAsync()));
        Assert.Equal(FromStart + "&since=c2", _requests[^1]);
    }

    [Theory]
    [InlineData(302)]
    [InlineData(400)]
    [InlineData(403)]
    [InlineData(404)]
    [InlineData(501)]
    public async Task A_refused_route_is_replaced_by_recurse_and_tried_again_later(int status)
    {
        Page("c1", 50, "a=1", full: true);
        Respond(status, 0);
        List(2, "b=2");
        Respond(404, 3);
        Assert.Equal(["a=1", "b=2", string.Empty], [Show(await ReadAsync()), Show(await ReadAsync()), Show(await ReadAsync())]);

        _time.Advance(_copy.FallbackTime);
        Respond(status, 0);
        List(4, "c=4");
        List(5, "c=5");
        Assert.Equal(["c=4", "c=5"], [Show(await ReadAsync()), Show(await ReadAsync())]);

        _time.Advance(_copy.FallbackTime);
        Page("c2", 60, "d=6", full: true);
        Assert.Equal("d=6", Show(await ReadAsync()));

        string[] expected =
        [
            FromStart, FromStart + "&since=c1&wait=300000ms", Recurse, "/v1/kv/p?index=2&recurse=",
            FromStart + "&wait=300000ms", "/v1/kv/p?index=3&recurse=", "/v1/kv/p?index=4&recurse=", FromStart + "&wait=300000ms",
        ];
        Assert.Equal(expected, _requests);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(503)]
    public async Task The_web_page_of_a_reverse_proxy_is_a_refusal(int status)
    {
        Respond(status, 0, "<html>", "text/html; charset=utf-8");
        List(2, "b=2");

        Assert.Equal("b=2", Show(await ReadAsync()));
    }

    [Theory]
    [InlineData(503, "text/plain")]
    [InlineData(429, "text/html")]
    [InlineData(504, "text/html")]
    public async Task An_overload_or_a_timeout_causes_no_fallback(int status, string type)
    {
        Respond(status, 0, type: type);

        Assert.Equal(status, (await Assert.ThrowsAsync<ConsulException>(ReadAsync)).StatusCode);
        Assert.Equal([FromStart], _requests);
    }

    [Fact]
    public async Task A_refused_token_gets_the_error_of_recurse_and_causes_no_fallback()
    {
        Respond(403, 0, "ACL not found");
        Respond(403, 0, "ACL not found");
        Page("c1", 5, "a=1", full: true);

        Assert.Equal(RefusalCode.TokenNotFound, (await Assert.ThrowsAsync<ConsulException>(ReadAsync)).Code);
        await ReadAsync();
        Assert.Equal([FromStart, Recurse, FromStart], _requests);
    }

    [Theory]
    [InlineData("<html>")]
    [InlineData("{}")]
    [InlineData("""{"Cursor":"c","Full":true,"More":false,"Entries":null,"Deleted":[]}""")]
    public async Task A_malformed_page_is_a_failure_and_not_an_empty_prefix(string body)
    {
        Respond(200, 5, body);
        Assert.Contains("not the JSON expected", (await Assert.ThrowsAsync<ConsulException>(ReadAsync)).Message);
    }

    [Fact]
    public async Task Endless_pages_end_at_the_limit_of_one_response()
    {
        var page = new KvChanges("c", Full: false, More: true, [], []) { SizeBytes = ConsulAnswer.BodyBytesMax / 3 };
        var copy = new KeyCopy("p", (_, _, _) => new(new ConsulReply<KvChanges?>(page, new QueryMeta())), _time);

        ConsulException failure = await Assert.ThrowsAsync<ConsulException>(() => copy.ReadAsync(QueryOptions.None, default));
        Assert.Contains("bytes together", failure.Message);
    }

    private static string Show(KeyUpdate update) => string.Join(' ', update.Keys.Select(key => $"{key.Key}={key.ModifyIndex}"));

    private static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static KvPair[] Entries(string text) =>
        [.. Words(text).Select(word => word.Split('=')).Select(key => new KvPair { Key = key[0], ModifyIndex = ulong.Parse(key[1]) })];

    private void Page(string cursor, ulong index, string entries = "", string deleted = "", bool full = false, bool more = false)
    {
        var page = new { Cursor = cursor, Index = index, Full = full, More = more, Entries = Entries(entries), Deleted = Words(deleted) };
        Respond(200, index, JsonSerializer.Serialize(page));
    }

    private void List(ulong index, string entries) => Respond(200, index, JsonSerializer.Serialize(Entries(entries)));

    private void Respond(int status, ulong index, string body = "", string type = "application/json")
    {
        var headers = new HeaderList();
        headers.Add("Content-Type", type);
        headers.Add("X-Consul-Index", $"{index}");
        _responses.Enqueue(new ConsulAnswer(status, headers, Encoding.UTF8.GetBytes(body)));
    }

    private async Task<KeyUpdate> ReadAsync()
    {
        (KeyUpdate update, QueryMeta meta) = await _copy.ReadAsync(new QueryOptions { WaitIndex = _index }, CancellationToken.None);
        _index = meta.LastIndex;
        return update;
    }

    private ValueTask<ConsulReply<KvChanges?>> SendAsync(
        ConsulRequest<KvChanges?> request, TimeSpan wait, CancellationToken cancellationToken)
    {
        var target = new StringBuilder(request.Path);
        request.Query.AppendTo(target);
        _requests.Add(target.ToString());
        Assert.Equal(_requests[^1].Contains("wait=") || _requests[^1].Contains("index="), wait > TimeSpan.Zero);
        ConsulAnswer response = _responses.Dequeue();
        return new(new ConsulReply<KvChanges?>(request.Read(response), response.Meta()));
    }
}
