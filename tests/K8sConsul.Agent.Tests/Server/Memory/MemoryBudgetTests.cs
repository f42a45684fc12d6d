using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Memory;

public sealed class MemoryBudgetTests
{
    private const long MiB = 1024 * 1024;

    private readonly FakeHeap _heap = new(100 * MiB);
    private readonly ManualTime _time = new();
    private readonly MemoryBudget _budget;

    public MemoryBudgetTests() => _budget = new MemoryBudget(_heap, _time);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_request_waits_for_memory_and_is_refused_when_none_comes()
    {
        MemoryLease first = _budget.Reads.Acquire(20 * MiB);
        Task<MemoryLease> second = _budget.Reads.AcquireAsync(20 * MiB, heldBytes: MiB, Stop).AsTask();
        Task<MemoryLease> third = _budget.Reads.AcquireAsync(20 * MiB, heldBytes: MiB, Stop).AsTask();

        first.Dispose();
        using MemoryLease granted = await second.InTimeAsync();
        _time.Advance(RequestPool.WaitMax);

        Assert.Equal(429, (await Assert.ThrowsAsync<ApiRefusedException>(third.InTimeAsync)).Status);
        Assert.Equal(20 * MiB, _budget.Reads.UsedBytes);
    }

    [Fact]
    public async Task All_shares_follow_a_limit_that_changes()
    {
        _heap.Set(liveBytes: 40 * MiB);
        using MemoryLease held = _budget.Reads.Acquire(10 * MiB);
        long subscriptionBytes = _budget.Subscriptions.CapacityBytes;

        _heap.LimitBytes = 30 * MiB;
        _heap.ChangedLimitBytes = 40 * MiB;
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => _budget.Data.GrowAsync(MiB).AsTask());
        Assert.Contains("a memory limit of 40 MiB", refused.Message, StringComparison.Ordinal);
        Assert.Equal((40 * MiB, 40 * MiB), (_budget.Data.Report().LimitBytes, _budget.Data.Report().ChangedLimitBytes));
        Assert.Throws<ApiRefusedException>(() => _budget.Reads.Acquire(MiB));
        Assert.True(_budget.Subscriptions.CapacityBytes < subscriptionBytes);

