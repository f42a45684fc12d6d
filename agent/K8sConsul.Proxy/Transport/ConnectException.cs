using System.Net;
using System.Net.Sockets;

namespace K8sConsul.Proxy.Transport;

/// <summary>A connection failed before it carried any of the application's bytes, so another attempt is always safe.</summary>
internal sealed class ConnectException : IOException
{
    public ConnectException(string message)
        : base(message)
    {
    }

    public ConnectException(EndPoint address, Exception cause)
        : base($"connect to {address}: {(cause is OperationCanceledException ? "timed out" : cause.GetBaseException().Message)}")
    {
        TimedOut = cause is OperationCanceledException or SocketException { SocketErrorCode: SocketError.HostUnreachable };
    }

    /// <summary>The attempt waited in vain, for the peer or for the resolution of its link address.</summary>
    public bool TimedOut { get; }

    /// <summary>The peer is healthy, but needs HTTP/1.1 in place of HTTP/2.</summary>
    public bool NeedsHttp1 { get; init; }
}
