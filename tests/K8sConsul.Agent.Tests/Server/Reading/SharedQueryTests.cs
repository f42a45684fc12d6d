using System.Runtime.CompilerServices;
using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Reading;

/// <summary>Equal blocking queries share one evaluation, and queries that differ in anything else do not.</summary>
public sealed class SharedQueryTests
{
    private readonly StoreLog _log = new();
    private readonly StateReader _reader;
    private int _runs;
    private int _renderings;
    private int _responses;

    public SharedQueryTests()
    {
        _reader = _log.NewReader();
        Put("k/open");
    }

    [Fact]
    public async Task A_hundred_watchers_cause_one_run_and_one_rendering()
    {
        Task<ApiResponse>[] watchers = [.. Enumerable.Range(1, 100).Select(i => WatchAsync(Request($"index=2&wait={i}s")))];
        Assert.Equal(1, _runs);
        Put("k/secret");

        ApiResponse[] responses = await Task.WhenAll(watchers).InTimeAsync();
        Assert.All(responses, response => Assert.Equal(("k/open k/secret", 3UL), (Text(response), response.Meta!.Value.Index)));
        Assert.Equal((2, 1, 100, 0), (_runs, _renderings, _responses, _reader.SharedQueryCount));
    }

    [Fact]
    public async Task Each_token_gets_its_own_result()
    {
        Authorizer all = Reading(AclRule.All(AclResource.Key, AclAccess.Read));
        Authorizer some = Reading(AclRule.One(AclResource.Key, "k/open", AclAccess.Read));
        Authorizer[] tokens = [all, some, all, some];
        Put("k/secret");
        Task<ApiResponse>[] watchers = [.. tokens.Select(token => WatchAsync(Request("index=3", token)))];
        Assert.Equal(2, _reader.SharedQueryCount);
        Put("k/open");

        // A hidden key does not raise the index of a list.
        Put("k/open");

        ApiResponse[] responses = await Task.WhenAll(watchers).InTimeAsync();
        Assert.Equal(
            [("k/open k/secret", false), ("k/open", true), ("k/open k/secret", false), ("k/open", true)],
            responses.Select(response => (Text(response), response.Meta!.Value.IsFilteredByAcls)));

        static Authorizer Reading(AclRule rule) => Authorizer.Compile([rule], allowsByDefault: false, "same accessor");
    }

    [Fact]
    public async Task Requests_that_can_have_different_responses_share_nothing()
    {
        ApiRequest remote = Request("index=2");
        remote.IsFromRemoteDatacenter = true;
        ApiRequest[] requests =
        [
            Request("index=2"), Request("index=2&filter=a"), Request("index=2&filter=b"), Request("index=2", pretty: true), remote,
            Request("index=2&near=_agent", node: "a"), Request("index=2&near=_agent", node: "b"),
        ];
        Task<ApiResponse>[] watchers = [.. requests.Select(request => WatchAsync(request))];
        Assert.Equal(requests.Length, _reader.SharedQueryCount);
        Put("k/open");
        await Task.WhenAll(watchers).InTimeAsync();
    }

    [Fact]
    public async Task Watchers_that_come_and_go_do_not_disturb_the_others()
    {
        using var gone = new CancellationTokenSource();
        Task<ApiResponse> leaving = WatchAsync(Request("index=2"), gone);
        Task<ApiResponse> early = WatchAsync(Request("index=2"));
        Put("unrelated");
        Task<ApiResponse> late = WatchAsync(Request("index=2"));
        Task<ApiResponse> ahead = WatchAsync(Request("index=4"));
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(leaving.InTimeAsync);

        Put("k/second");
        Assert.All(await Task.WhenAll(early, late).InTimeAsync(), response => Assert.Equal("k/open k/second", Text(response)));
        Put("k/third");
        Assert.Equal("k/open k/second k/third", Text(await ahead.InTimeAsync()));
    }

    [Fact]
    public async Task A_new_request_sees_every_earlier_write()
    {
        Task<ApiResponse> waiting = WatchAsync(Request("index=1000"));
        for (ulong index = 3; index < 100; index++)
        {
            Put("k/open");
            Assert.Equal(index, (await WatchAsync(Request("index=1")).InTimeAsync()).Meta!.Value.Index);
        }

        _log.Replace(new StateStore().Current);
        Assert.Equal(string.Empty, Text(await waiting.InTimeAsync()));
    }

    [Fact]
    public async Task A_waiting_request_does_not_keep_replaced_data_in_memory()
    {
        WeakReference value = PutUnrelatedValue();
        Task<ApiResponse> first = WatchAsync(Request("index=3"));
        GC.Collect();
        Task<ApiResponse> second = WatchAsync(Request("index=3"));
        Assert.Equal(1, _runs);

        // The first deletion of a key would wake the requests, and they refer to the old state while they run.
        Put("other");
        GC.Collect();
        Assert.False(value.IsAlive);

        Put("k/new");
        Assert.All(await Task.WhenAll(first, second).InTimeAsync(), static response => Assert.Equal("k/new k/open", Text(response)));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference PutUnrelatedValue()
    {
        Put("other");
        return new WeakReference(_reader.Current.KvGet("other").Entry);
    }

    private static string Text(ApiResponse response) => Encoding.UTF8.GetString(response.Body.Span);

    private static ApiRequest Request(string query, Authorizer? authorizer = null, bool pretty = false, string node = "n") => new()
    {
        Method = "GET",
        Path = "/v1/kv/k/",
        Query = ApiQuery.Parse(query)!,
        Pretty = pretty,
        Source = new ApiSource(node, "dc1", "127.0.0.1"),
        Authorizer = authorizer ?? Authorizer.Unlimited,
    };

    private Task<ApiResponse> WatchAsync(ApiRequest request, CancellationTokenSource? gone = null)
    {
        var read = new StateRead<RadixRange<KvRecord>>(
            (state, watches) =>
            {
                Interlocked.Increment(ref _runs);
                return state.KvList("k/", watches);
            },
            entries =>
            {
                Interlocked.Increment(ref _renderings);
                return ApiResponse.Text(200, string.Join(' ', entries.Select(static entry => entry.Key)));
            })
        {
            IsShared = true,
            OnResponse = _ => Interlocked.Increment(ref _responses),
        };
        return _reader.ReadAsync(request, read, gone?.Token ?? TestContext.Current.CancellationToken).AsTask();
    }

    private void Put(string key) => _log.Apply(new KvCommand(KvVerb.Set, new KvRecord { Key = key, Value = Guid.NewGuid().ToByteArray() }));
}
