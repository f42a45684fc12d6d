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
        try
        {
            await continuation(requestStream, responseStream, context).ConfigureAwait(false);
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
            return new Status(StatusCode.Cancelled, "context canceled");
        }

        LogHandlerFailed(context.Method, failure);
        return new Status(failure is OutOfMemoryException ? StatusCode.ResourceExhausted : StatusCode.Unknown, failure.Message);
    }

    [LoggerMessage(1131, LogLevel.Error, "rpc handler failed: method={Method}")]
    private partial void LogHandlerFailed(string method, Exception error);
}
