namespace K8sConsul.Raft;

/// <summary>Bounds the bytes of the entries that the host has been given to apply, and has not yet reported as applied.</summary>
internal sealed class ApplyWindow(long runBytesMax)
{
    /// <summary>The next run is read while the host applies the one before.</summary>
    private const int Runs = 2;

    private readonly Queue<(LogIndex Last, long Bytes)> _runs = new();
    private readonly long _configuredRunBytesMax = runBytesMax;
    private long _bytes;

    /// <summary>The size of the next run. A larger entry goes alone.</summary>
    public long RunBytesMax { get; private set; } = runBytesMax;

    public bool IsFull => _bytes / Runs >= RunBytesMax;

    /// <summary>Makes the window full at this size, unless it is smaller already. The run that fills it may exceed it.</summary>
    public void Limit(long bytesMax) => RunBytesMax = Math.Clamp(bytesMax / Runs, 1, _configuredRunBytesMax);

    public void Add(ReadOnlySpan<RaftEntry> run)
    {
        long bytes = 0;
        foreach (RaftEntry entry in run)
        {
            bytes += entry.SizeBytes;
        }

        _runs.Enqueue((run[^1].Index, bytes));
        _bytes += bytes;
    }

    /// <summary>The host keeps a run until it has applied all of it.</summary>
    public void RemoveUpTo(LogIndex applied)
    {
        while (_runs.TryPeek(out (LogIndex Last, long Bytes) run) && run.Last <= applied)
        {
            _bytes -= _runs.Dequeue().Bytes;
        }
    }
}
