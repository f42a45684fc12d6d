using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using K8sConsul.Contracts.Client;
using K8sConsul.Posix;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Transport;

internal enum LinkState
{
    Alive,

    /// <summary>The connection has failed, but a reader would first get the bytes that arrived before.</summary>
    Reset,

    /// <summary>The peer's host does not answer.</summary>
    Vanished,
}

/// <summary>A connected socket, with or without TLS.</summary>
internal class Link : IDisposable
{
    // A quiet connection to a host that has vanished ends after 9 + 3 * 3 seconds.
    private const int KeepAliveIdleSeconds = 9;
    private const int KeepAliveIntervalSeconds = 3;
    private const int KeepAliveProbes = 3;

    public Link(Socket socket)
    {
        if (socket.AddressFamily != AddressFamily.Unix)
        {
            socket.NoDelay = true;
        }

        Socket = socket;
        Stream = Plain = new SocketStream(socket);
    }

    /// <summary>A stream within another link, whose socket it shares.</summary>
    protected Link(Link carrier, Stream stream) => (Socket, Plain, Stream) = (carrier.Socket, carrier.Plain, stream);

    public Socket Socket { get; }

    public SocketStream Plain { get; }

    /// <summary>Carries the application's bytes. Disposing it closes the socket.</summary>
    public Stream Stream { get; private set; }

    public LinkMonitor? Monitor { get; set; }

    /// <summary>For a <see cref="Wire"/> that is created afterwards.</summary>
    public IReadBrake? Brake { get; set; }

    /// <summary>Set by <see cref="ReleaseBuffersWhenIdle"/>.</summary>
    public bool WaitsWithoutBuffer { get; private set; }

    /// <summary>Whether the network, the peer or a local abort explains an exception.</summary>
    public static bool IsFailure(Exception failure) =>
        failure is IOException or SocketException or AuthenticationException or OperationCanceledException or ObjectDisposedException;

    /// <exception cref="ConnectException">Refused or timed out.</exception>
    public static async Task<Link> ConnectAsync(EndPoint address, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, time, cancellationToken);
        Socket? socket = null;
        try
        {
            socket = await Dialer.ConnectAsync(address, deadline.Token);
            return new Link(socket);
        }
        catch (Exception failure) when (IsFailure(failure))
        {
            socket?.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            throw new ConnectException(address, failure);
        }
    }

    public SslStream StartTls()
    {
        var tls = new SslStream(Plain);
        Stream = tls;
        return tls;
    }

    /// <summary>Saves memory while a TLS connection is idle, for a little work with each message. Call it after the handshake.</summary>
    /// <remarks>Without TLS, waiting without a buffer would cost another system call for each message above 2 KiB.</remarks>
    public void ReleaseBuffersWhenIdle()
    {
        if (Stream is SslStream tls)
        {
            WaitsWithoutBuffer = true;
            OpenSslHandshake.ReleaseIdleBuffers(tls);
        }
    }

    /// <summary>Closes the sending half. Reading continues.</summary>
    public virtual async Task CloseWriteAsync()
    {
        if (Stream is SslStream tls)
        {
            await TlsShutdown.SendAsync(tls);
        }

        Socket.Shutdown(SocketShutdown.Send);
    }

    /// <summary>Closes with a TCP reset, so that the peer cannot take a truncated stream for a complete one.</summary>
    public virtual void Reset() => Socket.Close(timeout: 0);

    public virtual void EnableKeepAlive()
    {
        if (Socket.AddressFamily != AddressFamily.Unix)
        {
            Socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
            Socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveIdleSeconds);
            Socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveIntervalSeconds);
            SocketOptions.SetKeepAliveProbes(Socket, KeepAliveProbes);
        }
    }

    /// <summary>Asks the kernel, without reading or writing.</summary>
    public virtual LinkState Probe()
    {
        TcpInfo? info = TcpInfo.Of(Socket);
        if (info is { IsClosed: false } open)
        {
            return LinkMonitor.HasVanished(open) ? LinkState.Vanished : LinkState.Alive;
        }

        try
        {
            // A connection that both peers have closed in order has no error, and its last bytes may still be unread.
            return Socket.Poll(0, SelectMode.SelectError) ? LinkState.Reset : LinkState.Alive;
        }
        catch (Exception failure) when (IsFailure(failure))
        {
            return LinkState.Reset;
        }
    }

    /// <summary>
    /// Whether it is certain that the peer of a connection that we opened, and that has ended, has not read past an offset.
    /// </summary>
    /// <param name="offset">An earlier value of <see cref="SocketStream.BytesWritten"/>.</param>
    /// <param name="hasClosedInOrder">
    /// The peer's FIN has arrived, which acknowledges all that it had received. A reset proves nothing: it can also follow a request that
    /// was read and processed.
    /// </param>
    public bool ProvesUnreceived(long offset, bool hasClosedInOrder) =>
        Plain.BytesWritten == offset
        || (hasClosedInOrder && TcpInfo.Of(Socket) is { BytesAcknowledged: > 0 and long acknowledged } && acknowledged - 1 <= offset);

    public void Dispose()
    {
        Monitor?.Forget(this);
        Stream.Dispose();
    }
}
