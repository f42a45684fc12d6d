using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Http1;

/// <summary>The idle HTTP/1.1 connections to one peer.</summary>
/// <remarks>
/// A request that crosses the peer's closing of an idle connection can be repeated only if the kernel proves that it was not received.
/// So the pool learns after what time the peer closes, and does not use connections of about that age.
/// </remarks>
/// <param name="idleTimeout">For a connection whose peer has not announced a longer one.</param>
/// <param name="budget">
/// Shared by all pools, for the connections that stay beyond <paramref name="idleTimeout"/>. The others need none, so that a burst in one
/// pool cannot make a busy one connect for each request.
/// </param>
internal sealed class Http1Pool(TimeSpan idleTimeout, ByteBudget budget, TimeProvider time) : IWakeable
{
    private const int IdleMax = 1024;

    /// <summary>How much later than usual a busy peer may close.</summary>
    private static readonly TimeSpan _lateness = TimeSpan.FromMilliseconds(100);

    /// <summary>How much earlier than we notice it the peer may have decided to close.</summary>
    private static readonly TimeSpan _earliness = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();

    /// <summary>The most recently used is last. Each has a pending read, which wakes the pool.</summary>
    private readonly List<Http1ClientConnection> _idle = [];
    private TimeSpan? _peerClosesAfter;
    private ITimer? _sweep;
    private bool _isRetired;

    public Http1ClientConnection? TryTake(IWakeable exchange)
    {
        while (Pop() is { } connection)
        {
            if (connection.TryAssign(exchange))
            {
                return connection;
            }

            Close(connection);
        }

        return null;
    }

    public void Return(Http1ClientConnection connection)
    {
        connection.IdleSince = time.GetTimestamp();
        if (!connection.TryAssign(this) || !TryAdd(connection))
        {
            Close(connection);
        }
        else if (connection.IsDisturbed)
        {
            Wake();
        }
    }

    public void NoteClosedAfter(TimeSpan idle)
    {
        lock (_lock)
        {
            _peerClosesAfter = idle;
        }
    }

    public void Retire()
    {
        lock (_lock)
        {
            _isRetired = true;
        }

        Wake();
    }

    /// <summary>Closes the connections that are of no more use.</summary>
    public void Wake()
    {
        List<Http1ClientConnection> closing = [];
        lock (_lock)
        {
            for (int i = _idle.Count - 1; i >= 0; i--)
            {
                if (!Keeps(_idle[i]))
                {
                    closing.Add(RemoveAt(i));
                }
            }

            if (_idle.Count == 0)
            {
                _sweep?.Dispose();
                _sweep = null;
            }
        }

        closing.ForEach(Close);
    }

    private bool Keeps(Http1ClientConnection connection)
    {
        if (_isRetired || connection.IsDisturbed)
        {
            return false;
        }

        TimeSpan idle = time.GetElapsedTime(connection.IdleSince);
        if (!IsExpired(connection, idle))
        {
            return idle < idleTimeout || TryTakeBudget(connection);
        }

        // The peer has kept this one to the end, so it closed the other one for another reason, such as a restart.
        if (idle > _peerClosesAfter)
        {
            _peerClosesAfter = null;
        }

        return false;
    }

    private bool TryTakeBudget(Http1ClientConnection connection)
    {
        connection.IsInBudget = connection.IsInBudget || budget.TryTake(connection.IdleBytes);
        return connection.IsInBudget;
    }

    private Http1ClientConnection RemoveAt(int index)
    {
        Http1ClientConnection connection = _idle[index];
        _idle.RemoveAt(index);
        if (connection.IsInBudget)
        {
            connection.IsInBudget = false;
            budget.Return(connection.IdleBytes);
        }

        return connection;
    }

    private bool IsExpired(Http1ClientConnection connection, TimeSpan idle) =>
        idle >= idleTimeout && idle >= connection.AnnouncedIdleTimeout;

    private void Close(Http1ClientConnection connection)
    {
        if (connection.IsInputOver)
        {
            NoteClosedAfter(time.GetElapsedTime(connection.IdleSince));
        }

        connection.CloseInOrder();
    }

    private bool TryAdd(Http1ClientConnection connection)
    {
        lock (_lock)
        {
            if (_isRetired || _idle.Count == IdleMax
                || time.GetElapsedTime(connection.OpenedAt, connection.IdleSince) >= PeerLink.Lifetime)
            {
                return false;
            }

            _idle.Add(connection);
            _sweep ??= time.CreateTimer(static pool => ((Http1Pool)pool!).Wake(), this, idleTimeout, idleTimeout);
            return true;
        }
    }

    private Http1ClientConnection? Pop()
    {
        long now = time.GetTimestamp();
        lock (_lock)
        {
            if (_idle.Count == 0)
            {
                return null;
            }

            // A connection that has stayed open for much longer shows that the peer closed the other one for another reason.
            if (_peerClosesAfter is { } learned && !_idle[0].IsDisturbed
                && time.GetElapsedTime(_idle[0].IdleSince, now) > (2 * learned) + _lateness)
            {
                _peerClosesAfter = null;
            }

            Http1ClientConnection connection = _idle[^1];
            TimeSpan idle = time.GetElapsedTime(connection.IdleSince, now);
            if (IsExpired(connection, idle) || idle >= (_peerClosesAfter / 2) - _earliness)
            {
                return null;
            }

            connection.IdleTime = idle;
            return RemoveAt(_idle.Count - 1);
        }
    }
}
