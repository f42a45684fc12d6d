using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Rpc;

/// <summary>Reads of single keys share gRPC calls, and nothing else: each has its own token, response and delay.</summary>
public sealed class ReadBatchTests
{
    private readonly ManualTime _time = new();
    private readonly List<int> _batchSizes = [];
    private readonly TaskCompletionSource _network = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ReadBatcher _batcher;

    public ReadBatchTests() => _batcher = new ReadBatcher(SendAsync, _time);

    [Theory]
    [InlineData("GET", "/v1/kv/a", "", true)]
    [InlineData("GET", "/v1/kv/a", "stale&raw&dc=dc1", true)]
    [InlineData("GET", "/v1/kv/a", "index=5", false)]
    [InlineData("GET", "/v1/kv/a", "recurse", false)]
    [InlineData("GET", "/v1/kv/a", "dc=dc2", false)]
    [InlineData("DELETE", "/v1/kv/a", "", false)]
    [InlineData("GET", "/v1/health/state/any", "", false)]
    public void Only_reads_of_one_key_are_batched(string method, string path, string query, bool isBatched) =>
        Assert.Equal(isBatched, ReadBatches.Accepts(ApiWire.ToCall(TestServer.Request(method, path, query), toLeader: false)));

    [Fact]
    public async Task Concurrent_reads_share_calls_and_get_their_own_responses()
    {
        Task<ApiReply?>[] reads = [.. Enumerable.Range(0, 100).Select(i => ReadAsync($"k{i}", token: $"t{i}"))];
        _network.SetResult();
        ApiReply?[] replies = await Task.WhenAll(reads).InTimeAsync();
        Assert.Equal(Enumerable.Range(0, 100).Select(i => $"/v1/kv/k{i} t{i}"), replies.Select(reply => reply!.Body.ToStringUtf8()));
        Assert.Equal([1, 1, 64, 34], _batchSizes);
    }

    [Fact]
    public async Task A_slow_read_is_left_out_of_its_batch()
    {
        var batch = new ApiCalls { Calls = { Call("slow"), Call("a") } };
        Task<ApiReplies> answering = ReadBatches.AnswerAsync(batch, HandleAsync, _time, TestContext.Current.CancellationToken);
        _time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal([ReadBatches.NotAnswered, 200], (await answering.InTimeAsync()).Replies.Select(reply => reply.Status));
    }

    [Fact]
    public async Task A_read_that_throws_does_not_fail_the_others()
    {
        var batch = new ApiCalls { Calls = { Call("broken"), Call("a") } };
        ApiReplies answer = await ReadBatches.AnswerAsync(batch, HandleAsync, _time, TestContext.Current.CancellationToken);
        Assert.Equal([ReadBatches.NotAnswered, 200], answer.Replies.Select(reply => reply.Status));
    }

    [Fact]
    public async Task A_large_value_is_read_on_its_own_and_pauses_the_batches()
    {
        _network.SetResult();
        Assert.Null(await ReadAsync("large").InTimeAsync());
        Assert.Null(await ReadAsync("a").InTimeAsync());
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.NotNull(await ReadAsync("a").InTimeAsync());
        Assert.Equal(2, _batchSizes.Count);
    }

    [Fact]
    public async Task An_older_server_gets_single_calls()
    {
        _network.SetException(new RpcException(new Status(StatusCode.Unimplemented, "unknown method")));
        Assert.Null(await ReadAsync("a").InTimeAsync());
        Assert.Null(await ReadAsync("a").InTimeAsync());
        Assert.Single(_batchSizes);
    }

    [Fact]
    public async Task Queued_reads_fail_with_the_batch_before_them()
    {
        Task<ApiReply?>[] reads = [.. Enumerable.Range(0, 5).Select(_ => ReadAsync("a"))];
        _network.SetException(new RpcException(new Status(StatusCode.Unavailable, "connection closed")));
        foreach (Task<ApiReply?> read in reads)
        {
            await Assert.ThrowsAsync<RpcException>(read.InTimeAsync);
        }

        Assert.Equal([1, 1], _batchSizes);
    }

    [Fact]
    public async Task A_server_refuses_a_write_in_a_batch()
    {
        var batch = new ApiCalls { Calls = { new ApiCall { Method = "DELETE", Path = "/v1/kv/a" } } };
        RpcException refused = await Assert.ThrowsAsync<RpcException>(
            () => ReadBatches.AnswerAsync(batch, HandleAsync, _time, TestContext.Current.CancellationToken));
        Assert.Equal(StatusCode.InvalidArgument, refused.StatusCode);
    }

    private static ApiCall Call(string key, string token = "") => new() { Method = "GET", Path = "/v1/kv/" + key, Token = token };

    private static async ValueTask<ApiResponse> HandleAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (request.Path == "/v1/kv/broken")
        {
            throw new InvalidOperationException("a fault in the handler");
        }

        if (request.Path == "/v1/kv/slow")
        {
            await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
        }

        return ApiResponse.Text(200, request.Path == "/v1/kv/large" ? new string('v', 100_000) : $"{request.Path} {request.Token}");
    }

    private Task<ApiReply?> ReadAsync(string key, string token = "") => _batcher.ReadAsync(Call(key, token), timeout: null);

    private async Task<ApiReplies> SendAsync(ApiCalls batch, TimeSpan? timeout)
    {
        _batchSizes.Add(batch.Calls.Count);
        await _network.Task;
        return await ReadBatches.AnswerAsync(batch, HandleAsync, _time, CancellationToken.None);
    }
}
