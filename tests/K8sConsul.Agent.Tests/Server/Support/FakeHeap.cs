using K8sConsul.Api.Memory;
using K8sConsul.Timing;

namespace K8sConsul.Server.Tests.Support;

/// <summary>A heap whose content the test sets.</summary>
internal sealed class FakeHeap(long limitBytes) : IHeap
{
    private readonly ChangeSignal _collected = new();

    public long LimitBytes { get; set; } = limitBytes;

    public long HardLimitBytes => LimitBytes;

    public long ChangedLimitBytes { get; set; }

    public int Collections { get; private set; }

    public long AllocatedBytes { get; set; }

    public long TotalAllocatedBytes { get; set; }

    public long SurvivedBytes { get; private set; }

    public long RetainedBytes { get; set; }

    public long LastBlockingCollection { get; set; }

    /// <summary>What a full collection leaves.</summary>
    public long LiveBytes { get; private set; }

    public int FullCollections { get; private set; }

    public int YoungCollections { get; private set; }

    public int Compactions { get; private set; }

    /// <summary>Adds to <see cref="LiveBytes"/> what holders keep at the time of a full collection.</summary>
    public Func<long> HeldBytes { get; set; } = static () => 0;

    /// <summary>A full collection waits for it.</summary>
    public Task Collection { get; set; } = Task.CompletedTask;

    /// <summary>Acts as a collection of the young objects, which leaves the old garbage.</summary>
    public void Set(long liveBytes, long garbageBytes = 0)
    {
        LiveBytes = liveBytes;
        SurvivedBytes = liveBytes + garbageBytes;
        Collections++;
        _collected.Set();
    }

    public Task NextCollectionAsync() => _collected.Next;

    public void CollectYoung() => YoungCollections++;

    public void PrepareForShortage()
    {
        // It has nothing to load.
    }

    public void Compact() => Compactions++;

    public async Task CollectAsync()
    {
        await Collection;
        Set(LiveBytes, HeldBytes());
        FullCollections++;
    }
}
