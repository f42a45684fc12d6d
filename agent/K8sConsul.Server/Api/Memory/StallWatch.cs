namespace K8sConsul.Api.Memory;

/// <summary>Ends a transfer whose other side has stopped reading or sending, so that its memory is given back.</summary>
public sealed class StallWatch : IDisposable
{
    /// <summary>How long a reader may take for one piece of a response.</summary>
    public static readonly TimeSpan ReaderTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How long a reader or a sender may take for one piece while other requests lack memory.</summary>
    public static readonly TimeSpan ScarceTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private const int NotWaiting = -1;

    // It is not disposed, because the timer may still fire after Dispose. It holds neither a timer nor a wait handle.
    private readonly CancellationTokenSource _ended = new();
    private readonly RequestPool _pool;
    private readonly TimeSpan _timeout;
    private readonly CancellationTokenRegistration _link;
    private readonly ITimer _timer;

    /// <summary>The checks since the piece began. Unlike the clock, they do not advance while this process is paused.</summary>
    private int _checks = NotWaiting;
    private volatile bool _hasStalled;

    /// <param name="pool">Where the transfer's memory is from.</param>
    /// <param name="timeout">The limit while that pool has room.</param>
    public StallWatch(RequestPool pool, TimeSpan timeout, CancellationToken cancellationToken)
    {
        _pool = pool;
        _timeout = timeout;
        _link = cancellationToken.Register(_ended.Cancel);
        _timer = pool.Time.CreateTimer(_ => Check(), state: null, CheckInterval, CheckInterval);
    }

    /// <summary>Cancelled by a stall, and with the token of the request.</summary>
    public CancellationToken Token => _ended.Token;

    public bool HasStalled => _hasStalled;

    /// <summary>The transfer begins to wait for the other side to take or send one piece.</summary>
    public void BeginPiece() => Volatile.Write(ref _checks, 0);

    /// <summary>The time until the next piece is this agent's, and does not count.</summary>
    public void EndPiece() => Volatile.Write(ref _checks, NotWaiting);

    public void Dispose()
    {
        EndPiece();
        _timer.Dispose();
        _link.Dispose();
    }

    private void Check()
    {
        int checks = Volatile.Read(ref _checks);
        if (checks == NotWaiting || Interlocked.CompareExchange(ref _checks, checks + 1, checks) != checks)
        {
            return;
        }

        if ((checks + 1) * CheckInterval >= (_pool.IsScarce ? ScarceTimeout : _timeout))
        {
            _hasStalled = true;
            _ended.Cancel();
        }
    }
}
