using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.RpcServer;

/// <summary>Sends API responses to other agents, within the memory budget.</summary>
internal sealed class RpcResponses(MemoryBudget budget)
{
    /// <summary>The last message is flushed with the end of the call, which saves a system call.</summary>
    private static readonly WriteOptions Unflushed = new(WriteFlags.BufferHint);

    /// <summary>Puts a response into one message, for an agent of a release before 2.1.</summary>
    public async ValueTask<ApiReply> WholeAsync(ApiResponse response, string method, ServerCallContext context)
    {
        if (response.IsSmall)
        {
            return ApiWire.ToReply(response);
        }

        ApiResponse whole = await ResponseTransfer
            .CollectAsync(budget, response, method, InternalService.WholeBodyBytesMax, context.CancellationToken)
            .ConfigureAwait(false);

        // The message is written after the handler has returned, and needs the body and its lease until then.
        context.GetHttpContext().Response.RegisterForDispose(whole);
        return ApiWire.ToReply(whole, UnsafeByteOperations.UnsafeWrap(whole.Body));
    }

    /// <summary>Sends a response in one message, or a head and the pieces of the body.</summary>
    /// <param name="headOf">Makes the first message.</param>
    /// <param name="pieceOf">Makes each further message.</param>
    public async ValueTask SendAsync<T>(
        ApiResponse response,
        ApiCall call,
        IServerStreamWriter<T> output,
        Func<ApiReply, T> headOf,
        Func<ByteString, T> pieceOf,
        CancellationToken cancellationToken)
    {
        if (response.IsSmall)
        {
            output.WriteOptions = Unflushed;
            ApiReply reply = ApiWire.ToReply(response, UnsafeByteOperations.UnsafeWrap(response.Body));
            await output.WriteAsync(headOf(reply), CancellationToken.None).ConfigureAwait(false);
            return;
        }

        ResponseTransfer transfer;
        try
        {
            transfer = await AdmitAsync(response, call, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            // A refusal can be sent only before the head. After it, the receiver would take the text for the end of the body.
            using ApiResponse refusal = refused.ToResponse();
            await output.WriteAsync(headOf(ApiWire.ToReply(refusal)), cancellationToken).ConfigureAwait(false);
            return;
        }

        try
        {
            // The receiver of a stream must set memory aside for HTTP/2's window, which is more than a body of one piece takes.
            bool isOnePiece = response.TryGetBody(ResponseTransfer.OnePieceBytesMax, out _);
            if (!isOnePiece)
            {
                ApiReply head = ApiWire.ToReply(response, ByteString.Empty);
                head.Continues = true;
                await output.WriteAsync(headOf(head), cancellationToken).ConfigureAwait(false);
            }

            await transfer.SendAsync((piece, stop) =>
            {
                ByteString bytes = UnsafeByteOperations.UnsafeWrap(piece);
                return new ValueTask(output.WriteAsync(isOnePiece ? headOf(ApiWire.ToReply(response, bytes)) : pieceOf(bytes), stop));
            }).ConfigureAwait(false);
        }
        catch (ReaderStalledException stalled)
        {
            throw new RpcException(new Status(StatusCode.Aborted, stalled.Message));
        }
        finally
        {
            transfer.Dispose();
        }
    }

    /// <summary>Compresses only a body that is shared, and that would be sent in pieces anyway. See <see cref="RelayedGzip"/>.</summary>
    private async ValueTask<ResponseTransfer> AdmitAsync(ApiResponse response, ApiCall call, CancellationToken cancellationToken)
    {
        if (response.Shared is not null
            && call.Headers.Any(static header => header is { Name: RelayedGzip.RequestHeader, Value: RelayedGzip.Gzip })
            && !response.TryGetBody(ResponseTransfer.OnePieceBytesMax, out _))
        {
            ResponseTransfer compressed = await ResponseTransfer
                .AdmitAsync(budget, response, call.Method, compresses: true, cancellationToken).ConfigureAwait(false);
            if (compressed.IsShared)
            {
                response.WithHeader(RelayedGzip.ResponseHeader, RelayedGzip.Gzip);
                return compressed;
            }

            compressed.Dispose();
        }

        return await ResponseTransfer.AdmitAsync(budget, response, call.Method, compresses: false, cancellationToken).ConfigureAwait(false);
    }
}
