using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace K8sConsul.Go;

/// <summary>
/// The wording of expected network failures, for errors, logs and check output. It is that of Go's <c>net</c> package, which Consul's users
/// know. The messages of .NET differ between systems, and often only refer to an inner exception.
/// </summary>
public static class GoNetError
{
    /// <summary>ERR_LIB_SSL with SSL_AD_REASON_OFFSET. OpenSSL adds the number of a received alert to it.</summary>
    private const int FirstAlertError = 0x0A000000 + 1000;

    private const int HandshakeFailureAlert = 40;
    private const int InternalErrorAlert = 80;

    /// <summary>Why a connection failed, in a few words. It names no peer, so the caller adds the name and the address.</summary>
    /// <returns>The message of the innermost exception, if the failure is not one of the network.</returns>
    public static string Reason(Exception failure)
    {
        // .NET sends the first alert if a validation callback returns false, and the second if it throws.
        const string Meaning = "which K8sConsul sends if it refuses the certificate; see the peer's log";
        return FindTlsAlert(failure) switch
        {
            HandshakeFailureAlert => $"remote error: tls: handshake failure, {Meaning}",
            InternalErrorAlert => $"remote error: tls: internal error, {Meaning}",
            _ => FindReason(failure) ?? failure.GetBaseException().Message,
        };
    }

    /// <returns>The number of the TLS alert with which the peer has ended the connection. Null without one, or without OpenSSL.</returns>
    public static int? FindTlsAlert(Exception failure) =>
        failure.GetBaseException() is CryptographicException { HResult: >= FirstAlertError and <= FirstAlertError + byte.MaxValue } alert
            ? alert.HResult - FirstAlertError
            : null;

    /// <returns>Null if the failure is not one of the network. The text never quotes data.</returns>
    public static string? FindReason(Exception? failure) => failure switch
    {
        null => null,
        SocketException socket => Text(socket.SocketErrorCode),
        TimeoutException or OperationCanceledException => "timed out",
        EndOfStreamException or HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded } => "connection closed",

        // A connection that the peer has closed is disposed while a write is on its way.
        ObjectDisposedException closed when closed.ObjectName.StartsWith("System.Net.", StringComparison.Ordinal) => "connection closed",
        _ => FindReason(failure.InnerException),
    };

    /// <summary>The text of a failed system call, e.g. <c>connection refused</c>.</summary>
    public static string Text(SocketError error) => error switch
    {
        SocketError.ConnectionRefused => "connection refused",
        SocketError.ConnectionReset => "connection reset by peer",
        SocketError.ConnectionAborted => "software caused connection abort",
        SocketError.HostUnreachable => "no route to host",
        SocketError.NetworkUnreachable => "network is unreachable",
        SocketError.NetworkDown => "network is down",
        SocketError.HostDown => "host is down",
        SocketError.TimedOut => "connection timed out",
        SocketError.AccessDenied => "permission denied",
        SocketError.AddressAlreadyInUse => "address already in use",
        SocketError.AddressNotAvailable => "cannot assign requested address",
        SocketError.AddressFamilyNotSupported => "address family not supported by protocol",
        SocketError.InvalidArgument => "invalid argument",
        SocketError.MessageSize => "message too long",
        SocketError.NoBufferSpaceAvailable => "no buffer space available",
        SocketError.TooManyOpenSockets => "too many open files",
        SocketError.Shutdown => "broken pipe",
        SocketError.HostNotFound or SocketError.NoData => "no such host",
        SocketError.TryAgain => "temporary failure in name resolution",
        _ => OfSystem(error),
    };

    /// <summary><c>listen tcp 127.0.0.1:8300: bind: address already in use</c>.</summary>
    public static string Listen(string network, EndPoint endPoint, SocketError error) =>
        $"listen {network} {endPoint}: bind: {Text(error)}";

    /// <summary>Finds the socket error in a chain of exceptions.</summary>
    public static SocketError? Find(Exception? error)
    {
        for (; error is not null; error = error.InnerException)
        {
            if (error is SocketException socket)
            {
                return socket.SocketErrorCode;
            }
        }

        return null;
    }

    private static string OfSystem(SocketError error)
    {
        string text = new SocketException((int)error).Message;
        return text.Length == 0 ? $"socket error {(int)error}" : char.ToLowerInvariant(text[0]) + text[1..];
    }
}
