using System.Text;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Watches;
using K8sConsul.TemplateRunner.Tests;

namespace K8sConsul.Contracts.Tests.Watches;

/// <summary>When each type of watch runs its handler. The next request shows that a response was not told.</summary>
public sealed class WatchTests : IAsyncLifetime
{
    private const string Changes = "/v1/kv-changes/p/";
    private const string Recurse = "/v1/kv/p/";
    private const string KeyA = """{"Key":"p/a","Value":"MQ==","Flags":18446744073709551615,"ModifyIndex":3,"Session":"s"}""";
    private const string KeyB = """{"Key":"p/b","Value":null,"ModifyIndex":4,"Namespace":"n"}""";

    private readonly CancellationTokenSource _stop = new();
    private FakeConsul _consul = null!;
    private ConsulClient _client = null!;
    private WatchQuery _query = null!;
    private IAsyncEnumerator<WatchChange> _changes = null!;
    private Task<bool> _next = null!;

    public async ValueTask InitializeAsync()
    {
        _consul = await FakeConsul.StartAsync();
        _client = ConsulClient.TryCreate(new ConsulClientOptions { Address = _consul.Address }, out _)!;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _next);
        await _changes.DisposeAsync();
        _stop.Dispose();
        _client.Dispose();
        await _consul.DisposeAsync();
    }

    /// <summary>The prefix is read with <c>?recurse</c>, as from HashiCorp's Consul.</summary>
    [Theory]
    [InlineData("""{"type":"key","key":"k"}""", "/v1/kv/k", """[{"Key":"k","Session":"NAME"}]""")]
    [InlineData("""{"type":"keyprefix","prefix":"p/"}""", Recurse, """[{"Key":"p/NAME"}]""")]
    [InlineData("""{"type":"keychanges","prefix":"p/"}""", Recurse, """[{"Key":"p/NAME"}]""")]
    [InlineData("""{"type":"services"}""", "/v1/catalog/services", """{"NAME":[]}""")]
    [InlineData("""{"type":"nodes"}""", "/v1/catalog/nodes", """[{"Node":"NAME"}]""")]
    [InlineData("""{"type":"service","service":"s"}""", "/v1/health/service/s", """[{"Node":{"Node":"NAME"}}]""")]
    [InlineData("""{"type":"checks"}""", "/v1/health/state/any", """[{"Node":"NAME"}]""")]
    [InlineData("""{"type":"connect_roots"}""", "/v1/agent/connect/ca/roots", """{"ActiveRootID":"NAME"}""")]
    [InlineData("""{"type":"connect_leaf","service":"s"}""", "/v1/agent/connect/ca/leaf/s", """{"SerialNumber":"NAME"}""")]
    public async Task A_changed_result_is_told_whatever_its_index_and_an_equal_one_never(string parameters, string path, string body)
    {
        Start(parameters);
        if (path == Recurse)
        {
            await ReplyAsync(Changes, string.Empty, 0, status: 404);
        }

        await ReplyAsync(path, body.Replace("NAME", "first"), 7);
        Assert.Contains("first", (await ToldAsync()).Json);

        await ReplyAsync(path, body.Replace("NAME", "first"), 7);
        await ReplyAsync(path, body.Replace("NAME", "first"), 8);
        await ReplyAsync(path, body.Replace("NAME", "granted"), 8);
        Assert.Contains("granted", (await ToldAsync()).Json);

        await ReplyAsync(path, body.Replace("NAME", "granted"), 8);
        await ReplyAsync(path, body.Replace("NAME", "less"), 8);
        (string json, WatchChange change) = await ToldAsync();
        Assert.Contains("less", json);
        Assert.Equal((8UL, true), (change.Index, change.IsShortened));
    }

    [Fact]
    public async Task Events_are_told_only_when_the_index_moves()
    {
        const string Path = "/v1/event/list";
        string[] ids = [.. Enumerable.Range(1, 3).Select(n => $"0000000{n}-0000-0000-0000-000000000000")];
        string[] events = [.. ids.Select(id => $$"""{"ID":"{{id}}"}""")];
        Start("""{"type":"event"}""");
        await ReplyAsync(Path, $"[{events[1]}]", UserEvent.IndexOf(ids[1]));
        Assert.Contains(ids[1], (await ToldAsync()).Json);

        // A timeout, and then an older event that the token may now read.
        await ReplyAsync(Path, $"[{events[1]}]", UserEvent.IndexOf(ids[1]));
        await ReplyAsync(Path, $"[{events[0]},{events[1]}]", UserEvent.IndexOf(ids[1]));
        await ReplyAsync(Path, $"[{string.Join(',', events)}]", UserEvent.IndexOf(ids[2]));

        WatchChange change = (await ToldAsync()).Change;
        Assert.Equal((ids[2], false), (Assert.Single(change.Answer.Items)["ID"].Text, change.IsShortened));
    }

    [Fact]
    public async Task A_prefix_from_changes_has_the_output_of_recurse()
    {
        Start("""{"type":"keyprefix","prefix":"p/"}""");
        await ReplyAsync(Changes, Page(full: true, KeyA), 7);
        await ReplyAsync(Recurse, """["p/a"]""", 3);
        (string json, WatchChange change) = await ToldAsync();
        Assert.Equal((Shaped($"[{KeyA}]"), 3UL), (json, change.Index));

        await ReplyAsync(Changes, Page(full: false), 8);
        await ReplyAsync(Changes, Page(full: true, KeyA), 9);
        await ReplyAsync(Changes, Page(full: false, KeyB), 10);
        (json, change) = await ToldAsync();
        Assert.Equal((Shaped($"[{KeyA},{KeyB}]"), 4UL), (json, change.Index));

        await ReplyAsync(Changes, Page(full: false, deleted: "\"p/a\",\"p/b\""), 11);
        (json, change) = await ToldAsync();
        Assert.Equal(("null", 11UL, false), (json, change.Index, change.IsShortened));
    }

    /// <summary>The only key was written at 3, and the copy is read at 7.</summary>
    [Theory]
    [InlineData(5UL, 5UL)]
    [InlineData(9UL, 7UL)]
    [InlineData(2UL, 3UL)]
    public async Task The_first_index_of_a_prefix_counts_earlier_deletions(ulong listed, ulong expected)
    {
        Start("""{"type":"keyprefix","prefix":"p/"}""");
        await ReplyAsync(Changes, Page(full: true, KeyA), 7);
        await ReplyAsync(Recurse, """["p/a"]""", listed);
        Assert.Equal(expected, (await ToldAsync()).Change.Index);
    }

    [Fact]
    public async Task Key_changes_are_the_difference_from_what_was_told()
    {
        Start("""{"type":"keychanges","prefix":"p/"}""");
        await ReplyAsync(Changes, Page(full: true), 7);
        Assert.Equal("""{"Full":true,"Entries":[],"Deleted":[]}""", (await ToldAsync()).Json);

        await ReplyAsync(Changes, Page(full: false, deleted: "\"p/unknown\""), 8);
        await ReplyAsync(Changes, Page(full: false, $"{KeyA},{KeyB}"), 9);
        Assert.Equal(2, (await ToldAsync()).Change.Answer["Entries"].Items.Count);

        await ReplyAsync(Changes, Page(full: true, $"{KeyA},{KeyB}"), 10);
        await ReplyAsync(Changes, Page(full: true, KeyB), 11);
        (string json, WatchChange change) = await ToldAsync();
        Assert.Equal(("""{"Full":false,"Entries":[],"Deleted":["p/a"]}""", true), (json, change.IsShortened));
    }

    private static string Page(bool full, string entries = "", string deleted = "") =>
        $$"""{"Cursor":"c","Full":{{(full ? "true" : "false")}},"More":false,"Entries":[{{entries}}],"Deleted":[{{deleted}}]}""";

    private static GoJsonValue Parse(string json) => GoJsonParser.Parse(Encoding.UTF8.GetBytes(json));

    private string Shaped(string json) => Encoding.UTF8.GetString(_query.ToJson(Parse(json), pretty: false));

    private void Start(string parameters)
    {
        _query = WatchQuery.Create(new WatchParameters(Parse(parameters).Members.ToDictionary()));
        var time = new FakeTimeProvider();
        _changes = new Watch(_query, new PatientClient(_client, time), time)
            .ChangesAsync(static (failure, _) => Assert.Fail(failure.Message), _stop.Token)
            .GetAsyncEnumerator(_stop.Token);
        _next = _changes.MoveNextAsync().AsTask();
    }

    private async Task ReplyAsync(string path, string body, ulong index, int status = 200) =>
        (await _consul.NextAsync(path)).Reply(body, index, status);

    private async Task<(string Json, WatchChange Change)> ToldAsync()
    {
        Assert.True(await _next.InTimeAsync());
        WatchChange change = _changes.Current;
        _next = _changes.MoveNextAsync().AsTask();
        return (Encoding.UTF8.GetString(_query.ToJson(change.Answer, pretty: false)), change);
    }
}
