namespace K8sConsul.Api.Memory;

/// <summary>A request's registration with <see cref="MemoryPressure"/>. Dispose it when the request no longer holds its memory.</summary>
public sealed class MemoryHold : IDisposable
{
    // It is not disposed, because it may be cancelled at the same moment. It holds neither a timer nor a wait handle.
    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenRegistration _link;
    private readonly MemoryPressure _pressure;
    private volatile bool _hasGivenWay;

    internal MemoryHold(MemoryPressure pressure, HolderKind kind, long? supersededAtStart, CancellationToken cancellationToken)
    {
        _pressure = pressure;
        Kind = kind;
        SupersededAtStart = supersededAtStart;
        Node = new LinkedListNode<MemoryHold>(this);
        _link = cancellationToken.UnsafeRegister(static ended => ((CancellationTokenSource)ended!).Cancel(), _ended);
    }

    /// <summary>Cancelled when the request must give way, and with the request's own token.</summary>
    public CancellationToken Token => _ended.Token;

    public bool HasGivenWay => _hasGivenWay;

    /// <summary>About what the holder keeps while it waits. It only decides who gives way, and is subtracted from no measurement.</summary>
    public long WaitingBytes { get; set; }

    /// <summary>The timestamp of its last use, for a holder that is used again and again.</summary>
    public long WaitingSince { get; set; }

    internal HolderKind Kind { get; }

    /// <summary>Null for a request that keeps no version of the state alive.</summary>
    internal long? SupersededAtStart { get; }

    internal LinkedListNode<MemoryHold> Node { get; }

    /// <summary>The response to a request that has given way before its response began.</summary>
    public static ApiRefusedException Refusal() => new(429, "Not enough memory: the request had to give way; try again");

    public void Dispose()
    {
        if (_released.TrySetResult())
        {
            _link.Unregister();
            _pressure.Release(this);
        }
    }

    /// <summary>Completes when the holder has ended.</summary>
    internal Task GiveWayAsync()
    {
        _hasGivenWay = true;
        return Task.WhenAll(_ended.CancelAsync(), _released.Task);
    }
}
