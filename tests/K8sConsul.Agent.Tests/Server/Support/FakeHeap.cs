using K8sConsul.Api.Memory;

namespace K8sConsul.Server.Tests.Support;

/// <summary>A heap whose content the test sets.</summary>
internal sealed class FakeHeap(long limitBytes) : IHeap
{
    public long LimitBytes { get; set; } = limitBytes;

    public long ChangedLimitBytes { get; set; }

    public int Collections { get; private set; }

    public long AllocatedBytes { get; set; }

    public long TotalAllocatedBytes { get; set; }

    public long SurvivedBytes { get; private set; }

    /// <summary>What a full collection leaves.</summary>
    public long LiveBytes { get; private set; }

    public int FullCollections { get; private set; }

    public int YoungCollections { get; private set; }

    public int Compactions { get; private set; }

    /// <summary>A full collection waits for it.</summary>
    public Task Collection { get; set; } = Task.CompletedTask;

    /// <summary>Acts as a collection of the young objects, which leaves the old garbage.</summary>
    public void Set(long liveBytes, long garbageBytes = 0)
    {
        LiveBytes = liveBytes;
        SurvivedBytes = liveBytes + garbageBytes;
        Collections++;
    }

    public void CollectYoung() => YoungCollections++;

    public void Compact() => Compactions++;

    public async Task CollectAsync()
    {
        await Collection;
        Set(LiveBytes);
        FullCollections++;
    }
}
