namespace K8sConsul.Api.Memory;

/// <summary>A request's registration with <see cref="MemoryPressure"/>. Dispose it when the request no longer holds its memory.</summary>
public sealed class MemoryHold : IDisposable
{
    // One that it has created is not disposed, because it may be cancelled at the same moment. It holds neither a timer nor a wait handle.
    private readonly CancellationTokenSource _ended;
    private readonly CancellationTokenRegistration _link;
    private readonly MemoryPressure _pressure;

    /// <summary>Null until the holder is told to give way. Most never are.</summary>
    private TaskCompletionSource? _released;

    private bool _isDisposed;

    internal MemoryHold(MemoryPressure pressure, HolderKind kind, long? supersededAtStart, CancellationToken cancellationToken)
        : this(pressure, kind, new CancellationTokenSource())
    {
        SupersededAtStart = supersededAtStart;
        _link = cancellationToken.UnsafeRegister(static ended => ((CancellationTokenSource)ended!).Cancel(), _ended);
    }

    /// <param name="ended">The request's own source, which saves every blocking query a further one.</param>
    internal MemoryHold(MemoryPressure pressure, HolderKind kind, CancellationTokenSource ended)
    {
        _pressure = pressure;
        _ended = ended;
        Kind = kind;
        Node = new LinkedListNode<MemoryHold>(this);
    }

    /// <summary>Cancelled when the request must give way, and with the request's own token.</summary>
    public CancellationToken Token => _ended.Token;

    public bool HasGivenWay => Volatile.Read(ref _released) is not null;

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
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            _link.Unregister();
            _pressure.Release(this);
            Volatile.Read(ref _released)?.TrySetResult();
        }
    }

    /// <summary>Completes when the holder has ended.</summary>
    internal async Task GiveWayAsync()
    {
        Interlocked.CompareExchange(ref _released, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), null);
        if (Volatile.Read(ref _isDisposed))
        {
            return;
        }

        try
        {
            await _ended.CancelAsync().ConfigureAwait(false);
        }
        catch (ObjectDisposedException) when (Volatile.Read(ref _isDisposed))
        {
            // The request has just ended, and disposed its source.
        }

        await _released.Task.ConfigureAwait(false);
    }
}
