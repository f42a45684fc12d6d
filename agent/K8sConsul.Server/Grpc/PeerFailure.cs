using Grpc.Core;
using K8sConsul.Go;
using K8sConsul.Grpc.Net;

namespace K8sConsul.Grpc;

/// <summary>
/// Words a failed call to one of our servers, for an error or a log: what failed, the server, its address, and the reason.
/// Health checks show the texts of grpc-go instead (<see cref="GrpcFailure"/>).
/// </summary>
public static class PeerFailure
{
    /// <param name="failure">An <see cref="RpcException"/>, or the exception of HTTP that a call to a dying server can throw.</param>
    /// <param name="address">The server's RPC address.</param>
    /// <param name="name">The server's node name; null if the caller does not know it.</param>
    /// <returns>What the server has said itself stays at the beginning, because clients match on it.</returns>
    public static string Describe(Exception failure, string address, string? name = null)
    {
        string server = name is null ? $"the server at {address}" : $"server {name} at {address}";
        Status status = failure is RpcException call
            ? GrpcFailure.StatusOf(call)
            : new Status(StatusCode.Unavailable, failure.Message, failure);

        return status switch
        {
            { StatusCode: StatusCode.DeadlineExceeded } => $"no response from {server}: {status.Detail}",
            { DebugException: DialException dial } => $"cannot connect to {server}: {GoNetError.Text(dial.Error)}",
            { DebugException: TimeoutException } => $"cannot connect to {server}: i/o timeout",
            { DebugException: TlsHandshakeException tls } => $"the TLS handshake with {server} failed: {tls.Message}",
            { DebugException: HttpProtocolException } => $"{server} ended the call: {status.Detail}",
            { StatusCode: StatusCode.Cancelled } => $"the call to {server} was cancelled",
            { DebugException: { } cause } => $"lost the connection to {server}: {GoNetError.Reason(cause)}",
            { StatusCode: StatusCode.Unavailable } => $"{status.Detail} ({server})",
            _ => status.Detail,
        };
    }
}
