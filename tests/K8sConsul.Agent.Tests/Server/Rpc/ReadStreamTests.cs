using Grpc.Core;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Timing;

namespace K8sConsul.Server.Tests.Rpc;

/// <summary>Frequent batches share an open call. Whatever happens to that call, each batch gets its own response or an error.</summary>
public sealed class ReadStreamTests : IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private readonly RpcPool _pool = new(StoppedClock.Instance);
    private readonly Peer _peer = new();
    private readonly ReadStream _reads;
    private RpcHost _host = null!;

    public ReadStreamTests() => _reads = new ReadStream(() => _pool.Client(_host.EndPoint.ToString()), _time);

    public async ValueTask InitializeAsync() => _host = await FakePeers.StartAsync(_peer);

    public async ValueTask DisposeAsync()
    {
        _pool.Dispose();
        await _host.DisposeAsync();
    }

    [Fact]
    public async Task The_stream_opens_for_frequent_batches_and_closes_when_idle()
    {
        Assert.Equal("a alone", await ReadAsync("a"));
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal("b alone", await ReadAsync("b"));
        Assert.Equal("c on stream 1", await ReadAsync("c"));
        _time.Advance(TimeSpan.FromSeconds(29));
        Assert.Equal("d on stream 1", await ReadAsync("d"));
        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal("e alone", await ReadAsync("e"));
        Assert.Equal("f on stream 2", await ReadAsync("f"));
    }

    [Theory]
    [InlineData(nameof(StatusCode.Unimplemented))]
    [InlineData(nameof(StatusCode.Unavailable))]
    public async Task A_batch_whose_stream_fails_is_repeated_and_the_stream_is_tried_again_later(string failure)
    {
        await ReadAsync("a");
        Assert.Equal($"{failure} alone", await ReadAsync(failure));
        Assert.Equal("b alone", await ReadAsync("b"));
        _time.Advance(TimeSpan.FromSeconds(30));
        await ReadAsync("c");
        Assert.Equal("d on stream 2", await ReadAsync("d"));
    }

    [Fact]
    public async Task A_batch_that_hangs_holds_up_no_other_and_times_out()
    {
        await ReadAsync("a");
        Task<string> hanging = ReadAsync("hang");
        await _peer.Hangs.Task.InTimeAsync();
        Assert.Equal("b alone", await ReadAsync("b"));
        _time.Advance(TimeSpan.FromSeconds(20));
        Assert.Equal(StatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<RpcException>(() => hanging)).StatusCode);
        Assert.Equal("c alone", await ReadAsync("c"));
    }

    private async Task<string> ReadAsync(string path)
    {
        ApiReplies replies = await _reads.SendAsync(new ApiCalls { Calls = { new ApiCall { Path = path } } }, timeout: null).InTimeAsync();
        return Assert.Single(replies.Replies).ContentType;
    }

    /// <summary>Responds with the path and the way in which it came. On a stream, the name of a status fails with that status.</summary>
    private sealed class Peer : Internal.InternalBase
    {
        private int _streams;

        public TaskCompletionSource Hangs { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override Task<ApiReplies> BatchedReads(ApiCalls request, ServerCallContext context) =>
            Task.FromResult(Reply($"{request.Calls[0].Path} alone"));

        public override async Task StreamedReads(
            IAsyncStreamReader<ApiCalls> requestStream, IServerStreamWriter<ApiReplies> responseStream, ServerCallContext context)
        {
            int number = Interlocked.Increment(ref _streams);
            await foreach (ApiCalls batch in requestStream.ReadAllAsync(context.CancellationToken))
            {
                string path = batch.Calls[0].Path;
                if (Enum.TryParse(path, out StatusCode failure))
                {
                    throw new RpcException(new Status(failure, "refused"));
                }

                if (path == "hang")
                {
                    Hangs.SetResult();
                    await Task.Delay(Timeout.Infinite, context.CancellationToken);
                }

                await responseStream.WriteAsync(Reply($"{path} on stream {number}"), context.CancellationToken);
            }
        }

        private static ApiReplies Reply(string text) => new() { Replies = { new ApiReply { ContentType = text } } };
    }
}
