namespace K8sConsul.Cli.Memory;

/// <summary>The limits of a process and of its garbage collector, as <see cref="MemoryLimitWatch"/> reads and changes them.</summary>
internal interface IRuntimeLimits
{
    /// <summary>The size at which the garbage collector fails allocations.</summary>
    long HardLimitBytes { get; }

    /// <summary>The largest heap that fits into the address space which the runtime has reserved at its start.</summary>
    long HeapBytesMax { get; }

    /// <summary>What the last collection left.</summary>
    long SurvivedBytes { get; }

    /// <returns>The limit of the process, or the size of the machine's memory if that is smaller or there is no limit.</returns>
    long AvailableBytes(long? limitBytes);

    /// <returns>Null if the process has no limit.</returns>
    /// <exception cref="IOException">The limit cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The limit may not be read.</exception>
    long? ReadLimit();

    /// <returns>False if the heap has more memory than that, including garbage and free space.</returns>
    bool TrySetHardLimit(long bytes);

    /// <summary>Compacts the heap, and returns its free memory to the system.</summary>
    void Collect();

    /// <summary>Sets the size from which the program derives its budgets.</summary>
    void SetBudget(long heapBytes, long limitBytes);
}
