using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.RpcServer;

/// <summary>
/// Converts the exceptions of handlers to gRPC statuses. Callers show the text to their users, and try another server when this one is
/// stopping.
/// </summary>
internal sealed partial class RpcFailures(CancellationToken stopping, ILogger<RpcFailures> logger) : Interceptor
{
    private static Status Cancelled => new(StatusCode.Cancelled, "context canceled");

    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        try
        {
            return await continuation(request, context).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not RpcException)
        {
            throw new RpcException(StatusOf(failure, context));
        }
    }

    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        try
        {
            await continuation(request, responseStream, context).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not RpcException)
        {
            throw new RpcException(StatusOf(failure, context));
        }
    }

    public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        var requests = new RequestStream<TRequest>(requestStream);
        try
        {
            await continuation(requests, responseStream, context).ConfigureAwait(false);
        }
        catch (IOException failure) when (failure == requests.Failure && !stopping.IsCancellationRequested)
        {
            // The caller has reset the stream. Kestrel may fail the read before it cancels the call's token.
            throw new RpcException(Cancelled);
        }
        catch (Exception failure) when (failure is not RpcException)
        {
            throw new RpcException(StatusOf(failure, context));
        }
    }

    private Status StatusOf(Exception failure, ServerCallContext context)
    {
        if (stopping.IsCancellationRequested)
        {
            return new Status(StatusCode.Unavailable, "transport is closing");
        }

        if (context.CancellationToken.IsCancellationRequested)
        {
            // The caller has cancelled. The handler's failure is only a consequence of that, so it is not logged.
            return Cancelled;
        }

        LogHandlerFailed(context.Method, failure);
        return new Status(failure is OutOfMemoryException ? StatusCode.ResourceExhausted : StatusCode.Unknown, failure.Message);
    }

    [LoggerMessage(1131, LogLevel.Error, "rpc handler failed: method={Method}")]
    private partial void LogHandlerFailed(string method, Exception error);

    /// <summary>Remembers that the stream broke, because a handler that writes files can fail with the same type of exception.</summary>
    private sealed class RequestStream<T>(IAsyncStreamReader<T> requests) : IAsyncStreamReader<T>
    {
        public T Current => requests.Current;

        public IOException? Failure { get; private set; }

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            try
            {
                return await requests.MoveNext(cancellationToken).ConfigureAwait(false);
            }
            catch (IOException failure) when (failure is not InvalidProtocolBufferException)
            {
                Failure = failure;
                throw;
            }
        }
    }
}
