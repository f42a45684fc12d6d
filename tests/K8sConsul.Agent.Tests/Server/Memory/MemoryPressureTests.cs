using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Memory;

/// <summary>A heap of 100 MB with 50 MB of data, and holders whose true size only a collection shows.</summary>
public sealed class MemoryPressureTests
{
    private const long MB = 1_000_000;

    private readonly FakeHeap _heap = new(100 * MB);
    private readonly ManualTime _time = new();
    private readonly MemoryBudget _budget;
    private readonly List<(Task Released, long Bytes)> _readers = [];
    private readonly List<string> _rounds = [];
    private long _cacheBytes;

    public MemoryPressureTests()
    {
        _budget = new MemoryBudget(_heap, _time);
        _heap.Set(liveBytes: 50 * MB);
        _heap.HeldBytes = () => _cacheBytes + _readers.Where(reader => !reader.Released.IsCompleted).Sum(reader => reader.Bytes);
        Pressure.AddCache(() => _cacheBytes, () => _cacheBytes = 0);
        Pressure.OnGaveWay = (kind, count, shortage) => _rounds.Add($"{shortage}: {count} {kind}");
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private MemoryPressure Pressure => _budget.Pressure;

    [Fact]
    public async Task Caches_and_then_the_oldest_readers_give_way_until_the_log_has_room()
    {
        _cacheBytes = 2 * MB;
        Task oldest = await StartReaderAsync(keptBytes: 20 * MB);
        Pressure.NoteSuperseded(20 * MB);
        Task younger = await StartReaderAsync(keptBytes: 15 * MB);
        Pressure.NoteSuperseded(20 * MB);
        Task current = await StartReaderAsync(keptBytes: 0);

        Assert.True(await MakeRoomAsync());

        Assert.Equal(["Critical: 1 Cache", "Critical: 1 OldVersion"], _rounds);
        Assert.True((await Assert.ThrowsAsync<ReaderStalledException>(oldest.InTimeAsync)).GaveWay);
        Assert.Equal((false, false), (younger.IsCompleted, current.IsCompleted));
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(7, true)]
    public async Task A_large_cache_gives_way_in_a_well_filled_heap(long cacheMegabytes, bool isDropped)
    {
        _heap.Set(liveBytes: 72 * MB);
        _cacheBytes = cacheMegabytes * MB;

        Assert.True(await MakeRoomAsync());

        Assert.Equal(isDropped, _cacheBytes == 0);
    }

    [Fact]
    public async Task A_holder_whose_estimate_is_zero_gives_way_too()
    {
        Task reader = await StartReaderAsync(keptBytes: 45 * MB);

        Assert.True(await MakeRoomAsync());

        Assert.Equal(["Critical: 1 Transfer"], _rounds);
        await Assert.ThrowsAsync<ReaderStalledException>(reader.InTimeAsync);
    }

    [Fact]
    public async Task A_blocking_query_gives_way_after_the_responses_and_before_the_watch_of_a_key()
    {
        Task<ApiResponse> key = StartBlockingQueryAsync("/v1/kv/lock", keptBytes: MB);
        Task<ApiResponse> service = StartBlockingQueryAsync("/v1/health/service/web", keptBytes: 40 * MB);
        Task reader = await StartReaderAsync(keptBytes: MB);

        Assert.True(await MakeRoomAsync());

        Assert.Equal(["Critical: 1 Transfer", "Critical: 1 BlockingQuery"], _rounds);
        await Assert.ThrowsAsync<ReaderStalledException>(reader.InTimeAsync);
        using ApiResponse ended = await service.InTimeAsync();
        Assert.Equal((429, false), (ended.Status, key.IsCompleted));
    }

    [Fact]
    public async Task All_work_waits_while_a_nearly_full_heap_is_measured()
    {
        var collection = new TaskCompletionSource();
        _heap.Collection = collection.Task;
        Task<bool> first = MakeRoomAsync(garbageBytes: 40 * MB);

        Task<bool> second = Pressure.MakeRoomAsync(bytes: 0).AsTask();

        Assert.False(second.IsCompleted);
        collection.SetResult();
        Assert.True(await first && await second.InTimeAsync());
        Assert.True(Pressure.MakeRoomAsync(bytes: 0).AsTask().IsCompleted);
    }

    [Fact]
    public async Task Only_a_bounded_number_of_new_blocking_queries_wait_for_a_measurement()
    {
        var collection = new TaskCompletionSource();
        _heap.Collection = collection.Task;
        Task<bool> log = MakeRoomAsync(garbageBytes: 40 * MB);

        Task<ApiResponse>[] services = [.. Enumerable.Range(0, 200).Select(_ => StartBlockingQueryAsync("/v1/health/service/web", 0))];
        Task<ApiResponse> key = StartBlockingQueryAsync("/v1/kv/lock", keptBytes: 0);

        Assert.Equal((2 * MB / HeadMemory.FreeBytes, false), (services.LongCount(query => !query.IsCompleted), key.IsCompleted));
        using ApiResponse refused = await services[^1];
        Assert.Equal(429, refused.Status);
        collection.SetResult();
        await log;
    }

    [Fact]
    public async Task A_request_that_has_waited_looks_again_whether_others_have_used_up_the_room()
    {
        var collection = new TaskCompletionSource();
        _heap.Collection = collection.Task;
        Task<bool> log = MakeRoomAsync(garbageBytes: 40 * MB);
        Task request = Pressure.WaitForRoomAsync(Stop).AsTask();

        _heap.TotalAllocatedBytes += 2 * MB;
        collection.SetResult();
        await Task.WhenAll(log, request).InTimeAsync();

        Assert.Equal(2, _heap.YoungCollections);
    }

    [Fact]
    public async Task Work_without_an_estimate_looks_at_the_heap_when_the_process_has_allocated_much()
    {
        Task reader = await StartReaderAsync(keptBytes: 45 * MB);
        _heap.Set(liveBytes: 50 * MB, garbageBytes: 45 * MB);
        _heap.AllocatedBytes = 95 * MB;
        _heap.TotalAllocatedBytes += 2 * MB;

        Assert.True(await Pressure.MakeRoomAsync(bytes: 0).InTimeAsync());

        await Assert.ThrowsAsync<ReaderStalledException>(reader.InTimeAsync);
    }

    [Fact]
    public async Task A_reader_gives_way_to_a_large_entry_although_the_heap_is_below_the_threshold()
    {
        Task reader = await StartReaderAsync(keptBytes: 30 * MB);

        Assert.True(await MakeRoomAsync(wantedBytes: 30 * MB));

        await Assert.ThrowsAsync<ReaderStalledException>(reader.InTimeAsync);
    }

    [Fact]
    public async Task A_holder_that_throws_is_reported_and_does_not_stop_the_log()
    {
        Exception? reported = null;
        Pressure.OnFailed = failure => reported = failure;
        Pressure.AddCache(static () => 45 * MB, static () => throw new InvalidOperationException());
        _heap.Set(liveBytes: 95 * MB);

        Assert.False(await MakeRoomAsync());

        Assert.IsType<InvalidOperationException>(reported);
    }

    [Fact]
    public async Task Garbage_ends_no_reader()
    {
        Task reader = await StartReaderAsync(keptBytes: 15 * MB);
        Pressure.NoteSuperseded(500 * MB);

        Assert.True(await MakeRoomAsync(garbageBytes: 20 * MB));

        Assert.Equal((1, false), (_heap.FullCollections, reader.IsCompleted));
    }

    [Fact]
    public async Task The_log_does_not_wait_while_the_heap_has_room()
    {
        _heap.AllocatedBytes = 80 * MB;

        ValueTask<bool> room = Pressure.MakeRoomAsync(2 * MB);

        Assert.True(room.IsCompleted && await room);
        Assert.Equal((0, 0), (_heap.YoungCollections, _heap.FullCollections));
    }

    [Fact]
    public async Task A_reader_of_an_old_version_is_ended_before_a_write_is_refused()
    {
        Task reader = await StartReaderAsync(keptBytes: 28 * MB);
        Pressure.NoteSuperseded(28 * MB);
        _heap.Set(liveBytes: 50 * MB, garbageBytes: 28 * MB);

        Task write = _budget.Data.ReplaceAsync(MB).AsTask();
        await Assert.ThrowsAsync<ReaderStalledException>(reader.InTimeAsync);
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromMilliseconds(500));

        await write.InTimeAsync();
        Assert.Equal(["Write: 1 OldVersion"], _rounds);
    }

