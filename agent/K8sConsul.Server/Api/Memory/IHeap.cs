namespace K8sConsul.Api.Memory;

/// <summary>The heap of the process, as far as the budget and the trimmer need to know it.</summary>
public interface IHeap
{
    /// <summary>It can change at any time, so read it at each use, and keep nothing that is derived from it.</summary>
    long LimitBytes { get; }

    /// <summary>The limit at which allocations fail. It exceeds <see cref="LimitBytes"/> while the data is above a lowered limit.</summary>
    long HardLimitBytes { get; }

    /// <summary>The memory limit of the whole process if that has changed since the start, and otherwise zero.</summary>
    long ChangedLimitBytes { get; }

    /// <summary>How many collections have begun. It is cheap to read.</summary>
    int Collections { get; }

    /// <summary>What the last collection left. Unless that was a full one, this includes old objects that are garbage.</summary>
    long SurvivedBytes { get; }

    /// <summary>The free memory that the runtime kept at the last collection. It counts against the limit.</summary>
    long RetainedBytes { get; }

    /// <summary>Identifies the last full collection that stopped all threads. Zero before the first.</summary>
    long LastBlockingCollection { get; }

    /// <summary>Completes after the next collection, of any generation. It starts none.</summary>
    Task NextCollectionAsync();

    /// <summary>Runs a full collection, and completes when it has ended.</summary>
    Task CollectAsync();

    /// <summary>What the objects take at this moment, including garbage.</summary>
    long AllocatedBytes { get; }

    /// <summary>What the process has allocated since its start. It never decreases.</summary>
    long TotalAllocatedBytes { get; }

    /// <summary>Collects the young generation, and returns when that has ended.</summary>
    void CollectYoung();

    /// <summary>Makes the runtime allocate now what it would first allocate while requests are ended. It does so once.</summary>
    void PrepareForShortage();

    /// <summary>Compacts the whole heap with all threads stopped, and gives the free memory back to the system.</summary>
    void Compact();
}
