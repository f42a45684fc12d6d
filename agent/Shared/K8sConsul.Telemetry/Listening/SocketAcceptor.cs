using System.Net;
using System.Net.Sockets;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Listening;

/// <summary>Accepts the connections of a listening socket, and reports when it cannot. Every listener of every program uses it.</summary>
/// <param name="address">For the log.</param>
/// <param name="accept">The accept call of the socket.</param>
/// <param name="isClosed">Whether this process has closed the socket.</param>
public sealed partial class SocketAcceptor(
    EndPoint? address, Func<CancellationToken, ValueTask<Socket>> accept, Func<bool> isClosed, TimeProvider time, ILogger logger)
{
    private const double LinesPerSecond = 0.1;

    /// <summary>At the descriptor limit the connection stays in the queue, so an accept without a pause would fail again at once.</summary>
    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(100);

    private readonly RateLimiter _lines = new(time);

    public SocketAcceptor(Socket listener, TimeProvider time, ILogger logger)
        : this(listener.LocalEndPoint, listener.AcceptAsync, () => listener.SafeHandle.IsClosed, time, logger)
    {
    }

    /// <returns>Null when the socket was closed or the token cancelled.</returns>
    public async ValueTask<Socket?> AcceptAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                return await accept(cancellationToken).ConfigureAwait(false);
            }
            catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException
                or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                break;
            }
            catch (SocketException) when (isClosed())
            {
                // .NET shuts a socket down if it is closed during a system call, and the accept then fails with EINVAL.
                break;
            }
            catch (SocketException gone) when (gone.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The client left while it waited in the queue. Pausing would let such clients slow down all others.
            }
            catch (SocketException failure)
            {
                Report(failure);
                await Task.Delay(_pause, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        return null;
    }

    private void Report(SocketException failure)
    {
        if (_lines.TryTake(LinesPerSecond, burst: 1))
        {
            LogAcceptFailed(logger, address, GoNetError.Reason(failure));
        }
    }

    [LoggerMessage(LogEvents.AcceptFailed, LogLevel.Error, "Cannot accept connections: address={Address} error={Error}")]
    private static partial void LogAcceptFailed(ILogger logger, EndPoint? address, string error);
}
