namespace K8sConsul.Proxy.Overload;

/// <summary>The memory of the process: its managed heap, and what the TLS library allocates.</summary>
public interface IProcessMemory
{
    /// <summary>The runtime's limit for the heap, which is three quarters of a container's limit. It can change.</summary>
    long LimitBytes { get; }

    /// <summary>All that was ever allocated on the managed heap. It is a counter, which may be read for each request.</summary>
    long TotalAllocatedBytes { get; }

    /// <summary>Whether more than this is allocated, garbage included. It takes microseconds.</summary>
    bool Exceeds(long bytes);

    /// <summary>Frees all garbage, and returns how much is still in use.</summary>
    long Collect();

    /// <summary>Calls <paramref name="check"/> soon, and from then on after each garbage collection. No two calls overlap.</summary>
    /// <param name="check">The same action at every call.</param>
    void RequestChecks(Action check);
}
