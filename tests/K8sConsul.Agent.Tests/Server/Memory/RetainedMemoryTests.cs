using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Memory;

public sealed class RetainedMemoryTests
{
    private const long Mebibyte = 1024 * 1024;

    [Theory]
    [InlineData(192, 63, 1, 1)]
    [InlineData(192, 63, 0, 0)]
    [InlineData(192, 24, 1, 0)]
    [InlineData(96, 20, 1, 0)]
    public void Much_free_memory_is_released_once_after_the_runtime_has_stopped_all_threads(
        long limitMebibytes, long retainedMebibytes, long blockingCollection, int compactions)
    {
        var heap = new FakeHeap(limitMebibytes * Mebibyte)
        {
            RetainedBytes = retainedMebibytes * Mebibyte,
            LastBlockingCollection = blockingCollection,
        };
        var retained = new RetainedMemory(heap);

        retained.ReleaseIfMuch();
        retained.ReleaseIfMuch();

        Assert.Equal(compactions, heap.Compactions);
    }
}
