using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Listening;

/// <summary>
/// Kestrel's socket transport with a <see cref="SocketAcceptor"/>. Kestrel's own listener takes every failed accept for a client that
/// has left: at the descriptor limit it logs nothing, and retries without a pause.
/// </summary>
/// <param name="logger">For failed accepts.</param>
public sealed class KestrelTransport(SocketTransportOptions options, TimeProvider time, ILogger logger) : IConnectionListenerFactory
{
    public KestrelTransport(TimeProvider time, ILogger logger)
        : this(new SocketTransportOptions(), time, logger)
    {
    }

    /// <summary>Awaited before each connection gets its buffers. Further ones wait in the kernel's backlog meanwhile.</summary>
    public Func<Task>? WaitForRoom { get; init; }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        Socket? socket = null;
        try
        {
            socket = options.CreateBoundListenSocket(endpoint);
            socket.Listen(options.Backlog);
            return new(new KestrelListener(socket, options, new SocketAcceptor(socket, time, logger)) { WaitForRoom = WaitForRoom });
        }
        catch (SocketException failure)
        {
            socket?.Dispose();
            if (failure.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                throw new AddressInUseException(failure.Message, failure);
            }

            throw;
        }
    }
}
