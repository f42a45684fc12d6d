namespace K8sConsul.Proxy.Transport;

/// <summary>A bound on the memory of work that may be left undone. Thread-safe.</summary>
internal sealed class ByteBudget(long bytesMax)
{
    private long _taken;

    public long BytesMax => bytesMax;

    public long Taken => Volatile.Read(ref _taken);

    public bool TryTake(long bytes)
    {
        if (Interlocked.Add(ref _taken, bytes) <= bytesMax)
        {
            return true;
        }

        Return(bytes);
        return false;
    }

    public void Return(long bytes) => Interlocked.Add(ref _taken, -bytes);
}
