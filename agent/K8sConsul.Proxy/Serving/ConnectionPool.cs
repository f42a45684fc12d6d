using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Http1;
using K8sConsul.Proxy.Http2;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

/// <summary>The HTTP connections to one peer. A pool is never shared by identities, even at the same address.</summary>
/// <param name="connect">Opens a connection, TLS included.</param>
/// <param name="idleTimeout">For HTTP/1.1 connections, unless their peer announces a longer one.</param>
internal sealed class ConnectionPool(
    Func<VersionChoice, CancellationToken, Task<PeerLink>> connect, TimeSpan idleTimeout, ProxyRuntime runtime)
{
    private readonly Http1Pool _http1 = new(idleTimeout, runtime.KeepAliveBudget, runtime.Time);
    private readonly Lock _lock = new();

    /// <summary>Replaced whole, so that it can be read without the lock.</summary>
    private volatile Http2ClientConnection[] _http2 = [];
    private Task<Http2ClientConnection?>? _connecting;
    private int _peerStreamsMax = Http2ClientConnection.AssumedStreamsMax;

    /// <summary>Assumed until a connection shows otherwise.</summary>
    private volatile bool _isOwnProxy = true;
    private volatile bool _isRetired;

    /// <returns>Null if no open connection has room.</returns>
    public HttpStream? TryOpen(VersionChoice choice, Signal exchange)
    {
        if (choice != VersionChoice.Http1)
        {
            foreach (Http2ClientConnection connection in _http2)
            {
                if ((choice == VersionChoice.Http2 || connection.IsOwnProxy) && connection.TryOpen(exchange) is { } stream)
                {
                    return stream;
                }
            }
        }

        return UsesHttp2(choice) ? null : _http1.TryTake(exchange);
    }

    /// <exception cref="ConnectException">A new connection was needed, and failed.</exception>
    public async Task<HttpStream> OpenAsync(VersionChoice choice, Signal exchange, CancellationToken cancellationToken)
    {
        HttpStream? stream = null;
        while (stream is null)
        {
            Http2ClientConnection? shared;
            if (UsesHttp2(choice))
            {
                shared = await ConnectOnceAsync(choice).WaitAsync(cancellationToken);
            }
            else
            {
                PeerLink peer = await ConnectAsync(choice, cancellationToken);
                if (choice == VersionChoice.Http1 || !peer.IsOwnProxy)
                {
                    return StartHttp1(peer, exchange);
                }

                shared = StartHttp2(peer);
            }

            // If others have filled the new connection, the next round opens another.
            stream = TryOpen(choice, exchange);
            if (stream is null && shared is { WasUsed: false })
            {
                shared.Retire();
                throw new ConnectException("the new connection takes no requests");
            }
        }

        if (_isRetired)
        {
            Retire();
        }

        return stream;
    }

    /// <summary>Closes the connections once the requests in progress have ended.</summary>
    public void Retire()
    {
        _isRetired = true;
        _http1.Retire();
        Array.ForEach(_http2, static connection => connection.Retire());
    }

    private bool UsesHttp2(VersionChoice choice) => choice == VersionChoice.Http2 || (choice == VersionChoice.ByPeer && _isOwnProxy);

    private async Task<PeerLink> ConnectAsync(VersionChoice choice, CancellationToken cancellationToken)
    {
        PeerLink peer = await connect(choice, cancellationToken);
        _isOwnProxy = peer.IsOwnProxy;
        return peer;
    }

    /// <summary>All requests that arrive meanwhile wait for the same connection, so only its own timeout cancels it.</summary>
    /// <returns>Null if the peer needs HTTP/1.1.</returns>
    private Task<Http2ClientConnection?> ConnectOnceAsync(VersionChoice choice)
    {
        lock (_lock)
        {
            if (_connecting is not { IsCompleted: false })
            {
                _connecting = Task.Run(() => ConnectSharedAsync(choice), CancellationToken.None);
            }

            return _connecting;
        }
    }

    private async Task<Http2ClientConnection?> ConnectSharedAsync(VersionChoice choice)
    {
        PeerLink peer = await ConnectAsync(choice, CancellationToken.None);
        if (choice == VersionChoice.Http2 || peer.IsOwnProxy)
        {
            return StartHttp2(peer);
        }

        _http1.Return(Http1ClientConnection.Create(peer, _http1, runtime.Time.GetTimestamp()));
        return null;
    }

    /// <summary>A peer that has already closed the connection, or sent something, is noticed by the attempt.</summary>
    private Http1ClientConnection StartHttp1(PeerLink peer, Signal exchange)
    {
        var connection = Http1ClientConnection.Create(peer, _http1, runtime.Time.GetTimestamp());
        connection.TryAssign(exchange);
        return connection;
    }

    private Http2ClientConnection StartHttp2(PeerLink peer)
    {
        // The responses to many stalled streams can fill a gateway's memory as fast as its clients can.
        peer.Link.Brake = runtime.MemoryGuard is { IsInUse: true } guard ? guard : null;
        Http2ClientConnection connection;
        lock (_lock)
        {
            int streamsMax = _http2 is [var oldest, ..] ? oldest.PeerStreamsMax : _peerStreamsMax;
            connection = new Http2ClientConnection(peer, Math.Max(streamsMax, 1), runtime.Windows, runtime.Time);
            _http2 = [.. _http2, connection];
        }

        _ = RunAsync(connection);
        return connection;
    }

    private async Task RunAsync(Http2ClientConnection connection)
    {
        try
        {
            await connection.RunAsync();
        }
        catch (Exception failure)
        {
            runtime.ReportBug(failure);
        }
        finally
        {
            lock (_lock)
            {
                _peerStreamsMax = connection.PeerStreamsMax;
                _http2 = Array.FindAll(_http2, other => other != connection);
            }
        }
    }
}
