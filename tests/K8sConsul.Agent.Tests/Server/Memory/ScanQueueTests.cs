using K8sConsul.Api;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Memory;

public sealed class ScanQueueTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("/v1/health/state/any", "", true)]
    [InlineData("/v1/kv/app/", "recurse", true)]
    [InlineData("/v1/kv/app/key", "", false)]
    [InlineData("/v1/health/service/web", "", false)]
    public void Only_reads_of_whole_tables_queue(string path, string query, bool isScan) =>
        Assert.Equal(isScan, ScanQueue.IsScan(TestServer.Request("GET", path, query)));

    [Fact]
    public async Task A_read_that_does_not_end_holds_up_the_next_for_one_turn()
    {
        var time = new FakeTimeProvider();
        var queue = new ScanQueue(time);
        ApiRequest request = TestServer.Request("GET", "/v1/health/state/any");
        using var mayEnd = new ManualResetEventSlim();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await queue.RunAsync(request, ReadSlowly, Stop);
        Task<bool> endless = queue.RunAsync(request, ReadUntilReleased, Stop).AsTask();
        Task<bool> next = queue.RunAsync(request, static () => true, Stop).AsTask();
        await begun.Task.InTimeAsync();
        Assert.False(next.IsCompleted);

        time.Advance(TimeSpan.FromSeconds(1));

        Assert.True(await next.InTimeAsync());
        mayEnd.Set();
        Assert.True(await endless.InTimeAsync());

        bool ReadSlowly()
        {
            time.Advance(TimeSpan.FromMilliseconds(50));
            return true;
        }

        bool ReadUntilReleased()
        {
            begun.SetResult();
            return mayEnd.Wait(Eventually.Timeout, Stop);
        }
    }

    [Fact]
    public async Task Slow_reads_run_one_at_a_time_in_order_and_a_cancelled_one_is_skipped()
    {
        var time = new ManualTime();
        var queue = new ScanQueue(time);
        ApiRequest request = TestServer.Request("GET", "/v1/health/state/any");
        var gate = new TaskCompletionSource();
        var order = new List<int>();
        (await queue.RunAsync(request, () => Read(0), Stop)).Dispose();

        Task<ApiResponse> first = queue.RunAsync(request, ReadAfterGate, Stop).AsTask();
        Task<ApiResponse> cancelled = queue.RunAsync(request, () => Read(2), new CancellationToken(canceled: true)).AsTask();
        Task<ApiResponse> last = queue.RunAsync(request, () => Read(3), Stop).AsTask();
        gate.SetResult();

        await Task.WhenAll(first, last).InTimeAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.Equal([0, 1, 3], order);

        ApiResponse ReadAfterGate()
        {
            Assert.True(SpinWait.SpinUntil(() => gate.Task.IsCompleted, Eventually.Timeout));
            return Read(1);
        }

        ApiResponse Read(int number)
        {
            order.Add(number);
            time.Advance(TimeSpan.FromMilliseconds(50));
            return ApiResponse.Empty();
        }
    }
}