        _heap.LimitBytes = 1000 * MiB;
        Assert.True(_budget.Data.TryGrow(100 * MiB));
        using MemoryLease large = _budget.Reads.Acquire(100 * MiB);
        Assert.True(_budget.Subscriptions.CapacityBytes > subscriptionBytes);
    }

    [Fact]
    public void A_request_that_can_never_fit_is_told_so()
    {
        ApiRefusedException refused = Assert.Throws<ApiRefusedException>(() => _budget.Writes.Acquire(30 * MiB));
        Assert.Equal(
            (503, "Not enough memory: the request needs 30 MiB, and this agent has 25 MiB for large request bodies"),
            (refused.Status, refused.Message));
    }

    [Fact]
    public async Task Large_bodies_wait_for_a_collection_only_while_garbage_nearly_fills_the_heap()
    {
        _heap.AllocatedBytes = 70 * MiB;
        await _budget.Data.CollectGarbageIfDueAsync().InTimeAsync();
        Assert.Equal(0, _heap.FullCollections);

        _heap.AllocatedBytes = 80 * MiB;
        await _budget.Data.CollectGarbageIfDueAsync().InTimeAsync();
        Assert.Equal(1, _heap.FullCollections);

        // The collection freed nothing, so another would not either.
        Assert.True(_budget.Data.CollectGarbageIfDueAsync().IsCompleted);
    }

    [Fact]
    public void Readers_take_nothing_from_writes()
    {
        using MemoryLease readers = _budget.Reads.Acquire(25 * MiB);
        _heap.Set(liveBytes: (60 + 25) * MiB);

        Assert.True(_budget.Data.TryGrow(MiB));
        using MemoryLease body = _budget.Writes.Acquire(7 * MiB);
    }

    [Fact]
    public async Task Garbage_does_not_cause_a_refusal()
    {
        _heap.Set(liveBytes: 40 * MiB, garbageBytes: 50 * MiB);
        await _budget.Data.GrowAsync(MiB).InTimeAsync();
        Assert.Equal((1, 41 * MiB), (_heap.FullCollections, _budget.Data.Bytes));
    }

    [Fact]
    public async Task Full_data_refuses_large_writes_first_and_takes_them_again_after_a_delete()
    {
        _heap.Set(liveBytes: 68 * MiB);
        for (int i = 0; i < 10; i++)
        {
            Assert.Equal(503, (await Assert.ThrowsAsync<ApiRefusedException>(() => _budget.Data.GrowAsync(MiB).InTimeAsync())).Status);
        }

        Assert.Equal(1, _heap.FullCollections);
        Assert.True(_budget.Data.TryGrow(1000));

        _heap.Set(liveBytes: 10 * MiB, garbageBytes: 58 * MiB);
        _time.Advance(TimeSpan.FromSeconds(1));
        await _budget.Data.GrowAsync(MiB).InTimeAsync();
    }

    [Theory]
    [InlineData(68, 100_000, false, true)]
    [InlineData(72, 1000, false, false)]
    [InlineData(74, 1000, false, true)]
    [InlineData(74, 100_000, true, false)]
    [InlineData(75, 1000, true, true)]
    public async Task Registrations_stop_after_new_data_and_before_sessions(int liveMiB, int bytes, bool replaces, bool isRefused)
    {
        _heap.Set(liveMiB * MiB);

        Exception? failure = await Record.ExceptionAsync(() => _budget.Data.GrowForRegistrationAsync(bytes, replaces).InTimeAsync());

        Assert.Equal(isRefused ? 503 : null, failure is null ? (int?)null : Assert.IsType<ApiRefusedException>(failure).Status);
        await _budget.Data.GrowEssentialAsync(1000).InTimeAsync();
    }

    [Fact]
    public void A_small_write_allocates_nothing()
    {
        Assert.Equal(0, Allocations.Of(() => _budget.Data.TryGrow(100)));
        Assert.True(_budget.Data.TryGrow(100));
    }

    [Fact]
    public async Task A_restore_is_refused_with_the_limit_that_it_needs()
    {
        _heap.Set(liveBytes: 45 * MiB);
        await _budget.Data.RequireRoomForRestoreAsync(35 * MiB).InTimeAsync();

        var refused = await Assert.ThrowsAsync<ApiRefusedException>(() => _budget.Data.RequireRoomForRestoreAsync(45 * MiB).InTimeAsync());
        Assert.StartsWith("Not enough memory: the restore needs a memory limit of 150 MiB on all servers", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, 30)]
    [InlineData(true, 2)]
    public async Task A_reader_that_stalls_is_ended_and_sooner_while_memory_is_scarce(bool isScarce, int seconds)
    {
        using ApiResponse response = ApiResponse.Bytes(200, contentType: null, new byte[MiB]);
        using ResponseTransfer transfer = await ResponseTransfer.AdmitAsync(_budget, response, "GET", compresses: false, Stop);
        CancellationToken blocked = default;
        Task sending = transfer.SendAsync((_, stop) => new ValueTask(Task.Delay(Timeout.Infinite, blocked = stop)));
        if (isScarce)
        {
            Assert.Throws<ApiRefusedException>(() => _budget.Reads.Acquire(25 * MiB));
        }

        _time.Advance(TimeSpan.FromSeconds(seconds - 0.5));
        Assert.False(blocked.IsCancellationRequested);
        _time.Advance(TimeSpan.FromSeconds(0.5));

        await Assert.ThrowsAsync<ReaderStalledException>(sending.InTimeAsync);
    }

    [Fact]
    public async Task The_response_to_a_write_is_never_refused()
    {
        using MemoryLease readers = _budget.Reads.Acquire(25 * MiB);
        using ApiResponse response = ApiResponse.Bytes(200, contentType: null, new byte[MiB]);
        using ResponseTransfer transfer = await ResponseTransfer.AdmitAsync(_budget, response, "PUT", compresses: false, Stop);
        Assert.InRange(_budget.Reads.UsedBytes, 26 * MiB, 27 * MiB);
    }
}
