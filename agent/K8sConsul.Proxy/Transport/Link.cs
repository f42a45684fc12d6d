using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Transport;

/// <summary>A connected socket, with or without TLS.</summary>
internal class Link : IDisposable
{
    private const int KeepAliveSeconds = 15;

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
            socket = address is DnsEndPoint
                ? new Socket(SocketType.Stream, ProtocolType.Tcp)
                : new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(address, deadline.Token);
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
        // These connections leave the host. There is no idle timeout, so only keep-alive finds a peer that has vanished.
        Socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
        Socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
        Socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
        var tls = new SslStream(Plain);
        Stream = tls;
        return tls;
    }

    /// <summary>Closes the sending half. Reading continues.</summary>
    public virtual async Task CloseWriteAsync()
    {
        if (Stream is SslStream tls)
        {
            await tls.ShutdownAsync();
        }

        Socket.Shutdown(SocketShutdown.Send);
    }

    /// <summary>Closes with a TCP reset, so that the peer cannot take a truncated stream for a complete one.</summary>
    public virtual void Reset() => Socket.Close(timeout: 0);

    public void Dispose() => Stream.Dispose();
}
