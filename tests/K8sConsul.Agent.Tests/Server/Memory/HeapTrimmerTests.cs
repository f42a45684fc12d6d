using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Memory;

public sealed class HeapTrimmerTests : IDisposable
{
    private const long Mebibyte = 1024 * 1024;

    private readonly ManualTime _time = new();
    private readonly FakeHeap _heap = new(1024 * Mebibyte);
    private readonly CancellationTokenSource _stop = new();
    private long _supersededBytes;

    private (int Young, int Full, int Compactions) Collections => (_heap.YoungCollections, _heap.FullCollections, _heap.Compactions);

    public void Dispose() => _stop.Dispose();

    [Fact]
    public async Task Without_load_a_little_garbage_is_collected()
    {
        Task trimming = HeapTrimmer.RunAsync(_heap, () => _supersededBytes, _time, _stop.Token);

        await PassPeriodAsync(allocatedBytes: Mebibyte);
        Assert.Equal((0, 0, 0), Collections);
        await PassPeriodAsync(allocatedBytes: Mebibyte);
        Assert.Equal((1, 0, 0), Collections);
        await PassPeriodAsync(allocatedBytes: 0);
        Assert.Equal((1, 0, 0), Collections);
        await _stop.EndAsync(trimming);
    }

    [Fact]
    public async Task A_light_load_is_collected_in_steps_until_it_ends()
    {
        Task trimming = HeapTrimmer.RunAsync(_heap, () => _supersededBytes, _time, _stop.Token);
        await PassPeriodAsync(allocatedBytes: 10 * Mebibyte);

        for (int step = 0; step < 5; step++)
        {
            Assert.Equal(TimeSpan.FromSeconds(2), _time.NextDue);
            await PassPeriodAsync(allocatedBytes: 0);
        }

        Assert.Equal(TimeSpan.FromSeconds(10), _time.NextDue);
        Assert.Equal((1 + 4, 0, 0), Collections);
        await _stop.EndAsync(trimming);
    }

    [Fact]
    public async Task The_heap_is_compacted_once_when_a_load_has_ended()
    {
        Task trimming = HeapTrimmer.RunAsync(_heap, () => _supersededBytes, _time, _stop.Token);

        await PassPeriodAsync(allocatedBytes: 100 * Mebibyte);
        Assert.Equal((0, 0, 0), Collections);
        await PassPeriodAsync(allocatedBytes: 0);
        Assert.Equal((0, 1, 1), Collections);
        await PassPeriodAsync(allocatedBytes: 0);
        Assert.Equal((0, 1, 1), Collections);
        await _stop.EndAsync(trimming);
    }

    [Theory]
    [InlineData(25, 1000, 1)]
    [InlineData(200, 1000, 0)]
    [InlineData(200, 50, 1)]
    public async Task Only_a_large_heap_that_was_slow_to_mark_is_not_compacted(int liveMebibytes, int markingMilliseconds, int compactions)
    {
        _heap.Set(liveMebibytes * Mebibyte);
        _heap.HeldBytes = () =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(markingMilliseconds));
            return 0;
        };
        Task trimming = HeapTrimmer.RunAsync(_heap, () => _supersededBytes, _time, _stop.Token);

        await PassPeriodAsync(allocatedBytes: 100 * Mebibyte);
        await PassPeriodAsync(allocatedBytes: 0);

        Assert.Equal((0, 1, compactions), Collections);
        await _stop.EndAsync(trimming);
    }

    [Fact]
    public async Task The_heap_is_compacted_after_a_large_deletion()
    {
        Task trimming = HeapTrimmer.RunAsync(_heap, () => _supersededBytes, _time, _stop.Token);

        _supersededBytes += 100 * Mebibyte;
        await PassPeriodAsync(allocatedBytes: 0);
        await PassPeriodAsync(allocatedBytes: 0);

        Assert.Equal((0, 1, 1), Collections);
        await _stop.EndAsync(trimming);
    }

    [Fact]
    [CiTier]
    public Task Without_load_the_runtime_collects_a_little_garbage() => OwnProcess.RunAsync(async process =>
    {
        Task trimming = HeapTrimmer.RunAsync(new RuntimeHeap(), () => 0, _time, _stop.Token);
        for (int i = 0; i < 2048; i++)
        {
            GC.KeepAlive(new byte[1024]);
        }

        int collections = process.Collections;
        await PassPeriodAsync(allocatedBytes: 0);

        Assert.True(process.Collections > collections);
        await _stop.EndAsync(trimming);
    });

    private Task PassPeriodAsync(long allocatedBytes)
    {
        _heap.TotalAllocatedBytes += allocatedBytes;
        _time.Advance(_time.NextDue!.Value);
        return Eventually.TrueAsync(() => _time.Armed == 1, "the trimmer waits again");
    }
}