    [Fact]
    public async Task A_full_server_refuses_writes_and_lets_its_data_be_exported()
    {
        _heap.Set(liveBytes: 73 * MB);
        Task export = await StartReaderAsync(keptBytes: 0);

        await Assert.ThrowsAsync<ApiRefusedException>(() => _budget.Data.GrowAsync(1000).InTimeAsync());

        Assert.False(export.IsCompleted);
    }

    [Fact]
    public async Task New_requests_are_refused_while_nothing_else_helps()
    {
        using var stop = new CancellationTokenSource();
        Task running = Pressure.RunAsync(stop.Token);
        _heap.Set(liveBytes: 95 * MB);
        await Eventually.TrueAsync(() => Pressure.IsRefusing, "requests are refused");

        Assert.Equal(429, Assert.Throws<ApiRefusedException>(() => _budget.Reads.Acquire(1000)).Status);
        Assert.Equal(429, Assert.Throws<ApiRefusedException>(() => _budget.Writes.Acquire(1000)).Status);
        using MemoryLease? checkResult = _budget.TryAdmitEssentialWrite("/v1/agent/check/update/web", 1000);
        Assert.NotNull(checkResult);

        _heap.Set(liveBytes: 50 * MB);
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromMilliseconds(500));
        await Eventually.TrueAsync(() => !Pressure.IsRefusing, "requests are accepted");
        await stop.EndAsync(running);
    }

    private Task<bool> MakeRoomAsync(long garbageBytes = 0, long wantedBytes = 2 * MB)
    {
        _heap.Set(_heap.LiveBytes, _heap.HeldBytes() + garbageBytes);
        _heap.AllocatedBytes = _heap.SurvivedBytes;
        return Pressure.MakeRoomAsync(wantedBytes).InTimeAsync();
    }

    private async Task<ApiResponse> StartBlockingQueryAsync(string path, long keptBytes)
    {
        using var memory = new RequestMemory(_budget);
        var request = new ApiRequest { Method = "GET", Path = path, Source = new ApiSource("n1", "dc1", string.Empty) };
        return await memory.RunBlockingAsync(request, WaitAsync, Stop);

        ValueTask<ApiResponse> WaitAsync(CancellationToken stop)
        {
            Task<ApiResponse> waiting = new TaskCompletionSource<ApiResponse>().Task.WaitAsync(stop);
            lock (_readers)
            {
                _readers.Add((waiting, keptBytes));
            }

            return new(waiting);
        }
    }

    /// <returns>The task that sends a response to a reader which takes nothing.</returns>
    private async Task<Task> StartReaderAsync(long keptBytes)
    {
        var response = new ApiResponse { Stream = static (output, stop) => output.WriteAsync(new byte[1], stop).AsTask() };
        ResponseTransfer transfer = await ResponseTransfer.AdmitAsync(_budget, response, "GET", compresses: false, Stop);
        var released = new TaskCompletionSource();
        _readers.Add((released.Task, keptBytes));
        return SendAsync();

        async Task SendAsync()
        {
            try
            {
                await transfer.SendAsync(static (_, stop) => new ValueTask(Task.Delay(Timeout.Infinite, stop)));
            }
            finally
            {
                released.SetResult();
                transfer.Dispose();
                response.Dispose();
            }
        }
    }
}
