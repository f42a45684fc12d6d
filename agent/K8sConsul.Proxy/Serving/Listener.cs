using System.Net;
using System.Net.Sockets;
using K8sConsul.Listening;
using K8sConsul.Loops;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Tunnels;

namespace K8sConsul.Proxy.Serving;

/// <summary>A listening socket and the connections that it accepted.</summary>
internal sealed class Listener : IAsyncDisposable
{
    private readonly EndPoint _address;
    private readonly Socket _socket;
    private readonly ProxyRuntime _runtime;
    private readonly HashSet<Connection> _connections = [];
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _accepting;

    /// <summary>Whether another process may hold the socket too.</summary>
    private readonly bool _isShared;

    /// <summary>Ends the accept loop, also while it waits for a restart. It has no timer, and is never disposed.</summary>
    private readonly CancellationTokenSource _stop = new();
    private volatile ListenerHandler _handler;
    private volatile bool _closed;
    private int _tunnelCount;
    private int _waitingReplies;

    /// <exception cref="IOException">The address cannot be bound.</exception>
    public Listener(EndPoint address, ListenerHandler handler, ProxyRuntime runtime, UnixFileMode? mode = null)
    {
        _handler = handler;
        _runtime = runtime;
        Unused = new UnusedConnections(runtime.UnusedConnectionsMax);
        Admitted = new AdmittedConnections(runtime.Time);
        _address = address;
        _isShared = runtime.SharedSockets is not null;
        (Socket socket, Task mayAccept) =
            runtime.SharedSockets?.Open(address, mode) ?? (ListenSocket.Open(address, mode), Task.CompletedTask);
        _socket = socket;
        runtime.OwnPorts.Add(this, address, () => _handler.ServesMetrics);
        var acceptor = new SocketAcceptor(_socket, runtime.Time, runtime.Logger);
        _accepting = Task.Run(() => RunAsync(acceptor, mayAccept));
    }

    public ProxyRuntime Runtime => _runtime;

    public ListenerHandler Handler => _handler;

    public UnusedConnections Unused { get; }

    public AdmittedConnections Admitted { get; }

    /// <summary>Completes when the listener is closed and its last connection has ended.</summary>
    public Task Drained => _drained.Task;

    /// <summary>After <see cref="Drain"/>: completes when this process no longer holds the address.</summary>
    public Task Unbound => _isShared ? _accepting : Task.CompletedTask;

    /// <summary>The streams of a tunnel count in its place.</summary>
    public int ConnectionCount => _connections.Count - _tunnelCount;

    /// <summary>A tunnel counts once, however many streams it has.</summary>
    public int SocketCount => Connections().DistinctBy(static connection => connection.Link.Socket).Count();

    /// <summary>Serves each stream of a tunnel like an accepted connection.</summary>
    /// <param name="isCurrent">Whether the tunnel's handshake still vouches for more streams than its first.</param>
    public async Task ServeTunnelAsync(Connection carrier, Func<bool> isCurrent, Func<Connection, Task> serve)
    {
        var tunnel = new Tunnel(carrier.Link, _runtime.Windows, _runtime.Time);
        await using CancellationTokenRegistration drain = carrier.Draining.Register(tunnel.Retire);
        bool isFirst = true;
        Interlocked.Increment(ref _tunnelCount);
        try
        {
            await tunnel.RunAsync(stream =>
            {
                if (isFirst || isCurrent())
                {
                    isFirst = false;
                    _ = ServeAsync(stream, () => stream, serve);
                }
                else
                {
                    tunnel.Retire();
                    stream.Dispose();
                }
            });
        }
        finally
        {
            Interlocked.Decrement(ref _tunnelCount);
        }
    }

    /// <summary>Counts one of the proxy's own responses that waits for its caller, until <see cref="EndReplyWait"/>.</summary>
    /// <returns>False if too many wait already. It is then not counted.</returns>
    public bool TryBeginReplyWait()
    {
        if (Interlocked.Increment(ref _waitingReplies) <= _runtime.WaitingRepliesMax)
        {
            return true;
        }

        EndReplyWait();
        return false;
    }

    public void EndReplyWait() => Interlocked.Decrement(ref _waitingReplies);

    public void Update(ListenerHandler handler)
    {
        _handler = handler;
        Array.ForEach(Connections(), handler.Review);
    }

    /// <summary>Stops accepting, and asks HTTP clients to finish.</summary>
    public void Drain()
    {
        if (!_isShared)
        {
            _socket.Dispose();
            DrainConnections();
        }

        // A shared socket is closed by the accept loop when it has ended, so the connection that it is just taking is served too.
        _stop.Cancel();
    }

    public void Abort()
    {
        _closed = true;
        Drain();
        Array.ForEach(Connections(), static connection => connection.Abort());
    }

    public async ValueTask DisposeAsync()
    {
        Abort();
        await _accepting;
        await Drained;
    }

    private Connection[] Connections()
    {
        lock (_lock)
        {
            return [.. _connections];
        }
    }

    private void DrainConnections()
    {
        _closed = true;
        _runtime.OwnPorts.Remove(this);
        Connection[] open = Connections();
        Array.ForEach(open, static connection => connection.Drain());
        if (open.Length == 0)
        {
            _drained.TrySetResult();
        }
    }

    private async Task RunAsync(SocketAcceptor acceptor, Task mayAccept)
    {
        CancellationToken stop = _stop.Token;
        await mayAccept.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // It finishes when the socket is closed.
        var loop = new Loop("listener", token => AcceptAsync(acceptor, token)) { Subject = _address.ToString(), MayFinish = true };
        await _runtime.Loops.RunAsync(loop, stop);
        if (_runtime.SharedSockets is { } shared)
        {
            shared.Close(_address);
            DrainConnections();
        }
    }

    private async Task AcceptAsync(SocketAcceptor acceptor, CancellationToken stop)
    {
        while (await acceptor.AcceptAsync(stop) is { } socket)
        {
            // Drained waits for these tasks.
            _ = ServeAsync(socket, () => new Link(socket), connection => _handler.ServeAsync(connection));
        }
    }

    private async Task ServeAsync(IDisposable accepted, Func<Link> open, Func<Connection, Task> serve)
    {
        Connection? connection = null;
        try
        {
            using Link link = open();
            connection = new Connection(this, link);
            if (TryAdd(connection))
            {
                _runtime.Links.Watch(link, connection.Abort);
                await serve(connection);
            }
        }
        catch (ConnectException failure) when (_handler is HttpListenerHandler handler)
        {
            _runtime.Failures.Report(handler.TrafficOf(connection!), failure.Error, failure.Message);
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            _runtime.Logger.ConnectionLost(failure.Message);
        }
        catch (Exception failure)
        {
            _runtime.ReportBug(failure);
        }
        finally
        {
            accepted.Dispose();
            Remove(connection);
        }
    }

    private bool TryAdd(Connection connection)
    {
        lock (_lock)
        {
            return !_closed && _connections.Add(connection);
        }
    }

    private void Remove(Connection? connection)
    {
        if (connection is not null)
        {
            Unused.Remove(connection);
        }

        lock (_lock)
        {
            if (connection is not null && _connections.Remove(connection) && _closed && _connections.Count == 0)
            {
                _drained.TrySetResult();
            }
        }
    }
}
