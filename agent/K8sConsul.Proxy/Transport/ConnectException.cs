using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using K8sConsul.Go;

namespace K8sConsul.Proxy.Transport;

/// <summary>A connection failed before it carried any of the application's bytes, so another attempt is always safe.</summary>
internal sealed class ConnectException : IOException
{
    public ConnectException(string message, ProxyError error = ProxyError.DestinationUnavailable)
        : base(message) => Error = error;

    public ConnectException(EndPoint address, Exception cause)
        : base($"connect to {address}: {GoNetError.Reason(cause)}")
    {
        Error = cause switch
        {
            OperationCanceledException or SocketException { SocketErrorCode: SocketError.HostUnreachable } => ProxyError.ConnectionTimeout,
            SocketException { SocketErrorCode: SocketError.ConnectionRefused } => ProxyError.ConnectionRefused,
            SocketException failure when IsShortage(failure.SocketErrorCode, address) => ProxyError.InternalError,
            AuthenticationException => ProxyError.TlsProtocolError,
            _ => ProxyError.DestinationUnavailable,
        };
        BlamesApplication = cause is ConnectException { BlamesApplication: true };
    }

    public ProxyError Error { get; }

    /// <summary>The callee's proxy was reached, and has said that it cannot deliver the connection.</summary>
    public bool BlamesApplication { get; init; }

    /// <summary>The attempt waited in vain, for the peer or for the resolution of its link address.</summary>
    public bool TimedOut => Error == ProxyError.ConnectionTimeout;

    /// <summary>False if this proxy has run out of descriptors, ports or buffers, which says nothing about the peer.</summary>
    public bool BlamesPeer => Error != ProxyError.InternalError;

    /// <summary>
    /// The error for a lack of ports has other causes except in IPv4: a Unix socket's file is missing, or this host has no IPv6 address.
    /// </summary>
    private static bool IsShortage(SocketError error, EndPoint address) =>
        error is SocketError.TooManyOpenSockets or SocketError.NoBufferSpaceAvailable
        || (error is SocketError.AddressNotAvailable && address.AddressFamily == AddressFamily.InterNetwork);
}
