using System.Globalization;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Grpc.Net;

namespace K8sConsul.Grpc;

/// <summary>
/// What a failed call tells its caller. Consul shows the texts of grpc-go as the output of health checks and in answers of its API, so that
/// failures of Grpc.Net.Client are put into those words. They name no peer; <see cref="PeerFailure"/> does that for our own servers.
/// </summary>
public static class GrpcFailure
{
    /// <summary>What to throw for a failed call: its caller's own cancellation, or a status in grpc-go's words.</summary>
    public static Exception Of(RpcException failure, CancellationToken stop) => stop.IsCancellationRequested
        ? new OperationCanceledException("the call was cancelled by its caller", failure, stop)
        : new RpcException(StatusOf(failure), failure.Trailers);

    /// <summary>The status of a call that took too long, in grpc-go's words.</summary>
    public static Status DeadlineExceeded(Exception? cause = null) => new(StatusCode.DeadlineExceeded, "context deadline exceeded", cause);

    /// <summary>The status of a failed call in grpc-go's words.</summary>
    public static Status StatusOf(RpcException failure)
    {
        if (failure.StatusCode == StatusCode.DeadlineExceeded)
        {
            // The peer may be first to say it, in its own words.
            return DeadlineExceeded(failure.Status.DebugException);
        }

        Exception? broken = null;
        for (Exception? cause = failure.Status.DebugException; cause is not null; cause = cause.InnerException)
        {
            switch (cause)
            {
                case DialException:
                    return Unavailable($"connection error: desc = \"transport: Error while dialing {cause.Message}\"", cause);
                case TlsHandshakeException:
                    return Unavailable($"connection error: desc = \"transport: authentication handshake failed: {cause.Message}\"", cause);
                case TimeoutException:
                    return Unavailable("connection error: desc = \"transport: Error while dialing: i/o timeout\"", cause);
                case HttpProtocolException { ErrorCode: 0 }:
                    // GOAWAY without an error: the peer is being stopped, and the call may be tried elsewhere.
                    return Unavailable("transport is closing", cause);
                case HttpProtocolException reset when reset.Message.Contains("reset the stream", StringComparison.Ordinal):
                    // Only the text tells a stream's end from the connection's.
                    return new Status(CodeOf(reset.ErrorCode), $"stream terminated by RST_STREAM with error code: {NameOf(reset.ErrorCode)}", cause);
                case (HttpRequestException or IOException or SocketException) and not InvalidProtocolBufferException:
                    broken ??= cause;
                    break;
            }
        }

        // The peer speaks no HTTP/2, has had enough of us or is gone: grpc-go says no more either. What the peer said itself keeps its words.
        return broken is null ? failure.Status : Unavailable("connection closed", broken);

        static Status Unavailable(string detail, Exception cause) => new(StatusCode.Unavailable, detail, cause);
    }

    /// <summary>Go's text of a failed call, <c>rpc error: code = Unavailable desc = transport is closing</c>.</summary>
    public static string Text(Status status)
    {
        string code = status.StatusCode switch
        {
            StatusCode.Cancelled => "Canceled",
            > StatusCode.Unauthenticated or < StatusCode.OK => string.Create(CultureInfo.InvariantCulture, $"Code({(int)status.StatusCode})"),
            var known => known.ToString(),
        };
        return $"rpc error: code = {code} desc = {status.Detail}";
    }

    /// <summary>The peer was never connected to, and so cannot have done anything.</summary>
    public static bool WasNotSent(RpcException failure)
    {
        for (Exception? cause = failure.Status.DebugException; cause is not null; cause = cause.InnerException)
        {
            if (cause is DialException)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The code for a stream that was reset with an HTTP/2 error code (table of the gRPC specification).</summary>
    private static StatusCode CodeOf(long http2Error) => http2Error switch
    {
        0x7 => StatusCode.Unavailable,
        0x8 => StatusCode.Cancelled,
        0xb => StatusCode.ResourceExhausted,
        0xc => StatusCode.PermissionDenied,
        _ => StatusCode.Internal,
    };

    private static string NameOf(long http2Error) => http2Error switch
    {
        0x1 => "PROTOCOL_ERROR",
        0x2 => "INTERNAL_ERROR",
        0x3 => "FLOW_CONTROL_ERROR",
        0x4 => "SETTINGS_TIMEOUT",
        0x5 => "STREAM_CLOSED",
        0x6 => "FRAME_SIZE_ERROR",
        0x7 => "REFUSED_STREAM",
        0x8 => "CANCEL",
        0x9 => "COMPRESSION_ERROR",
        0xa => "CONNECT_ERROR",
        0xb => "ENHANCE_YOUR_CALM",
        0xc => "INADEQUATE_SECURITY",
        0xd => "HTTP_1_1_REQUIRED",
        _ => string.Create(CultureInfo.InvariantCulture, $"unknown error code 0x{http2Error:x}"),
    };
}
