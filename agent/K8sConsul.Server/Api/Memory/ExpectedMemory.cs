namespace K8sConsul.Api.Memory;

/// <summary>What requests that have just begun will still allocate, in code that cannot wait for room. Thread-safe.</summary>
/// <remarks>Nobody tells when they have done so. An expectation therefore ends with its request, or after one to two seconds.</remarks>
internal sealed class ExpectedMemory(TimeProvider time)
{
    private readonly Lock _lock = new();
    private long _second;
    private long _bytesOfThisSecond;
    private long _bytesOfLastSecond;

    public long Bytes
    {
        get
        {
            lock (_lock)
            {
                Age();
                return _bytesOfThisSecond + _bytesOfLastSecond;
            }
        }
    }

    /// <returns>Dispose it once, when the request has ended.</returns>
    public Expectation Add(long bytes)
    {
        lock (_lock)
        {
            Age();
            _bytesOfThisSecond += bytes;
            return new Expectation(this, _second, bytes);
        }
    }

    private void Remove(long second, long bytes)
    {
        lock (_lock)
        {
            if (second == _second)
            {
                _bytesOfThisSecond -= bytes;
            }
            else if (second == _second - 1)
            {
                _bytesOfLastSecond -= bytes;
            }
        }
    }

    private void Age()
    {
        long now = time.GetTimestamp() / time.TimestampFrequency;
        if (now != _second)
        {
            _bytesOfLastSecond = now == _second + 1 ? _bytesOfThisSecond : 0;
            _bytesOfThisSecond = 0;
            _second = now;
        }
    }

    /// <summary>The default value expects nothing.</summary>
    internal readonly struct Expectation(ExpectedMemory? owner, long second, long bytes) : IDisposable
    {
        public void Dispose() => owner?.Remove(second, bytes);
    }
}
