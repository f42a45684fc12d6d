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
        List<RequestMemory> large = Fill(MiB);
        List<RequestMemory> medium = Fill(100 * KiB);
        Assert.Equal(6, large.Count);
        Assert.InRange(medium.Count, 30, 50);

        using (var other = new RequestMemory(_budget))
        {
            await other.AdmitHeadAsync(HeadMemory.LargeBytes, Stop).InTimeAsync();
        }

        using (var ordinary = new RequestMemory(_budget))
        {
            Block(ordinary, HeadMemory.FreeBytes);
        }

        large.Concat(medium).ToList().ForEach(memory => memory.Dispose());
        Assert.Equal(0, _budget.Heads.Pool.UsedBytes);
        Assert.Equal(large.Count, Fill(MiB).Count);
    }

    [Fact]
    public void A_large_head_cannot_take_the_whole_share_even_if_it_is_alone()
    {
        using var memory = new RequestMemory(_budget);
        Assert.Equal(503, Assert.Throws<ApiRefusedException>(() => memory.AdmitHead(12 * MiB)).Status);
        Assert.Equal(429, Assert.Throws<ApiRefusedException>(() => Block(memory, 7 * MiB)).Status);
    }

    [Fact]
    public void Heads_that_do_not_block_leave_room_for_each_smaller_size()
    {
        Assert.NotEmpty(Fill(MiB, isBlocking: false));
        Assert.Empty(Fill(HeadMemory.LargeBytes + 1, isBlocking: false));
        Assert.InRange(Fill(100 * KiB).Count, 15, 25);
        Assert.InRange(Fill(100 * KiB, isBlocking: false).Count, 15, 25);
        Assert.InRange(Fill(64 * KiB, isBlocking: false).Count, 30, 40);
    }

    [Fact]
    public void A_refused_filter_takes_nothing()
    {
        using var memory = new RequestMemory(_budget);
        Block(memory, 4 * MiB);
        long before = _budget.Heads.Pool.UsedBytes;

        Assert.Equal(429, Assert.Throws<ApiRefusedException>(() => memory.AdmitFilter("/a", "first", 3 * MiB)).Status);
        Assert.Equal(before, _budget.Heads.Pool.UsedBytes);
    }

    [Fact]
    public void The_filters_of_a_watch_count_against_its_share()
    {
        using (var memory = new RequestMemory(_budget))
        {
            memory.AdmitHead(MiB);
            memory.SwitchTo(_budget.OtherWatches);
            memory.AdmitFilter("/a", "first", MiB);

            Assert.Equal(0, _budget.Heads.Pool.UsedBytes);
            Assert.Equal(429, Assert.Throws<ApiRefusedException>(() => memory.AdmitFilter("/a", "second", MiB)).Status);
        }

        Assert.Equal(0, _budget.OtherWatches.UsedBytes);
    }

    [Theory]
    [InlineData("/v1/discovery-chain/web", true)]
    [InlineData("/v1/query", false)]
    public void Only_a_POST_that_reads_is_a_blocking_query(string path, bool isBlocking)
    {
        using var memory = new RequestMemory(_budget);
        Assert.Equal(isBlocking, memory.AdmitIfBlocking(Blocking("POST", path)));
    }

    [Fact]
    public void A_filter_counts_once_however_often_it_is_compiled()
    {
        using var memory = new RequestMemory(_budget);
        memory.AdmitFilter("/a", "first", MiB);
        memory.AdmitFilter("/a", "first", MiB);
        memory.AdmitFilter("/a", "second", MiB);

        Assert.Equal((2 * MiB) - HeadMemory.FreeBytes, _budget.Heads.Pool.UsedBytes);
        Assert.Equal(429, Assert.Throws<ApiRefusedException>(() => memory.AdmitFilter("/a", "third", 7 * MiB)).Status);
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

    [Fact]
    public async Task The_readers_of_one_borrowed_body_all_wait_while_the_share_is_full()
    {
        using var response = new ApiResponse { FixedBody = new byte[5 * MiB] };
        Task<ResponseTransfer>[] waiting;
        using (_budget.Reads.Charge(_budget.Reads.CapacityBytes))
        {
            waiting = [.. Enumerable.Range(0, 50).Select(_ => AdmitAsync(response))];
            Assert.DoesNotContain(waiting, static transfer => transfer.IsCompleted);
        }

        Array.ForEach(await Task.WhenAll(waiting).InTimeAsync(), static transfer => transfer.Dispose());
        Assert.Equal(0, _budget.Reads.UsedBytes);
    }

    [Fact]
    public async Task A_borrowed_body_that_exceeds_the_share_is_sent_but_no_second_one()
    {
        using var first = new ApiResponse { FixedBody = new byte[30 * MiB] };
        using var second = new ApiResponse { FixedBody = new byte[30 * MiB] };
        using (await AdmitAsync(first).InTimeAsync())
        using (await AdmitAsync(first).InTimeAsync())
        {
            Assert.Equal(429, (await Assert.ThrowsAsync<ApiRefusedException>(() => AdmitAsync(second))).Status);
        }

        Assert.Equal(0, _budget.Reads.UsedBytes);
    }

    private static ApiRequest Blocking(string method, string path) =>
        new() { Method = method, Path = path, Query = ApiQuery.Parse("index=1")!, Source = new("n", "dc1", "") };

    private Task<ResponseTransfer> AdmitAsync(ApiResponse response) =>
        ResponseTransfer.AdmitAsync(_budget, response, "GET", compresses: false, Stop).AsTask();

    private static void Block(RequestMemory memory, long headBytes)
    {
        memory.AdmitHead(headBytes);
        Assert.True(memory.AdmitIfBlocking(Blocking("GET", "/")));
    }

    /// <returns>The requests that were admitted before the first refusal.</returns>
    private List<RequestMemory> Fill(long headBytes, bool isBlocking = true)
    {
        List<RequestMemory> admitted = [];
        while (true)
        {
            var memory = new RequestMemory(_budget);
            Action admit = isBlocking ? () => Block(memory, headBytes) : () => memory.AdmitHead(headBytes);
            if (Record.Exception(admit) is { } failure)
            {
                Assert.Equal(429, Assert.IsType<ApiRefusedException>(failure).Status);
                memory.Dispose();
                return admitted;
            }

            admitted.Add(memory);
        }
    }
}
