using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Memory;

/// <summary>A heap of 100 MB, and bodies with 20,000 objects, which count about 10 MB.</summary>
public sealed class DecodingTests
{
    private const long MB = 1_000_000;

    private static readonly string _manyObjects = $"[{string.Join(',', Enumerable.Repeat("{}", 20_000))}]";

    private readonly FakeHeap _heap = new(100 * MB);
    private readonly MemoryBudget _budget;

    public DecodingTests() => _budget = new MemoryBudget(_heap, new ManualTime());

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("", 0)]
    [InlineData("""{"a": [1, "{},{}", null], "b": {}}""", (2 * 512) + (4 * 64))]
    [InlineData("[{}, oops, {}, {}]", 512 + 64)]
    public void The_estimate_counts_values_up_to_the_first_mistake(string json, long bytes) =>
        Assert.Equal(bytes, DecodedSize.Of(Encoding.UTF8.GetBytes(json)));

    [Theory]
    [InlineData(60, "/v1/config", 200)]
    [InlineData(72, "/v1/config", 503)]
    [InlineData(72, "/v1/kv/document", 200)]
    public async Task A_body_with_many_values_is_decoded_only_if_they_fit_beside_the_data(long dataMegabytes, string path, int status)
    {
        _heap.Set(liveBytes: dataMegabytes * MB);

        Assert.Equal(status, await RunAsync(path, static (_, _) => new(ApiResponse.Empty())).InTimeAsync());

        Assert.Equal(0, _budget.Decoding.UsedBytes);
    }

    [Fact]
    public async Task Bodies_that_exceed_the_share_take_turns()
    {
        var first = new TaskCompletionSource<ApiResponse>();
        Task<int> running = RunAsync("/v1/config", (_, _) => new(first.Task));
        Task<int> waiting = RunAsync("/v1/txn", static (_, _) => new(ApiResponse.Empty()));
        Assert.False(waiting.IsCompleted);

        first.SetResult(ApiResponse.Empty());

        Assert.Equal((200, 200), (await running.InTimeAsync(), await waiting.InTimeAsync()));
    }

    [Fact]
    public async Task An_operation_within_a_handler_does_not_wait_for_that_handler()
    {
        ApiOperation inner = OperationOf(static (_, _) => new(ApiResponse.Empty()));

        Assert.Equal(200, await RunAsync("/v1/txn", inner.RunAsync).InTimeAsync());
    }

    private static ApiOperation OperationOf(ApiHandler handler) => new("PUT", ApiScope.Server, Permission.Open, handler);

    private async Task<int> RunAsync(string path, ApiHandler handler)
    {
        using var memory = new RequestMemory(_budget);
        var request = new ApiRequest
        {
            Method = "PUT",
            Path = path,
            Body = Encoding.UTF8.GetBytes(_manyObjects),
            Source = new ApiSource("n1", "dc1", string.Empty),
            Authorizer = Authorizer.Unlimited,
            Memory = memory,
        };
        try
        {
            using ApiResponse response = await OperationOf(handler).RunAsync(request, Stop);
            return response.Status;
        }
        catch (ApiRefusedException refused)
        {
            return refused.Status;
        }
    }
}
