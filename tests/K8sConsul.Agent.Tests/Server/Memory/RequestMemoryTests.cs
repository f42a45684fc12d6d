using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Memory;

public sealed class RequestMemoryTests
{
    private const long KiB = 1024;
    private const long MiB = 1024 * KiB;

    /// <summary>Heads get 12.6 MiB of it, and reads 24.</summary>
    private readonly MemoryBudget _budget = new(new FakeHeap(96 * MiB), new ManualTime());

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Blocking_queries_with_large_heads_leave_room_for_smaller_ones_and_those_for_other_requests()
    {
        List<RequestMemory> large = await FillAsync(MiB);
        List<RequestMemory> medium = await FillAsync(100 * KiB);
        Assert.Equal(6, large.Count);
        Assert.InRange(medium.Count, 30, 50);

        using (var other = new RequestMemory(_budget))
        {
            await other.AdmitHeadAsync(3 * MiB, Stop).InTimeAsync();
        }

        using (var ordinary = new RequestMemory(_budget))
        {
            await BlockAsync(ordinary, HeadMemory.FreeBytes);
        }

        large.Concat(medium).ToList().ForEach(memory => memory.Dispose());
        Assert.Equal(0, _budget.Heads.Pool.UsedBytes);
        Assert.Equal(large.Count, (await FillAsync(MiB)).Count);
    }

    [Fact]
    public async Task A_blocking_query_that_is_alone_may_take_the_whole_share()
    {
        using (var alone = new RequestMemory(_budget))
        {
            await BlockAsync(alone, 12 * MiB);
        }

        using var memory = new RequestMemory(_budget);
        Assert.Equal(503, (await Assert.ThrowsAsync<ApiRefusedException>(() => BlockAsync(memory, 13 * MiB))).Status);
    }

    [Fact]
    public void A_filter_counts_once_however_often_it_is_compiled()
    {
        using var memory = new RequestMemory(_budget);
        memory.AdmitFilter("/a", "first", MiB);
        memory.AdmitFilter("/a", "first", MiB);
        memory.AdmitFilter("/a", "second", MiB);

        Assert.Equal((2 * MiB) - HeadMemory.FreeBytes, _budget.Heads.Pool.UsedBytes);
        Assert.Equal(429, Assert.Throws<ApiRefusedException>(() => memory.AdmitFilter("/a", "third", 11 * MiB)).Status);
    }

    [Fact]
    public async Task A_borrowed_body_counts_once_until_its_last_transfer_ends()
    {
        byte[] body = new byte[10 * MiB];
        List<ResponseTransfer> transfers = [];
        for (int i = 0; i < 8; i++)
        {
            using var response = new ApiResponse { FixedBody = body };
            transfers.Add(await ResponseTransfer.AdmitAsync(_budget, response, "GET", compresses: false, Stop).InTimeAsync());
        }

        Assert.Equal(12 * MiB, _budget.Reads.UsedBytes);
        transfers.Take(4).ToList().ForEach(transfer => transfer.Dispose());
        Assert.Equal(11 * MiB, _budget.Reads.UsedBytes);
        transfers.ForEach(transfer => transfer.Dispose());
        Assert.Equal(0, _budget.Reads.UsedBytes);
    }

    private static async Task BlockAsync(RequestMemory memory, long headBytes)
    {
        var request = new ApiRequest { Method = "GET", Path = "/", Query = ApiQuery.Parse("index=1")!, Source = new("n", "dc1", "") };
        await memory.AdmitHeadAsync(headBytes, Stop).InTimeAsync();
        Assert.True(memory.AdmitIfBlocking(request));
    }

    /// <returns>The blocking queries that were admitted before the first refusal.</returns>
    private async Task<List<RequestMemory>> FillAsync(long headBytes)
    {
        List<RequestMemory> admitted = [];
        while (true)
        {
            var memory = new RequestMemory(_budget);
            if (await Record.ExceptionAsync(() => BlockAsync(memory, headBytes)) is { } failure)
            {
                Assert.Equal(429, Assert.IsType<ApiRefusedException>(failure).Status);
                memory.Dispose();
                return admitted;
            }

            admitted.Add(memory);
        }
    }
}
