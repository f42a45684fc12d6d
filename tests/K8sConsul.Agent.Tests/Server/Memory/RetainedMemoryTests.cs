using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Memory;

public sealed class RetainedMemoryTests
{
    private const long Mebibyte = 1024 * 1024;

    [Theory]
    [InlineData(192, 126, 63, 1, 1)]
    [InlineData(192, 126, 63, 0, 0)]
    [InlineData(192, 60, 63, 1, 0)]
    [InlineData(192, 126, 24, 1, 0)]
    [InlineData(96, 70, 20, 1, 0)]
    public void Much_free_memory_is_released_once_after_the_runtime_has_stopped_all_threads(
        long limitMebibytes, long liveMebibytes, long retainedMebibytes, long blockingCollection, int compactions)
    {
        var heap = new FakeHeap(limitMebibytes * Mebibyte)
        {
            RetainedBytes = retainedMebibytes * Mebibyte,
            LastBlockingCollection = blockingCollection,
        };
        heap.Set(liveMebibytes * Mebibyte);
        var retained = new RetainedMemory(heap);

        retained.ReleaseIfMuch();
        retained.ReleaseIfMuch();

        Assert.Equal(compactions, heap.Compactions);
    }
}
