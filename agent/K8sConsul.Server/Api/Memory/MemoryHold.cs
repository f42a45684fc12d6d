namespace K8sConsul.Api.Memory;

/// <summary>A response's registration with <see cref="MemoryPressure"/>. Dispose it when the response no longer holds its memory.</summary>
public sealed class MemoryHold : IDisposable
{
    // It is not disposed, because it may be cancelled at the same moment. It holds neither a timer nor a wait handle.
    private readonly CancellationTokenSource _givingWay = new();
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly MemoryPressure _pressure;

    internal MemoryHold(MemoryPressure pressure, long? supersededAtStart)
    {
        _pressure = pressure;
        SupersededAtStart = supersededAtStart;
        Node = new LinkedListNode<MemoryHold>(this);
    }

    /// <summary>Cancelled when the response must give way.</summary>
    public CancellationToken Token => _givingWay.Token;

    /// <summary>Null for a response that keeps no version of the state alive.</summary>
    internal long? SupersededAtStart { get; }

    internal LinkedListNode<MemoryHold> Node { get; }

    public void Dispose()
    {
        if (_released.TrySetResult())
        {
            _pressure.Release(this);
        }
    }

    /// <summary>Completes when the holder has ended.</summary>
    internal Task GiveWayAsync() => Task.WhenAll(_givingWay.CancelAsync(), _released.Task);
}
