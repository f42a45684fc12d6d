namespace K8sConsul.Proxy.Transport;

/// <summary>Bounds what all receive windows of a process have grown by. Any thread may call it.</summary>
/// <remarks>
/// A peer can fake a long round trip, and a granted window cannot be taken back. So bytes are counted from the moment that they are
/// granted, whether or not they have arrived. A stream that gets nothing here still has its base window.
/// </remarks>
internal sealed class WindowBudget(Func<long> totalBytes)
{
    /// <summary>Enough for about 280 MB/s at a round trip of 80 ms.</summary>
    public const long TotalBytesMax = 64 * 1024 * 1024;

    private readonly Lock _lock = new();
    private long _usedBytes;

    public WindowBudget(long totalBytes = TotalBytesMax)
        : this(() => totalBytes)
    {
    }

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <summary>Takes at most an eighth of the memory that the process may use at the time.</summary>
    public static WindowBudget Within(Func<long> memoryBytes) => new(() => Math.Min(TotalBytesMax, memoryBytes() / 8));

    /// <summary>Changes the share of one stream. It gets at most half of what the others leave, so a later one finds room.</summary>
    /// <param name="held">Its share so far.</param>
    /// <param name="least">The part of <paramref name="held"/> that it cannot return yet.</param>
    /// <returns>Its new share.</returns>
    public int Resize(int held, int wanted, int least)
    {
        lock (_lock)
        {
            long others = _usedBytes - held;
            int share = (int)Math.Max(least, Math.Min(wanted, (totalBytes() - others) / 2));
            _usedBytes = others + share;
            return share;
        }
    }
}
