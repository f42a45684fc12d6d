using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Transport;

/// <summary>A connection failed before it carried any of the application's bytes, so another attempt is always safe.</summary>
internal sealed class ConnectException : IOException
{
    /// <param name="error">One of <see cref="ProxyErrors"/>.</param>
    public ConnectException(string message, string error = ProxyErrors.DestinationUnavailable)
        : base(message) => Error = error;

    public ConnectException(EndPoint address, Exception cause)
        : base($"connect to {address}: {(cause is OperationCanceledException ? "timed out" : cause.GetBaseException().Message)}")
    {
        Error = cause switch
        {
            OperationCanceledException or SocketException { SocketErrorCode: SocketError.HostUnreachable } => ProxyErrors.ConnectionTimeout,
            SocketException { SocketErrorCode: SocketError.ConnectionRefused } => ProxyErrors.ConnectionRefused,
            AuthenticationException => ProxyErrors.TlsProtocolError,
            _ => ProxyErrors.DestinationUnavailable,
        };
    }

    /// <summary>One of <see cref="ProxyErrors"/>.</summary>
    public string Error { get; }

    /// <summary>The attempt waited in vain, for the peer or for the resolution of its link address.</summary>
    public bool TimedOut => Error == ProxyErrors.ConnectionTimeout;
}
