using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Listening;

/// <summary>One listening socket of a <see cref="KestrelTransport"/>. Its connections are Kestrel's own.</summary>
internal sealed class KestrelListener(Socket socket, SocketTransportOptions options, SocketAcceptor acceptor) : IConnectionListener
{
    // Kestrel also reports the errors of a connection to the code that reads from it.
    private readonly SocketConnectionContextFactory _connections = new(
        new SocketConnectionFactoryOptions
        {
            IOQueueCount = options.IOQueueCount,
            WaitForDataBeforeAllocatingBuffer = options.WaitForDataBeforeAllocatingBuffer,
            MaxReadBufferSize = options.MaxReadBufferSize,
            MaxWriteBufferSize = options.MaxWriteBufferSize,
            UnsafePreferInlineScheduling = options.UnsafePreferInlineScheduling,
        },
        NullLogger.Instance);

    public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

    /// <inheritdoc cref="KestrelTransport.WaitForRoom"/>
    public Func<Task>? WaitForRoom { get; init; }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (await acceptor.AcceptAsync(cancellationToken).ConfigureAwait(false) is { } accepted)
        {
            if (WaitForRoom is { } waitForRoom)
            {
                await waitForRoom().ConfigureAwait(false);
            }

            try
            {
                if (EndPoint is IPEndPoint)
                {
                    accepted.NoDelay = options.NoDelay;
                }

                ConnectionContext connection = _connections.Create(accepted);
                connection.Features.Set<IMemoryPoolFeature>(NonEmptyMemoryPool.Instance);
                return connection;
            }
            catch (SocketException)
            {
                // The client has reset the connection already.
                accepted.Dispose();
            }
        }

        return null;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        socket.Dispose();
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        socket.Dispose();
        _connections.Dispose();
        return ValueTask.CompletedTask;
    }
}
